#!/usr/bin/env bats
# netfault --workload lin-kv, txn-list-append and txn-rw-register: what stores are asked, and what is said of their answers.
# bats file_tags=tool:netfault,tier:rest,sanitized-long
# inputs: lincheck netfault raft-node simtime spacetime tests/fixtures/nodes/glomers
# inputs: tests/fixtures/nodes/forgets.pl

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../lib/sample.bash

setup() {
	export PATH="${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}:$PATH" LC_ALL=C
	python=$(python3 -I -c 'import sys; print(sys.executable)')
	nodes=$(cd "$BATS_TEST_DIRNAME/../fixtures/nodes/glomers" && pwd)
	cd "$BATS_TEST_TMPDIR" || return
}

# trial WORKLOAD OPTION... -- COMMAND
trial() {
	timeout -k 2 60 netfault --virtual --seed 1 --delay 1ms --keep kept --workload "$@"
}

# level LEVEL: is it that of the run before?
level() {
	run -"$1" lincheck --level "$2" kept/history
}

@test "a store that answers in a partition is read committed, and nothing that is stronger" {
	run -0 trial txn-rw-register:level=read-committed,time=5s,availability=100% --nemesis partition --every 1s -n 3 -- \
		"$python" -BSE "$nodes/txn.py"
	assert_line --index 0 --regexp '^txn-rw-register: read committed: [0-9]+ transactions$'
	level 0 read-uncommitted
	level 1 snapshot-isolation
	level 1 serializable
	level 1 strict-serializable
}

@test "Raft's nodes do what all three ask for, under a partition too" {
	for workload in $(scaled 'lin-kv txn-list-append txn-rw-register' txn-list-append); do
		run -0 trial "$workload:time=2s" --nemesis partition --every 500ms -n 3 -- raft-node
		assert_line --index 0 --regexp "^$workload: (linearizable|strictly serializable): "
	done
}

@test "lists that lose what was appended are no good at any level" {
	cat >loses.py <<'.'
import sys
sys.path.insert(0, sys.argv[1])
import node

store = {}


@node.on("txn")
async def txn(body, src):
    done = []
    for what, key, value in body["txn"]:
        if what == "append":
            store[key] = store.get(key, [])[-2:] + [value]
        else:
            value = store.get(key)
        done.append([what, key, value])
    return {"txn": done}


node.run()
.
	run -1 trial txn-list-append:time=1s,level=read-uncommitted -n 1 -- "$python" -BSE loses.py "$nodes"
	assert_line --partial 'shows a different order (incompatible-order)'
}

@test "0 of a key that was never written is taken for null" {
	sed 's/(None, None)/(None, 0)/' "$nodes/txn.py" >zero.py
	cp "$nodes/node.py" .
	run -0 trial txn-rw-register:time=1s -n 1 -- "$python" -BSE zero.py
	assert_line --index 0 --regexp '^txn-rw-register: strictly serializable: '
	run -1 grep -F ',0]' kept/history
}

# answers CHANGE REASON [START]: of the transaction's list `done`, before it is answered.
answers() {
	sed "s/^    return {\"txn\": done}/    $1\n&/" "$nodes/txn.py" >changed.py
	cp "$nodes/node.py" .
	run -1 trial txn-rw-register:time=1s -n 1 -- "$python" -BSE changed.py
	assert_line --partial "${3:-invalid reply: 0 of }"
	assert_line --partial "$2"
}

# bats test_tags=long
@test "an answer that is none of what was asked is told with what was expected" {
	answers 'done.pop()' 'txn has fewer operations than the request' 'wrong transaction: '
	answers 'done.append(done[0])' 'txn has more operations than the request' 'wrong transaction: '
	answers 'done[0][1] += 1' 'the functions and keys must be those of the request' 'wrong transaction: '
	answers 'done[0][2] = 10 ** 9' 'a missing key reads as null' 'garbage read: n0 returned 1000000000'
	answers 'done[0].pop()' 'each operation must be a list of function, key and value'
	answers 'done = None' 'txn must be a list of operations'
}

