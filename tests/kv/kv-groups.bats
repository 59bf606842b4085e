#!/usr/bin/env bats
# kv through a ring whose keys move between two groups.  NODE names the tool that the nodes are.
# shellcheck disable=SC2154 # run sets stderr
# bats file_tags=tool:kv,tool:paxos-node,tool:raft-node,tier:quick,each-protocol,sanitized-long
# inputs: $NODE hashring kv netfault

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../lib/eventually.bash

# The default time limit of kv is too short for a busy machine.
kv() {
	command kv -t 60s "$@"
}

setup_file() {
	local group
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$bin:$PATH" LC_ALL=C.UTF-8
	cd "$BATS_FILE_TMPDIR" || return
	hashring -a slots --state ring --update -n shop --capacity 1
	for group in shop users; do
		netfault -n 1 --listen "unix:$group" -- "${NODE:-raft-node}" --volatile 2>"$group.err" 3>&- &
		echo $! >>pids
		kv -s "unix:$group" wait leader
	done
	kv -s unix:shop txn '["missing",["slot",0]]' '["w",["slot",0],true]'
	netfault -n ring='hashring --state ring --requests --needs' --group shop=unix:shop --group users=unix:users \
		--listen unix:front 2>front.err 3>&- &
	echo $! >>pids
	eventually listening front
}

teardown_file() {
	xargs kill <"$BATS_FILE_TMPDIR/pids"
}

setup() {
	cd "$BATS_FILE_TMPDIR" || return
}

