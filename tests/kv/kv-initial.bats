#!/usr/bin/env bats
# kv watch --initial: the current keys, and then their changes.  NODE names the tool that the nodes are.
# shellcheck disable=SC2154,SC2016 # run sets stderr, cluster_wait_leader the leader; sh expands the quoted commands
# bats file_tags=tool:kv,tool:paxos-node,tool:raft-node,tier:quick,each-protocol,sanitized-long
# inputs: $NODE kv netfault cmd/faultline/bats man/man1/kv.1

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../../cmd/faultline/bats/faultline.bash

setup() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$bin:$PATH" LC_ALL=C.UTF-8
	cd "$BATS_TEST_TMPDIR" || return
	children=()
}

teardown() {
	local pid
	for pid in "${children[@]}"; do
		kill "$pid" 2>/dev/null || true
		wait "$pid" 2>/dev/null || true
	done
}

# spawn OUT COMMAND...: runs the command until the test ends.
spawn() {
	"${@:2}" >"$1" 2>"$1.err" 3>&- &
	children+=($!)
}

has_lines() {
	[ "$(wc -l <"$1")" -ge "$2" ]
}

# gate: a proxy at unix:gate that holds back the request for the second page.  It creates `held`, and waits for `open`.
gate() {
	spawn gate.out perl -MIO::Socket::UNIX -MIO::Socket::INET -MIO::Select -e '
		$listener = IO::Socket::UNIX->new(Local => "gate.new", Listen => 16) or die;
		rename "gate.new", "gate";
		$SIG{PIPE} = "IGNORE";
		while ($client = $listener->accept) {
			$server = IO::Socket::INET->new($ARGV[0]) or die;
			$both = IO::Select->new($client, $server);
			while (($from) = $both->can_read and sysread $from, $data, 65536) {
				if ($from == $client and $data =~ /"after"/) {
					open HELD, ">held";
					select undef, undef, undef, 0.02 until -e "open";
				}
				print { $from == $client ? $server : $client } $data;
			}
		}' "${FAULTLINE_SERVER#tcp:}"
	eventually test -S gate
}

@test "the keys of a prefix come first, in order, and then their changes" {
	cluster_start 1 "${NODE:-raft-node}"
	client txn '["w","a/2",[2]]' '["w","a/1","one"]' '["w","b",3]' '["w",7,7]'
	spawn events kv -t 60s watch --initial a/
	spawn one kv -t 60s watch --initial --json a/2
	spawn all kv -t 60s watch --initial
	eventually has_lines events 2
	eventually has_lines one 1
	eventually has_lines all 4
	client delete a/2
	eventually has_lines events 3
	eventually has_lines one 2
	assert_equal "$(jq -c 'del(.index)' events)" '{"key":"a/1","value":"one"}
{"key":"a/2","value":[2]}
{"key":"a/2","deleted":true,"before":[2]}'
	jq -se '.[0].index == .[1].index and .[1].index < .[2].index' events
	assert_equal "$(jq -sc 'map(.value)' one)" '[[2],null]'
	assert_equal "$(jq -sc 'map(.key)[:4]' all)" '["a/1","a/2","b",7]'
}

@test "changes and a new leader between two pages leave no gap and no repeat" {
	cluster_start 3 "${NODE:-raft-node}"
	cluster_wait_leader
	seq 1000 2499 | sed 's/.*/["k&",0]/' | client import
	gate
	spawn events kv -t 120s -s unix:gate watch --initial k
	eventually test -e held
	client txn '["w","k1000",1]' '["d","k1001"]' '["w","k0",1]' '["w","k2400",1]' '["d","k2401"]' '["w","k3",1]'
	node_crash "$leader"
	client txn '["w","k1000",2]' '["w","k2400",2]'
	client put other 1
	client list --json k >expected
	touch open
	eventually has_lines events 1500
	client put k1000 3
	eventually has_lines events 1501
	head -n 1500 events | jq -c '[.key, .value]' | diff expected -
	assert_equal "$(tail -n +1501 events | jq -c 'del(.index)')" '{"key":"k1000","value":3,"before":2}'
}

@test "a counter that is busy during the listing continues from its listed value" {
	cluster_start 1 "${NODE:-raft-node}"
	seq 1000 2499 | sed 's/.*/["k&",0]/' | client import
	client put k 0
	spawn writer sh -c 'until [ -e stop ]; do kv -t 60s add k || exit; done'
	eventually has_lines writer 1
	spawn events kv -t 60s watch --initial
	eventually has_lines events 1510
	touch stop
	head -n 1510 events | jq -se 'map(select(.key == "k").value) | . == [range(.[0]; .[0] + 10)]'
}

@test "the manual's example keeps a directory up to date" {
	cluster_start 1 "${NODE:-raft-node}"
	sed -n '/^kv watch --initial hosts/,/^\.Ed/p' "$BATS_TEST_DIRNAME/../../man/man1/kv.1" |
		sed '$d; 1s/^kv/exec kv -t 60s/' >example
	mkdir hosts
	client put hosts/a 10.0.0.1
	spawn out sh example
	eventually test -e hosts/a
	client delete hosts/a
	client put hosts/b 10.0.0.2
	eventually test -e hosts/b
	assert_equal "$(grep -r . hosts)" hosts/b:10.0.0.2
}

@test "--initial excludes --from" {
	run -2 kv -s unix:absent watch --initial --from 1
	assert_line --index 0 'kv: watch takes --initial or --from, not both'
	run -2 kv -s unix:absent list --initial
}
