#!/usr/bin/env bats
# The clusters without a router of faultline-examples(7), under load and with each node killed.
# bats file_tags=tool:faultline,tool:raft-node,tool:paxos-node,tier:quick,each-protocol,unsanitized,second-long
# inputs: $NODE hashring kv kvload lincheck netfault cmd/faultline/examples/pipes-fifo cmd/faultline/examples/pipes-shards
# inputs: cmd/faultline/examples/pipes-socat man/man7/faultline-examples.7 tests/fixtures/kill/slow-unblock.c
# shellcheck disable=SC2030,SC2031,SC2154 # each test has its own variables; `run` sets stderr, and eventually.bash patience

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../lib/eventually.bash

setup() {
	top=$(cd "$BATS_TEST_DIRNAME/../.." && pwd)
	PATH=$(cd "${FAULTLINE_BIN:-$top/build/bin}" && pwd):$PATH
	export NODE=${NODE:-raft-node}
	cd "$BATS_TEST_TMPDIR" || return
	cp "$top"/cmd/faultline/examples/pipes-{fifo,socat,shards} .
	pids=()
	timing=(--election-timeout 500ms-1s)
}

teardown() {
	kill "${pids[@]}" 2>/dev/null || true
	wait "${pids[@]}" 2>/dev/null || true
}

# start COMMAND...: starts it in the background, as `pid`.
start() {
	env --default-signal=INT "$@" 2>>log 3>&- &
	pid=$!
	pids+=("$pid")
}

k() {
	kv -s - -o /dev/fd/4 -t 60s "$@" 4>&1 <cluster/replies >cluster/requests
}

