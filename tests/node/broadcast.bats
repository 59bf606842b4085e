#!/usr/bin/env bats
# kv and kvload on a network that gives every line to everyone.  NODE names the tool that the nodes are.
# shellcheck disable=SC2154,SC2016 # run sets stderr; sh expands the quoted commands
# bats file_tags=tool:kv,tool:kvload,tool:paxos-node,tool:raft-node,tier:rest,each-protocol,sanitized-long
# inputs: $NODE kv kvload lincheck netfault paxos-node raft-node simtime tests/node/broadcast-bus

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../lib/eventually.bash

setup() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$bin:$PATH" LC_ALL=C.UTF-8 FAULTLINE_SERVER=unix:bus
	cd "$BATS_TEST_TMPDIR" || return
	node=${NODE:-raft-node}
	children=()
}

teardown() {
	local pid
	for pid in "${children[@]}"; do
		kill "$pid" 2>/dev/null || true
		wait "$pid" 2>/dev/null || true
	done
}

# The default time limit of kv is too short for a busy machine.
kv() {
	command kv -t 60s "$@"
}

# spawn OUT COMMAND...: runs the command until the test ends.
spawn() {
	"${@:2}" >"$1" 2>"$1.err" 3>&- &
	children+=($!)
}

# node_command ID OPTION...
node_command() {
	echo "echo \$\$ >$1.pid; exec $node --data $1 --election-timeout 1s-2s --request-timeout 60s --id $*"
}

# start_bus [OPTION...]: n1 to n3 are the cluster.  n4 waits to join, so it refuses requests before a member can reply.
start_bus() {
	local id commands=("$(node_command n4 --join "$@")")
	for id in n1 n2 n3; do
		commands+=("$(node_command $id --nodes n1,n2,n3 "$@")")
	done
	spawn nodes "$BATS_TEST_DIRNAME/broadcast-bus" bus "${commands[@]}"
	eventually listening bus
	kv --to n1 wait caught-up
}

# piped COMMAND...: runs kv with the bus as its standard input and output.
piped() {
	perl -MIO::Socket::UNIX -e '$bus = IO::Socket::UNIX->new("bus") or die;
		open STDIN, "<&", $bus; open STDOUT, ">&", $bus; exec @ARGV' kv -t 60s -s - "$@"
}

# dests TYPE: the distinct dests of the clients' requests of this type.
# kv backup looks for a shard router with the number 0, which has no effect.
dests() {
	jq -r --arg type "$1" 'select(.body.type == $type and .body.backup != 0).dest' bus.log | sort -u
}

assert_named() {
	run dests "$1"
	assert_line --regexp '^n[1-4]$'
	refute_line '*'
}

commit_index() {
	kv --to n1 wait caught-up
	kv --to n1 status --json | jq .commit_index
}

has_lines() {
	[ "$(wc -l <"$1")" -ge "$2" ]
}

@test "kv change succeeds with the right old value, and propose prints the chosen value" {
	local i
	node=paxos-node
	start_bus
	for i in $(seq 20); do
		assert_equal "$(kv change "socket$i" null 1)" 1
		piped -o result change "pipe$i" null 1
		assert_equal "$(cat result)" 1
	done
	assert_named change
	run -1 kv change socket1 null 2
	assert_equal "$(kv change socket1)" 1
	assert_equal "$(kv propose once a) $(kv propose once b)" "a a"
}

@test "kv changes keys, leases and locks once" {
	start_bus
	assert_equal "$(kv add n) $(piped add n 2>&1) $(kv add n)" "1 2 3"
	kv cas n 3 4
	kv txn '["append","list",1]'
	assert_equal "$(kv get list)" '[1]'
	kv delete list
	kv lease session --ttl 1h
	kv put bound 1 --lease session
	kv keep session
	kv release session
	run -1 kv get bound
	assert_equal "$(kv lock door --ttl 1h -- kv -t 60s add n)" 5
	run -1 kv leader door
	seq 3000 | sed 's/.*/["add","total",&]/' | kv import --operations
	assert_equal "$(kv get total)" 4501500
	kv delete --prefix n
	assert_equal "$(kv list)" $'total\t4501500'
	run -0 kv health
	kv wait caught-up n3
}

