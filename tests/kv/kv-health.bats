#!/usr/bin/env bats
# kv health: its verdict, the members that it names, and what it leaves behind.  NODE names the tool that the nodes are.
# bats file_tags=tool:kv,tool:raft-node,tool:paxos-node,tier:quick,each-protocol
# inputs: $NODE hashring kv netfault
# shellcheck disable=SC2154 # messages.bash sets no_server

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load messages.bash
load ../lib/eventually.bash

# The default time limit of kv is too short for a busy machine.
kv() {
	command kv -t 60s "$@"
}

setup() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$BATS_TEST_DIRNAME:$bin:$PATH" LC_ALL=C.UTF-8 FAULTLINE_SERVER=unix:s
	cd "$BATS_TEST_TMPDIR" || return
	node=${NODE:-raft-node} pids=()
}

teardown() {
	kill -CONT "${pids[@]}" 2>/dev/null
	kill "${pids[@]}" 2>/dev/null
	wait "${pids[@]}" 2>/dev/null || true
}

# network SOCKET ARGUMENT...: starts netfault.
network() {
	netfault --listen "unix:$1" "${@:2}" </dev/null 2>>log 3>&- &
	pids+=($!)
	eventually listening "$1"
}

# reports STATUS REGEX [ARGUMENT...]: true if kv health has this status and prints one matching line, apart from the free space.
reports() {
	run kv health "${@:3}"
	[[ $status == "$1" && ${#lines[@]} == 1 && ${output%; least free disk: *} =~ ^$2$ ]]
}

expect() {
	eventually reports "$@" || fail "status $status: $output"
}

# Sets leader, and the followers one and two.
roles() {
	kv wait caught-up
	leader=$(kv health -t 60s --json | jq -r .leader)
	read -r one two < <(printf '%s\n' n1 n2 n3 | grep -vx "$leader" | xargs)
}

# fake JQ: a leader at unix:s whose status is that of a healthy cluster.  JQ is the body of its other replies.
fake() {
	cat >fake.jq <<-.
		.body as \$in | {src: "n1", dest: .src, body: ({in_reply_to: \$in.msg_id} +
		  if \$in.type == "init" then {type: "init_ok"}
		  elif \$in.type == "status"
		  then {type: "status_ok", id: "n1", role: "leader", leader: "n1", voters: ["n1"]}
		  else $1 end)}
	.
	network s -n 1 -- jq -c --unbuffered -f fake.jq
}

@test "health passes through a client socket, and changes no key, session or watch" {
	network s -n 3 --listen-clients unix:clients --listen-control unix:control -- "$node" --data '{id}'
	expect 0 'healthy: leader n[123]' -s unix:clients
	expect 0 '\{"healthy":true,"leader":"n[123]","down":\[\],"lagging":\[\],"disk_low":\[\],.*\}' --json
	assert_equal "$(kv status | jq -c '[.keys, .sessions]' | uniq)" '[0,0]'
	kv put first 1
	run timeout 60 bash -c 'kv watch --from 1 | head -n 1'
	assert_output --partial '"key":"first"'
	expect 2 "kv: cannot check health: .*--listen-clients.*" -s unix:control
	expect 2 "kv: cannot check health: there is no node 'n9'.*" --to n9
}

@test "health names a frozen or cut-off member and exits 0, and exits 1 without a majority" {
	network s -n 3 -- "$node" --data '{id}'
	roles
	kv net pause "$one"
	expect 0 "degraded: leader n.; down: $one"
	kv net resume "$one"
	kv net isolate "$leader"
	expect 0 "degraded: leader ($one|$two); unreachable: $leader"
	expect 1 'unhealthy: no write committed within 300ms.*' -t 300ms --to "$leader"
	kv net crash "$one"
	expect 1 "unhealthy: no write committed within 300ms.*; down: $one.*" -t 300ms
}

@test "health exits 1 when nothing replies, and skips dead and frozen addresses" {
	expect 1 "unhealthy: no reply from unix:s within 100ms: No such file or directory$no_server" -t 100ms
	expect 1 '\{"healthy":false,"leader":null,"error":"no reply from .*"\}' -t 100ms --json
	network frozen -n 1 -- "$node" --volatile
	kill -STOP "${pids[0]}"
	expect 1 'unhealthy: no reply from unix:frozen within 100ms' -t 100ms -s unix:frozen
	network s -n 1 -- "$node" --volatile
	expect 0 'healthy: leader n1' -s unix:nowhere,unix:frozen,unix:s
}

@test "health does not trust a leader that confirms reads but commits no write, and tries the next address" {
	# shellcheck disable=SC2016 # a variable of jq
	fake 'if $in.type == "read" then {type: "error", code: 20}
		else {type: "error", code: 0, text: "slow\ndisk"} end'
	expect 1 'unhealthy: no write committed within 300ms: slow.*disk' -t 300ms
	network other -n 1 -- "$node" --volatile
	expect 0 'healthy: leader n1' -s unix:s,unix:other
}

@test "health sends no command to a --machine program, and fails while the program is stuck" {
	# shellcheck disable=SC2016 # for the program's shell
	network s -n 1 -- "$node" --volatile --machine-timeout 1h \
		--machine 'while read -r line; do echo "$line" >>commands; cat gate; done'
	mkfifo gate
	expect 0 'healthy: leader n1'
	assert_equal "$(kv status | jq -c '[.machine_commands, .sessions]')" '[0,0]'
	env kv -t 60s apply 1 3>&- &
	pids+=($!)
	eventually test -s commands
	expect 1 'unhealthy: no write committed within 300ms.*' -t 300ms
	echo true >gate
	expect 0 'healthy: leader n1'
	assert_equal "$(wc -l <commands)" 1
}

@test "health checks each group behind a router, even if the router passes status requests on to a group" {
	network s -n ring='hashring -n a,b --requests' --group a=3 --group b=1 -- "$node" --volatile
	network else -n ring='hashring -n a,b --requests --else a' --group a=1 --group b=1 -- "$node" --volatile
	expect 0 '\{"healthy":true,"groups":\{"a":.*"b":.*' --json
	expect 0 '\{"healthy":true,"groups":\{"a":.*"b":.*' --json -s unix:nowhere,unix:else
	kv net crash a.3
	kv net crash b.1
	expect 0 'degraded: leader a.[12]; down: a.3' --to a
	expect 1 'unhealthy: no reply from unix:s within 300ms.*' -t 300ms --to b
}

@test "health checks a group on another host, with a router and without" {
	network a -n 1 -- "$node" --volatile
	network b -n 1 -- "$node" --volatile
	network s -n 1 --group a=unix:a --group b=unix:b -- hashring -n a,b --requests
	network bare --group a=unix:a --group b=unix:b
	expect 0 'healthy: leader n1' --to b
	expect 0 'healthy: leader n1' -s unix:bare --to b
	expect 2 'kv: cannot check health: .*several groups.*--to GROUP' -s unix:bare
	kv -s unix:b net crash n1
	expect 1 '\{"healthy":false,"leader":null,"error":.*' -t 300ms --json --to b
	expect 0 'healthy: leader n1' --to a
}

@test "health passes if the null key has a value, and leaves it alone" {
	network s -n 1 -- "$node" --volatile
	kv put --json-keys null 0
	expect 0 'healthy: leader n1'
	assert_equal "$(kv list --json)" '[null,0]'
}

@test "health stops waiting when its server on standard input is closed" {
	run -1 timeout 60 kv -s - -t 1h health </dev/null
	assert_line --regexp '^unhealthy: no reply .*: the connection was closed$'
}