# register SETTINGS: runs lin-kv on a node that refuses cas, and keeps the run in `run`.
register() {
	# shellcheck disable=SC2016     # the dollars are Perl's
	sed 's/} elsif (!exists/} elsif ($type eq "cas") { $body = q("type":"error","code":10); &/' \
		"$BATS_TEST_DIRNAME/../fixtures/nodes/forgets.pl" >register.pl
	netfault --virtual --seed 1 --keep run --workload "lin-kv:$1" -n 1 -- perl register.pl </dev/null
}

@test "lin-kv with a mix without cas tests a plain register" {
	run -1 register time=2s
	assert_line --regexp '^  hint +.*lin-kv:mix=read,write$'
	mv run/history default
	run -1 register mix=read=2,write,cas,time=2s
	cmp default run/history
	run -0 register mix=read,write,time=2s
	assert_equal "$(jq -r .f run/history | sort -u | paste -s -d ,)" read,write
	run -0 register time=2s,mix=read=9,write=1,cas=0
	(($(grep -c '"read"' run/history) > 4 * $(grep -c '"write"' run/history)))
	FORGET=100 run -1 register mix=read,write,time=2s
}

@test "a wrong mix is a usage error" {
	run -2 register mix=read+write
	assert_output --partial "must be read, write or cas, as in mix=read,write"
	run -2 register mix=read,cas
	assert_output --partial "must include write"
	run -2 register mix=read,write=1000001
	assert_output --partial 1000000
	run -2 netfault --workload echo:mix=write -n 1 -- cat
	assert_output --partial "only lin-kv has this setting"
}

@test "the final reads fail a node that lacks the only write, and warn of a node that is silent" {
	cat >alone.py <<-'.'
		import json, sys
		values = {}
		for message in map(json.loads, sys.stdin):
		    body = message["body"]
		    reply = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"]}
		    if body["type"] == "write":
		        values[body["key"]] = body["value"]
		    if body["type"] == "read":
		        reply["value"] = values.get(body["key"])
		        if not values and sys.argv[1] == "silent":
		            continue
		    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": reply}), flush=True)
	.
	run -1 trial lin-kv:ops=1,mix=read=1,write=999 -n 2 -- "$python" alone.py diverged
	assert_output --partial 'stale read'
	run -0 trial lin-kv:ops=1,mix=read=1,write=999 -n 2 -- "$python" alone.py silent
	assert_output --regexp 'no final read: n[01] served no read after the load'
}

# refusing_store N SETTINGS: a node that acknowledges writes, refuses N reads, and then finds no key.
refusing_store() {
	cat >refuse.py <<-'.'
		import json, sys
		refusals = int(sys.argv[1])
		for message in map(json.loads, sys.stdin):
		    body = message["body"]
		    reply = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"]}
		    if body["type"] == "read":
		        refusals -= 1
		        reply.update(type="error", code=11 if refusals >= 0 else 20)
		    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": reply}), flush=True)
	.
	trial "lin-kv:$2" -n 1 -- "$python" refuse.py "$1"
}

@test "refused final reads do not fail a node, and are retried while it recovers" {
	run -0 refusing_store 1000 ops=1,mix=read=1,write=999
	run -1 refusing_store 20 ops=1,mix=read=1,write=999
	assert_output --partial 'not linearizable'
}

@test "the messages of the final reads do not count toward the messages per operation" {
	for level in strict-serializable serializable; do
		netfault --lockstep --seed 1 --workload "txn-list-append:ops=20,level=$level" --keep $level -n 3 -- raft-node </dev/null
	done
	grep -q '"final"' strict-serializable/history
	run -1 grep -q '"final"' serializable/history
	assert_equal "$(jq .messages_per_op strict-serializable/results.json)" "$(jq .messages_per_op serializable/results.json)"
}