@test "kv apply gives its command to the program once" {
	cat >count.jq <<-'.'
		foreach inputs as $line (0; . + 1)
	.
	start_bus --machine "'jq -n --unbuffered -f count.jq'"
	assert_equal "$(kv apply a) $(piped apply b 2>&1) $(kv apply c)" "1 2 3"
}

@test "kv sends join, leave, transfer, snapshot and backup to one node" {
	local type
	start_bus
	head -c 2500000 /dev/zero | tr '\0' x | kv --to n1 put long --from -
	kv snapshot
	kv backup saved
	[ "$(wc -c <saved)" -gt 2500000 ]
	kv join n4
	kv leave n4
	eventually kv transfer n2
	for type in snapshot backup join leave transfer; do
		assert_named $type
	done
}

@test "kv watch prints each change once, and wait-for returns" {
	local i
	start_bus
	kv put k 0
	spawn events "$bin/kv" -t 60s watch --initial
	eventually has_lines events 1
	for i in $(seq 30); do
		kv add k >/dev/null
	done
	kv wait-for k 30
	eventually has_lines events 31
	assert_equal "$(jq .value events)" "$(seq 0 30)"
}

@test "kvload commits each write once, and counts each reply once" {
	local before
	start_bus
	before=$(commit_index)
	kvload --timeout 120s --clients 4 --ops 200 --keys 5 --mix write,cas,read --history history -o results
	assert_equal "$(jq '.ops + .unknown + .failed' results)" 200
	assert_named write
	assert_named cas
	[ $(($(commit_index) - before)) -le 200 ]
	lincheck history
}

@test "kvload moves to another node when its node exits" {
	local victim
	start_bus
	spawn results kvload --timeout 2s --clients 2 --rate 50 --time 1h --mix write --history history
	has_named_write() {
		victim=$(grep '"type":"write"' bus.log | tail -n 1 | grep -o '"dest":"n."' | cut -d '"' -f 4) && [ "$victim" ]
	}
	eventually has_named_write
	kill -KILL "$(cat "$victim.pid")"
	has_moved() {
		grep '"type":"write"' bus.log | tail -n 1 | grep -v "\"dest\":\"$victim\"" | grep -q '"dest":"n'
	}
	eventually has_moved
}

@test "kvload waits for nodes that start late" {
	local id commands=("$(node_command n1 --nodes n1,n2,n3)")
	for id in n2 n3; do
		commands+=("until [ -e go ]; do sleep 0.1; done; $(node_command $id --nodes n1,n2,n3)")
	done
	spawn nodes "$BATS_TEST_DIRNAME/broadcast-bus" bus "${commands[@]}"
	eventually listening bus
	spawn results kvload --timeout 120s --ops 5 --mix write
	eventually has_lines bus.log 12
	touch go
	wait $!
	assert_named write
}

