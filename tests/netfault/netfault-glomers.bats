#!/usr/bin/env bats
# netfault: the challenges of Gossip Glomers, and sets and counters without a service.  Each is solved by a small node (tests/fixtures/nodes/glomers),
# in virtual time and within its limits; the same node with one mistake fails, and the verdict says why.  The load is shorter than that of
# the challenges: see faultline-workloads(7).
# bats file_tags=tool:netfault,tier:peers
# inputs: lincheck netfault simtime spacetime tests/fixtures/nodes/glomers

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	export PATH="${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}:$PATH" LC_ALL=C
	python=$(python3 -I -c 'import sys; print(sys.executable)')
	cp -r "$BATS_TEST_DIRNAME/../fixtures/nodes/glomers" "$BATS_TEST_TMPDIR/right"
	cp -r "$BATS_TEST_DIRNAME/../fixtures/nodes/glomers" "$BATS_TEST_TMPDIR/wrong"
	cd "$BATS_TEST_TMPDIR" || return
}

# trial DIRECTORY NODE OPTION...: the node's words are the program there and its arguments.
trial() {
	local words
	read -ra words <<<"$2"
	timeout -k 2 60 netfault --virtual --maelstrom --seed 1 --keep "$1/folder" "${@:3}" -- "$python" -BSE "$PWD/$1/${words[0]}" "${words[@]:1}" \
		>"$1/said" 2>&1
}

# challenge NODE EDIT REASON OPTION...: the edit, a script for sed, is the mistake.
challenge() {
	local wrong
	sed -i "$2" wrong/*.py
	run -1 diff -r right wrong
	trial wrong "$1" "${@:4}" &
	wrong=$!
	trial right "$1" "${@:4}" || fail "the right node: $(cat right/said)"
	wait "$wrong" && fail "the wrong node passes: $(cat wrong/said)"
	run -0 cat wrong/said
	assert_output --partial "$3"
}

# bats test_tags=long
@test "1: echo" {
	challenge echo.py 's/body\["echo"\]/body["echo"].lower()/' 'echo fails: ' --workload echo:time=1s -n 1
}

@test "2: ids are unique, and there are some in a partition too" {
	challenge unique_ids.py 's/{node.me}-//' 'duplicate id: ' \
		--workload unique-ids:time=500ms,rate=1000,availability=100% --nemesis partition --every 200ms -n 3
}

# bats test_tags=long
@test "3a: a broadcast is kept" {
	challenge broadcast.py 's/list(seen)/list(seen)[1:]/' 'but the final read of n0 lacks it' --workload broadcast:time=3s,rate=10,rest=1s -n 1
}

# bats test_tags=long
@test "3b: a broadcast gets to all nodes" {
	challenge broadcast.py 's/ else node.nodes\[:1\]/ else []/' 'but the final read of n' --workload broadcast:time=3s,rate=10,rest=1s -n 5
}

@test "3c: a broadcast gets to all nodes after a partition" {
	challenge broadcast.py 's/node.insist/node.ask/' 'but the final read of n' \
		--workload broadcast:time=5s,rate=10,rest=2s --nemesis partition --every 1s -n 5
}

# bats test_tags=long
@test "3d: a broadcast gets to 25 nodes quickly, with few messages" {
	challenge broadcast.py 's/in node.nodes if .*/in node.nodes[node.nodes.index(node.me) - 1:][:1]:/' ' instead of 600ms' \
		--workload broadcast:time=1s,rest=3s,messages=30,median=400ms,max=600ms --delay 100ms -n 25
}

# bats test_tags=long
@test "3e: a broadcast gets to 25 nodes with fewer messages" {
	challenge 'broadcast.py 0.3' 's/^pause = .*/pause = 0/' ' messages per operation instead of 20' \
		--workload broadcast:time=2s,rest=1s,messages=20,median=1s,max=2s --delay 100ms -n 25
}

# What reads and then writes loses what another one does in between.
blind='s/"cas", key=key/"write", key=key, value=how(old)/'

@test "4: a counter over seq-kv has the sum" {
	challenge counter.py "$blind" 'lost update: ' \
		--workload g-counter:time=2s,rest=1s --nemesis partition --every 500ms --link '*<>seq-kv:delay=exponential:2ms' -n 3
}

# cut WORKLOAD EDIT REASON: three nodes, whose network is cut now and then.
cut() {
	challenge "gossip.py $1" "$2" "$3" --workload "$1:time=2s,rate=30,rest=1s" --delay 5ms --nemesis partition --every 500ms -n 3
}

# bats test_tags=long
@test "a set without a service has all elements after a partition" {
	cut g-set 's/^    node.later.*//' 'but the final read of n'
}

# bats test_tags=long
@test "counters without a service have the sum after a partition" {
	local workload
	for workload in g-counter pn-counter; do
		cut $workload 's/max(value, known.get(key, 0))/value + known.get(key, 0)/' 'garbage read: '
	done
}

# bats test_tags=long
@test "5a: logs on one node" {
	challenge kafka.py 's/first:/first + 1:/' 'lost write: n0 ' --workload kafka:time=500ms,rate=1000,rest=1s -n 1
}

# bats test_tags=long
@test "5b: logs in lin-kv" {
	challenge kafka_kv.py "$blind" ' are both at offset ' \
		--workload kafka:time=500ms,rate=1000,rest=1s --link '*<>lin-kv:delay=exponential:2ms' -n 2
}

@test "5c: logs on several nodes with few messages" {
	challenge kafka.py 's/if node.me ==.*/if True:/' ' are both at offset ' --workload kafka:time=500ms,rate=1000,rest=1s,messages=2 -n 2
}

# bats test_tags=long
@test "6a: transactions on one node" {
	challenge txn.py 's/value = written.get.*/value = clock/' 'garbage' \
		--workload txn-rw-register:time=500ms,rate=1000,level=read-uncommitted,availability=100% -n 1
}

@test "6b: transactions are done in a partition, too" {
	challenge txn.py 's/node.go(/await (/' ' instead of 100%' \
		--workload txn-rw-register:time=1s,timeout=500ms,level=read-uncommitted,availability=100% --nemesis partition --every 200ms -n 2
}

@test "6c: nobody reads what was aborted" {
	challenge txn.py 's/^    return {"txn.*/    if stamp[0] % 10 == 0:\n        raise node.Error(30)\n&/' 'aborted read' \
		--workload txn-rw-register:time=500ms,rate=1000,level=read-committed --nemesis partition --every 200ms -n 2
}