# ring NAME JQ [CODES]: a fake ring at unix:NAME.  JQ maps the msg_ids so far to the error code of a txn, or to null.
# The read that waits for the ring is not counted, because kv repeats it when the machine is slow.
# CODES is an object with the error codes of other types.
ring() {
	local codes=${3:-'{status: 10, read: 20}'}
	cat >"$1.jq" <<-.
		foreach inputs as \$in ([]; . + [\$in.body | select(.key != "started").msg_id]; (${codes}[\$in.body.type] // $2) as \$code |
		{src: \$in.dest, dest: \$in.src, body: ({in_reply_to: \$in.body.msg_id} + if \$in.body.type == "init" then {type: "init_ok"}
		 elif \$code then {type: "error", code: \$code, text: "refused"} else {type: "txn_ok"} end)})
	.
	netfault -n 1 --listen "unix:$1" -- jq -nc --unbuffered -f "$1.jq" 2>"$1.err" 3>&- &
	echo $! >>pids
	eventually listening "$1"
	run -1 kv -s "unix:$1" -t 60s get started
}

@test "kv waits for a slot that moves, and says so if it takes too long" {
	local waits
	kv -s unix:front -t 60s put before 1
	kv -s unix:shop delete --json-keys '["slot",0]'
	# On a busy machine, the refusal may arrive after the timeout.
	reports_slot() {
		run -4 --separate-stderr kv -s unix:front -t 300ms put late 1 &&
			[[ $stderr == *'within 300ms: the request needs ["slot",0], which is not here, or not yet'* ]]
	}
	eventually reports_slot || fail "$stderr"
	env kv -s unix:front -t 60s add counter 3 >sum 3>&- &
	waits=$!
	kv -s unix:shop put --json-keys '["slot",0]' true
	wait "$waits"
	assert_equal "$(<sum)" 3
	run -1 kv -s unix:front get late
}

@test "a request that was done before its key moved is not done again" {
	local request='{"src":"c1","dest":"%s","body":{"type":"txn","msg_id":1,"txn":[["add","visits",1]],"session":"c1","seq":7,"needs":[["slot",0]]}}\n'
	# shellcheck disable=SC2059 # the request has a place for the group
	ask() { printf "$request" '*' | socat -t 30 - "UNIX-CONNECT:$1" | head -n 1; }
	assert_regex "$(ask shop)" '\["add","visits",1,1\]'
	kv -s unix:shop delete --json-keys '["slot",0]'
	assert_regex "$(ask shop)" '\["add","visits",1,1\]'
	assert_regex "$(ask users)" '"code":11'
	kv -s unix:shop list --sessions | kv -s unix:users import --operations
	kv -s unix:shop list --json visits | kv -s unix:users import
	kv -s unix:users put --json-keys '["slot",0]' true
	assert_regex "$(ask users)" '\["add","visits",1,1\]'
	assert_equal "$(kv -s unix:users get visits)" 1
}

@test "kv whose clock is behind the forgotten stamps still writes, directly and through a ring" {
	local group ahead='["session","faultline:stamps",1,[{"type":"stamps","forgotten":4000000000000000}]]'
	for group in shop users; do
		kv -s "unix:$group" -t 60s txn "$ahead" '["w",["slot",0],true]'
	done
	run -0 kv -s unix:front -t 60s add skewed
	run -0 kv -s unix:front -t 60s put skewed 2
	run -0 kv -s unix:shop -t 60s put direct 1
}

@test "lock --min-hold works behind a ring with --to, and asks for --to if the ring only passes leases on" {
	netfault -n ring='hashring -n shop,users --requests --else users' --group shop=unix:shop --group users=unix:users \
		--listen unix:passes 2>passes.err 3>&- &
	echo $! >>pids
	run -1 kv -s unix:passes -t 60s lock period --min-hold 1h -- true
	assert_output "kv: cannot lock 'period': behind a shard router, --min-hold needs --to GROUP"
	run -0 kv -s unix:passes -t 60s --to users lock period --wait 0s --min-hold 1h -- true
	run -1 kv -s unix:passes -t 60s --to users lock period --wait 0s --min-hold 1h -- true
	kv -s unix:users release "$(kv -s unix:users leader period)"
}

@test "behind a ring with --else, list and delete --prefix cover all groups, and backup and watch are refused" {
	netfault -n ring='hashring -n shop,users --requests --else shop' --group shop=unix:shop --group users=unix:users \
		--listen unix:spans 2>spans.err 3>&- &
	echo $! >>pids
	export FAULTLINE_SERVER=unix:spans
	for i in 1 2 3 4 5 6; do kv put "else/$i" "$i"; done
	assert [ -n "$(kv --to users list else/)" ]
	assert_equal "$(kv list else/ | wc -l)" 6
	run -2 kv backup saved
	assert_output --partial 'kv --to GROUP'
	run -2 kv watch --prefix else/
	kv delete --prefix else/
	assert_equal "$(kv --to users list else/)$(kv --to shop list else/)" ''
}

@test "kv exits 4, not 1, when a ring refuses the retry of a request that may have run" {
	ring refuses 'if .[-1] == 1 then 0 else 14 end'
	run -4 kv -s unix:refuses -t 60s txn '["add","a",1]' '["add","b",1]'
	assert_output --partial 'the outcome is unknown'
}

# shellcheck disable=SC2016 # a variable of jq
@test "kv exits 4, not 1, when a ring that passes status on to a group refuses a retry" {
	ring hidden 'if any(. == 2) then 14 else 0 end' '{read: (if $in.body.key then 20 else 14 end)}'
	run -4 kv -s unix:hidden -t 60s txn '["add","a",1]' '["add","b",1]'
	assert_output --partial 'the outcome is unknown'
}

@test "import exits 4, not 1, when a ring refuses the retry of lines that may be stored" {
	ring splits 'if .[-1] == 1 then 0 else 14 end'
	run -4 kv -s unix:splits -t 4s import <<<'["a",1]'
	assert_output --partial 'the outcome is unknown for lines 1 to 1'
}

@test "import through a ring sends the next thousand lines only when the last are stored" {
	seq 1001 | sed 's/.*/["k",&]/' >lines
	# The first try of the first request meets a move.  The second request fails if it comes before the retry.
	ring moves 'if .[-1] == 1 then 11 elif .[-1] > 1024 and (any(. == 2) | not) then 22 else null end'
	run -0 kv -s unix:moves -t 60s import lines
}

# shellcheck disable=SC2016 # a variable of jq
@test "import recognizes a ring that passes status on to a group, and sends one request at a time" {
	seq 2001 | sed 's/.*/["k",&]/' >lines
	# The first try of the second request meets a move.  The third request fails if it comes before the retry.
	ring else 'if .[-1] == 1025 then 11 elif .[-1] > 2048 and (any(. == 1026) | not) then 22 else null end' \
		'{read: (if $in.body.key then 20 else 14 end)}'
	run -0 kv -s unix:else -t 60s import lines
}

@test "kv with several addresses of a ring and a clock that is behind still writes" {
	kv -s unix:shop -t 60s txn '["session","faultline:stamps",1,[{"type":"stamps","forgotten":5000000000000000}]]'
	kv -s unix:users -t 60s txn '["session","faultline:stamps",1,[{"type":"stamps","forgotten":5000000000000000}]]'
	run -0 kv -s unix:front,unix:front -t 60s add skewed
}