# True if no process has its working directory below the test's.
nothing_left() {
	[ -z "$(find /proc/[0-9]* -maxdepth 1 -name cwd -lname "$PWD/*" 2>/dev/null)" ]
}

completed() {
	grep -c '"type":"ok"' history 2>/dev/null || true
}

completed_at_least() {
	(($(completed) + 0 >= $1))
}

# Waits until more operations have succeeded than any buffer of kvload holds back.
assert_serving() {
	eventually completed_at_least $(($(completed) + 100)) || fail "no progress: $(tail log)"
}

# Values of 2000 bytes make most batches of entries longer than the 4096 bytes that a FIFO keeps together.
workload=(--clients 4 --think 5ms --keys 5 --value-bytes 2000 --time 10m --sessions --resend 200ms --history history --output speed)

assert_linearizable() {
	kill -INT "$loader"
	wait "$loader" || true
	run -0 lincheck history
	assert_output --regexp '^linearizable: '
}

@test "the FIFO cluster serves while each node is down, and its history is linearizable" {
	# The script restarts a node by itself. This wrapper keeps the node down while a file names it.
	printf '%s\n' '#!/bin/sh' "[ -e \"../down-\$4\" ] || exec $NODE \"\$@\"" >node
	chmod +x node
	NODE=$PWD/node start ./pipes-fifo cluster "${timing[@]}"
	eventually test -p cluster/replies
	k put ready 1
	start sh -c 'exec kvload "$@" <cluster/replies >cluster/requests' kvload -s - "${workload[@]}"
	loader=$pid
	for id in n1 n2 n3; do
		assert_serving
		touch "down-$id"
		kill -KILL "$(cat "cluster/$id.pid")"
		assert_serving
		rm "down-$id"
	done
	assert_linearizable
	assert_equal "$(k --to n3 get ready)" 1
}

@test "the FIFO cluster runs a request once, and carries a long value" {
	start ./pipes-fifo cluster "${timing[@]}"
	eventually test -p cluster/replies
	head -c 200000 /dev/zero | tr '\0' x >long
	k put long --from long
	k get long --binary >copy
	cmp long copy
	k add sum 5
	assert_equal "$(k get sum)" 5
}

@test "SIGINT and SIGTERM leave only the data, and the cluster starts again with it" {
	for signal in INT TERM; do
		start ./pipes-fifo cluster "${timing[@]}"
		eventually test -p cluster/replies
		k add starts 1 >count
		kill "-$signal" "$pid"
		wait "$pid" || true
		eventually nothing_left
		assert_equal "$(ls cluster)" $'lock\nn1\nn2\nn3'
	done
	assert_equal "$(cat count)" 2
}

@test "the socat cluster serves through a lossy filter while each node is down, and its history is linearizable" {
	subnet=127.$((RANDOM % 200 + 20)).$((RANDOM % 250))
	addresses=("$subnet".{1,2,3}:7700)
	export FAULTLINE_SERVER=${addresses[0]},${addresses[1]},${addresses[2]}
	LOSS=5% start ./pipes-socat n1 "${addresses[@]}" "${timing[@]}"
	for id in n2 n3; do start ./pipes-socat $id "${addresses[@]}" "${timing[@]}"; done
	kv -t 60s put ready 1
	start kvload -s "${addresses[0]}" "${workload[@]}"
	loader=$pid
	for i in 1 2; do
		assert_serving
		kill -KILL "$(cat "n$((i + 1))/pid")"
		wait "${pids[i]}" || true
		assert_serving
		start ./pipes-socat "n$((i + 1))" "${addresses[@]}" "${timing[@]}"
	done
	assert_linearizable
	kill -KILL "$(cat n1/pid)"
	wait "${pids[0]}" || true
	kv -t 60s put ready 2
	start ./pipes-socat n1 "${addresses[@]}" "${timing[@]}"
	assert_equal "$(kv -t 60s -s "${addresses[0]}" get ready)" 2
	teardown
	eventually nothing_left
	assert_equal "$(ls n1)" $'data\nlock'
}

@test "pipes-socat exits with its node's status, also if the shell is slow to wait" {
	"${CC:-cc}" -D_GNU_SOURCE -shared -fPIC -pthread -o slow.so "$top/tests/fixtures/kill/slow-unblock.c"
	printf '%s\n' '#!/bin/sh' 'sleep 0.4; exit 3' >node # sleep: the script must pass with any delay
	chmod +x node
	for copy in {1..8}; do
		mkdir "$copy"
		start timeout "$patience" env -C "$copy" NODE="$PWD/node" LD_PRELOAD="$PWD/slow.so" ../pipes-socat n1 127.0.0.1:0{,,}
	done
	for pid in "${pids[@]}"; do
		status=0
		wait "$pid" || status=$?
		assert_equal "$status" 3
	done
	eventually nothing_left
}

@test "pipes-socat reports the signal that kills its node" {
	printf '%s\n' '#!/bin/sh' 'kill -KILL $$' >node
	chmod +x node
	run -137 timeout "$patience" env NODE="$PWD/node" ./pipes-socat n1 127.0.0.1:0{,,} </dev/null 3>&-
	assert_line 'pipes-socat: n1 was killed by SIGKILL'
}

@test "pipes-socat stops its node and exits with status 1 if it cannot listen" {
	run -1 timeout "$patience" ./pipes-socat n1 127.0.0.1:no-such-port 127.0.0.1:0{,} </dev/null 3>&-
	assert_output --partial no-such-port
	eventually nothing_left
}

@test "the shards end with each key at its owner, once" {
	seq 300 | jq -c '["key \"\(.)\"", {n: .}]' >pairs
	run -0 ./pipes-shards shards "${timing[@]}" <pairs 3>&-
	eventually nothing_left
	hashring -n a,b,c --json-key 0 --split expected <pairs
	assert_output "$(for name in a b c; do echo "$name $(wc -l <"expected/$name")"; done)"
	ln -s shards/c cluster
	start ./pipes-fifo cluster "${timing[@]}"
	eventually test -p cluster/replies
	diff <(k list --json | sort) <(sort expected/c)
}

@test "the page's function k and pipes-shards append to a file" {
	echo first >out
	start ./pipes-fifo cluster "${timing[@]}"
	eventually test -p cluster/replies
	eval "$(sed -n '/^k() /,/cat)$/{s/\\-/-/g;s/\\e/\\/;p}' "$top/man/man7/faultline-examples.7")"
	k add sum 5 >>out
	run -1 k get missing
	./pipes-shards 'no keys' "${timing[@]}" </dev/null >>out 3>&-
	assert_equal "$(cat out)" $'first\n5\na 0\nb 0\nc 0'
}

@test "the scripts replace and remove none of the user's files" {
	mkdir -p cluster n1 shards/keys
	local mine=(cluster/{lock,requests} n1/{lock,replies} shards/{keys/a,a.log}) file
	for file in "${mine[@]}"; do echo mine >"$file"; done
	run -2 ./pipes-fifo cluster </dev/null 3>&-
	assert_output "pipes-fifo: $PWD/cluster/requests exists"
	run -2 ./pipes-socat n1 127.0.0.1:0 127.0.0.1:0 127.0.0.1:0 </dev/null 3>&-
	assert_output "pipes-socat: $PWD/n1/replies exists"
	run -0 ./pipes-shards shards "${timing[@]}" </dev/null 3>&-
	eventually nothing_left
	for file in "${mine[@]}"; do assert_equal "$(head -n 1 "$file")" mine; done
}

@test "a misspelt program or option fails with its message" {
	for script in pipes-{fifo,shards}; do
		run -2 env NODE=misspelt "./$script" cluster </dev/null 3>&-
		assert_output --partial misspelt
		run -2 "./$script" cluster --misspelt </dev/null 3>&-
		assert_output --partial "unknown option '--misspelt'"
	done
	eventually nothing_left
}

@test "a script without its operand prints its usage and exits with status 2" {
	for script in pipes-{fifo,socat,shards}; do
		for arguments in '' '--heartbeat 1s'; do
			# shellcheck disable=SC2086 # zero or two words
			run -2 --separate-stderr "./$script" $arguments </dev/null
			assert_output ''
			assert_equal "$stderr" "$(sed -n 's/^# usage/usage/p' "$script")"
		done
	done
}