@test "netfault still spreads the clients of kvload, and nodes behind a group are reached without their names" {
	spawn inner netfault -n 3 --listen unix:inner.sock --trace trace -- paxos-node --volatile --request-timeout 60s
	kv -s unix:inner.sock wait caught-up
	spawn outer netfault --group shop=unix:inner.sock --listen unix:bus
	eventually listening bus
	assert_equal "$(kv change r null 1)" 1
	kv snapshot
	kvload --timeout 120s --ops 20 -o results
	assert_equal "$(jq .failed results)" 0
	kvload -s unix:inner.sock --timeout 120s --clients 3 --ops 20 --mix delete -o results
	deletes_reach_all_nodes() {
		[ "$(grep '"delete' trace | grep -o '"n[1-3]"' | sort -u | wc -l)" = 3 ]
	}
	eventually deletes_reach_all_nodes
}

# serve_foreign JQ: a server with reads, writes and registers.  The jq expression is its reply to a status.
serve_foreign() {
	cat >foreign.jq <<-.
		{src: "n1", dest: .src, body: ({in_reply_to: .body.msg_id} +
		 if .body.type == "status" then $1 else {type: (.body.type + "_ok"), value: 1} end)}
	.
	spawn nodes "$BATS_TEST_DIRNAME/broadcast-bus" bus 'exec jq -c --unbuffered -f foreign.jq'
	eventually listening bus
}

@test "a server that rejects the probe gets requests for *, and no status from kvload" {
	serve_foreign '{type: "error", code: 10}'
	kvload --timeout 120s --ops 5 --mix write -o results
	assert_equal "$(dests write) $(dests status)" '* '
	assert_equal "$(kv change r null 1) $(dests change)" '1 *'
}

@test "a server that ignores the probe gets requests for *" {
	serve_foreign empty
	assert_equal "$(kv propose r 1) $(dests propose)" '1 *'
}

# simulated_bus COUNT SERVER... KV-ARGUMENT...: runs kv in virtual time, on a bus with COUNT servers, each a shell command.
simulated_bus() {
	cat >script <<-'.'
		"$1" bus "${@:3:$2}" &
		until [ -S bus ]; do sleep 0.1; done
		kv "${@:3+$2}"
		status=$?
		kill $!
		exit $status
	.
	rm -f bus bus.log
	simtime --seed 1 -- bash script "$BATS_TEST_DIRNAME/broadcast-bus" "$@" </dev/null
}

# kv_simulated PREFIX JQ KV-ARGUMENT...: runs kv in virtual time.  The server runs the shell commands PREFIX first, and
# then replies to each line with the body JQ.  `ok` is the reply of a healthy node.
kv_simulated() {
	cat >server.jq <<-.
		def ok: {type: (.body.type + "_ok"), value: 1, voters: ["n1"], leader: "n1"};
		{src: "n1", dest: .src, body: ({in_reply_to: .body.msg_id} + $2)}
	.
	simulated_bus 1 "$1 exec jq -c --unbuffered -f server.jq" "${@:3}"
}

@test "kv names a node that is stopped for a second" {
	run -0 kv_simulated 'sleep 1;' ok -t 5s change r null 1
	assert_named change
	run -0 kv_simulated 'sleep 1;' ok -t 30s transfer
	assert_named transfer
}

# stopped_bus PREFIX KV-ARGUMENT...: runs kv in virtual time.  Three Paxos nodes run the shell commands PREFIX first.
stopped_bus() {
	local id commands=()
	for id in n1 n2 n3; do
		commands+=("$1 exec paxos-node --quiet --id $id --nodes n1,n2,n3 --volatile")
	done
	simulated_bus 3 "${commands[@]}" "${@:2}"
}

assert_unprobed_then_named() {
	run jq -r --arg type "$1" 'select(.body.type == $type) | "\(.dest) \(.body.unprobed)"' bus.log
	assert_line --index 0 '* true'
	assert_line --regexp '^n[1-3] null$'
}

@test "nodes that are stopped for most of the timeout run a request once" {
	run -0 --separate-stderr stopped_bus 'sleep 18;' -t 30s change r null 1
	assert_output 1
	assert_unprobed_then_named change
	run -0 --separate-stderr stopped_bus 'sleep 18;' -t 30s snapshot
	assert_unprobed_then_named snapshot
}

@test "kv change retries a request that was lost while no node replied" {
	run -0 --separate-stderr stopped_bus 'timeout 18 cat >/dev/null;' -t 30s change r null 1
	assert_output 1
	assert_unprobed_then_named change
}

@test "kv change does not retry a lost request at another server, which might have run it" {
	run -4 kv_simulated 'timeout 18 cat >/dev/null;' ok -t 30s change r null 1
	assert_equal "$(grep -c '"type":"change"' bus.log)" 1
}

# routed FAULT HEAL JQ: runs a change in virtual time.  netfault's only node replies with the body JQ, and has FAULT for 5 s.
routed() {
	echo "def ok: {type: (.body.type + \"_ok\"), value: 1, voters: [\"n1\"]};
		{src: \"n1\", dest: .src, body: ({in_reply_to: .body.msg_id} + $3)}" >server.jq
	cat >script <<-'.'
		netfault -n 1 --listen unix:bus -- jq -c --unbuffered -f server.jq &
		netfault=$!
		kv net "$1" n1
		(sleep 5; kv net "$2" n1) &
		kv -t 20s change r null 1
		status=$?
		kill $netfault
		exit $status
	.
	simtime --seed 1 -- bash script "$1" "$2" </dev/null
}

@test "kv change waits for a server that netfault lists as down, and trusts the error of a paused one" {
	run -0 --separate-stderr routed crash restart ok
	assert_output 1
	run -1 routed pause resume 'if .body.type == "change" then {type: "error", code: 22} else ok end'
}

@test "kv change tries the next address after a refusal" {
	cat >script <<-'.'
		netfault -n 1 --listen unix:outsider -- paxos-node --quiet --volatile --join &
		netfault -n 1 --listen unix:member -- paxos-node --quiet --volatile &
		sleep 1
		for from in null 1 2 3; do
			kv -s unix:outsider,unix:member change r $from $((from + 1)) || break
		done
		kill %1 %2
	.
	run -0 --separate-stderr simtime --seed 1 -- bash script </dev/null
	assert_line --index 3 4
}

@test "kv sends no request while all nodes are loading" {
	run -4 kv_simulated '' '{type: "error", code: 11, text: "loading"}' -t 5s snapshot
	assert_output 'kv: no reply from unix:bus within 5s: loading'
	assert_equal "$(dests snapshot)" ''
}

@test "kv reaches a server that replies to nothing but the request, and sends it once" {
	local request
	for request in 'change r null 1' 'join n2' 'leave n2' transfer snapshot; do
		# shellcheck disable=SC2086 # the request has operands
		run -0 kv_simulated '' "(select(.body.type == \"${request%% *}\") | ok)" $request
		assert_equal "$(grep -c "\"type\":\"${request%% *}\"" bus.log)" 1
	done
}

@test "kv change connects until its timeout" {
	cat >script <<-'.'
		(sleep 20; exec netfault -n 1 --listen unix:bus -- paxos-node --quiet --volatile) &
		kv -t 30s change r null 1
		kill $!
	.
	run -0 --separate-stderr simtime --seed 1 -- bash script </dev/null
	assert_output 1
}

@test "kv propose and change name paxos-node when the cluster runs Raft" {
	spawn nodes netfault -n 1 --listen unix:bus -- raft-node --quiet --volatile
	run -2 kv propose r 1
	assert_output "kv: cannot propose 'r': registers need paxos-node, and this is raft-node"
	run -2 kv change r null 1
	assert_output --partial 'registers need paxos-node'
}

@test "kv change reaches a server that ignores status or its own name" {
	run -0 kv_simulated '' '(select(.body.type != "status") | ok)' -t 5s change r null 1
	assert_equal "$output $(dests change)" '1 *'
	run -0 kv_simulated '' '(select(.dest == "*") | ok)' -t 5s change r null 1
	assert_equal "$output $(dests change)" '1 *'
}

@test "kvload names a node after its first probes were lost" {
	local id commands=()
	for id in n1 n2 n3; do
		commands+=("while read -r line; do case \$line in *write*) break; esac; done; $(node_command $id --nodes n1,n2,n3)")
	done
	spawn nodes "$BATS_TEST_DIRNAME/broadcast-bus" bus "${commands[@]}"
	eventually listening bus
	spawn results kvload --timeout 1s --rate 20 --time 1h --mix write
	eventually grep -q '"dest":"n.","body":{"type":"write"' bus.log
}
