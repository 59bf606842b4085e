#!/usr/bin/env bats
# netfault --workload: the workloads accept and reject what Maelstrom does, and warn of a pass that proves little.
# Each run uses tests/fixtures/nodes/quirks.py, a correct node, with one Python statement that changes its replies.
# bats file_tags=tool:netfault,tier:rest,sanitized-long
# inputs: lincheck netfault simtime spacetime tests/fixtures/nodes/glomers tests/fixtures/nodes/quirks.py

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../lib/sample.bash

setup() {
	export PATH="${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}:$PATH" LC_ALL=C
	python=$(python3 -I -c 'import sys; print(sys.executable)')
	options=(-n 1 --keep /dev/null)
	cd "$BATS_TEST_TMPDIR" || return
}

# trial STATUS WORKLOAD[:SETTINGS] STATEMENT
trial() {
	local name=${2%%:*} settings=${2#"${2%%:*}"}
	run -"$1" timeout -k 2 60 netfault --virtual --seed 1 --workload "$name:time=2s,rest=1s,timeout=100ms,${settings#:}" \
		"${options[@]}" -- "$python" -BSE "$BATS_TEST_DIRNAME/../fixtures/nodes/quirks.py" "$name" "$3" </dev/null
}

# passes WORKLOAD STATEMENT: without a warning.
passes() {
	trial 0 "$1" "$2"
	refute_output --partial warning
}

# warns WORKLOAD STATEMENT TEXT
warns() {
	trial 0 "$1" "$2"
	assert_output --partial "$3"
}

# fails WORKLOAD STATEMENT TEXT
fails() {
	trial 1 "$1" "$2"
	assert_output --partial "$3"
}

@test "null is accepted for an empty list or map" {
	passes broadcast 'if r.get("messages") == []: r["messages"] = None'
	passes g-set 'if r.get("value") == []: r["value"] = None'
	passes kafka 'r = {k: None if v == {} else v for k, v in r.items()}'
}

@test "an error with an unknown code, or without one, leaves the outcome unknown" {
	passes g-set 'if "element" in b and n % 2: r = dict(r, type="error", **[{"code": c} for c in (0, 2, 13, 15, 23, 500, -1, "11")][n // 2 % 8])'
	passes g-counter 'if "delta" in b and n % 2: r["type"] = "error"'
	fails g-set 'if b.get("element") == 5: r.update(type="error", code=30)' 'aborted read: n0 returned 5, '
}

@test "a line with a wrong in_reply_to is ignored if the right reply follows" {
	passes broadcast 'send(src, {"type": r["type"]}); send(src, dict(r, in_reply_to=10 ** 6))'
}

@test "some invalid replies give a warning, and only invalid replies fail" {
	warns broadcast 'if n % 9 == 0: r.pop("messages", 0)' 'invalid reply: '
	warns kafka 'r = {k: v for k, v in r.items() if v}' 'invalid reply: '
	fails g-counter 'if "value" in r: r["value"] = float(r["value"])' 'but value must be an integer'
	fails g-set 'if "value" in r: r["value"] = [float(x) for x in elements]' 'garbage read: n0 returned 0.0, '
}

@test "the verdict quotes an invalid reply and the rule that it breaks" {
	fails echo:ops=3 'r = {"type": "pong", "in_reply_to": b["msg_id"]}' \
		"invalid reply: 0 of 3 'echo' requests succeeded: n0 replied with "'{"type": "pong", "in_reply_to": 1}, but the type must be '
	fails echo:ops=3 'r["type"] = "error"' "unavailable: 0 of 3 'echo' requests succeeded: n0 replied with {"
	fails echo:ops=3 'del r["in_reply_to"]' 'but in_reply_to must be the msg_id of the request'
	fails echo:ops=3 'r["in_reply_to"] += 100' 'but in_reply_to must be the msg_id of the request'
	fails echo:ops=3 'r["msg_id"] = None' 'but the msg_id is neither a number nor a string'
	fails echo:ops=3 'del r["echo"]' 'but the echo field is missing'
	fails unique-ids:ops=3 'del r["id"]' 'but the id field is missing'
	fails broadcast:ops=3 'r.pop("messages", 0)' 'but messages must be a list'
	fails g-set:ops=3 'r.pop("value", 0)' 'but value must be a list'
	fails g-counter:ops=3 'r.pop("value", 0)' 'but value must be an integer'
	fails pn-counter:ops=3 'if "value" in r: r["value"] = str(total)' 'but value must be an integer'
}

@test "a verdict cuts a node's text between characters" {
	options=(-n 1 --keep kept)
	fails echo 'r["echo"] = "\u00e9" * 99; import os; os.write(1, json.dumps({"src": me, "dest": src, "body": r},
	ensure_ascii=False).encode() + b"\n")' 'wrong echo: '
	iconv -f UTF-8 -t UTF-8 kept/results.json >/dev/null
}

@test "every echo must succeed unless a fault may have hit it" {
	fails echo 'if n == 7: r = None' 'unavailable: 1 of 200 requests got no echo: n0 did not reply'
	options=(-n 1 --keep /dev/null --nemesis pause)
	trial 0 echo 'if n == 7: r = None'
	fails echo 'if n == 7: del r["echo"]' 'but the echo field is missing'
}

@test "one reply that does not repeat its transaction fails the run" {
	fails txn-list-append 'if n == 50: r["txn"].pop()' 'wrong transaction: n0 returned '
	fails txn-rw-register 'if n > 50: r["txn"] = [[f, k, v if f == "r" else None] for f, k, v in r["txn"]]' \
		'but the written values must be those of the request'
}

@test "a verdict names the operations that contradict each other" {
	fails broadcast 'if "messages" in r: r["messages"] = [x for x in elements if x != 3]' 'lost message: n0 acknowledged 3 at '
	assert_line --regexp ' c[12] on n0, history lines [0-9]+-[0-9]+, .*: broadcast value 3 -> ok'
	assert_line --regexp ' c1 on n0, history lines 401-40[0-9], .*: read -> ok'
	fails unique-ids 'if n == 9: r["id"] = 4' 'duplicate id: '
	assert_equal "$(grep -c ': generate -> ok 4 ' <<<"$output")" 2
	fails kafka 'if b.get("msg") == 30: logs[b["key"]].pop()' 'inconsistent offsets: messages 30 and '
	assert_line --regexp 'history lines .*: send value .*,30]]'
}

@test "a service serves a request with a null in_reply_to or without msg_id, and ignores a reply" {
	passes echo:ops=1 '
send("lin-kv", {"type": "read_ok", "msg_id": 1, "in_reply_to": 7})
send("lin-kv", {"type": "write", "key": 1, "value": 2, "msg_id": 2, "in_reply_to": None})
send("lin-kv", {"type": "read", "key": 1})
replies = [json.loads(sys.stdin.readline())["body"] for _ in "12"]
assert replies == [{"type": "write_ok", "in_reply_to": 2}, {"type": "read_ok", "value": 2, "in_reply_to": None}], replies'
}

@test "extra fields, duplicates and diverging counters give a warning" {
	warns broadcast 'r = {**b, **r}' 'extra field: n0 put "topology" into topology_ok'
	warns g-set 'if "value" in r: r["value"] = elements * 2' 'duplicate element: n0 returned 0 twice'
	options=(-n 2 --keep /dev/null)
	warns g-counter 'if "delta" in b and b["delta"]: r = None' 'no convergence: '
}

@test "errors 20 to 22 count as a success only where lin-kv specifies them" {
	fails g-counter 'if "delta" in b: total = 0; r.update(type="error", code=22)' "'add' requests succeeded"
	fails lin-kv 'if b["type"] == "write": store.clear(); r.update(type="error", code=20)' "'write' requests succeeded"
}

@test "lin-kv sends a cas for a missing key, accepts 22 for it, and writes 0" {
	passes lin-kv 'if b["type"] == "cas" and r.get("code") == 20: r["code"] = 22'
	fails lin-kv 'if b["type"] == "cas" and r.get("code") == 20: r = {"type": "cas_ok", "in_reply_to": b["msg_id"]}' 'lin-kv fails'
	fails lin-kv:time=5s 'if store.get(b["key"]) == 0: del store[b["key"]]' 'lin-kv fails'
}

@test "kafka accepts late messages, other keys, and errors for unknown keys" {
	passes kafka 'if "msgs" in r and n % 4: r["msgs"] = {}'
	passes kafka 'if "msgs" in r: r["msgs"] = {**logs, **{k: [] for k in b["offsets"]}, **r["msgs"]}'
	passes kafka 'if set(b.get("keys", [])) - set(committed) or set(b.get("offsets", [])) - set(logs): r.update(type="error", code=20)'
	passes kafka 'assert b.get("msg") != 0'
}

@test "kafka accepts offsets of up to 63 bits, and the first offset of a log as its committed offset" {
	local shifted='
if "offset" in r: r["offset"] += first
if "msgs" in r: r["msgs"] = {k: [[o + first, m] for o, m in logs.get(k, []) if o + first >= at] for k, at in b["offsets"].items()}
if "keys" in b: r["offsets"] = {k: committed.get(k, first) for k in b["keys"]}'
	passes kafka "first = 1000$shifted"
	passes kafka "first = 2 ** 63 - 1000$shifted"
	fails kafka "first = 2 ** 63$shifted" 'but offset must be an integer from 0 to 2^63 - 2'
}

@test "kafka fails a node that rejects all commits, or a poll without keys" {
	fails kafka 'if b["type"] == "commit_offsets": r.update(type="error", code=10)' "'commit_offsets' requests succeeded"
	fails kafka:clients=20 'assert b.get("offsets", 1)' 'n0 '
}

@test "a store that forgets everything gets a warning, unless the run is tiny" {
	warns txn-rw-register:level=read-committed 'store.clear()' 'the store may forget everything'
	warns txn-list-append:level=read-uncommitted 'r["txn"] = b["txn"]' 'the store may forget everything'
	passes txn-rw-register:level=read-committed,ops=10 'store.clear()'
	passes txn-list-append ''
}

@test "a store that never replicates gets a warning" {
	options=(-n 2 --keep /dev/null)
	warns txn-rw-register:level=read-committed '' 'the store may not replicate'
}

@test "a store whose messages a fault holds up gets no warning, and one that sends none does" {
	local cut=(--virtual --seed 1 --keep /dev/null -n 2 --plan plan) nodes=$BATS_TEST_DIRNAME/../fixtures/nodes
	echo '{"at":"0s","type":"isolate","node":"n0"}' >plan
	run -0 netfault "${cut[@]}" --workload txn-rw-register:level=read-committed,time=2s -- \
		"$python" -BSE "$nodes/glomers/txn.py" </dev/null
	refute_output --partial 'vacuous pass'
	options=(-n 2 --keep /dev/null --nemesis partition --fault-chain 3)
	warns txn-rw-register:level=read-committed '' 'the store may not replicate'
}

@test "a register whose reads never return a value gets a warning" {
	warns lin-kv 'if "value" in r: r = {"type": "error", "code": 11, "in_reply_to": b["msg_id"]}' 'no read returned a value'
}

@test "a log that drops all commits gets a warning" {
	warns kafka:time=4s 'committed.clear()' 'the log may drop all commits'
}

@test "each line of the history names its client and its node" {
	options=(-n 2 --keep kept)
	passes echo:ops=8,clients=1 ''
	run -0 jq -rs 'map("\(.client) \(.node)") | unique[]' kept/history
	assert_output $'c1 n0\nc2 n1'
}

@test "a node that logs more than a pipe holds still replies, and no line of its log is lost" {
	options=(-n 1 --keep run)
	passes echo:ops=1 'sys.stderr.write((" " + "x" * 99 + "\n") * 2000)'
	assert_equal "$(grep -c ' x\{99\}$' run/node-logs/n0.log)" 2000
	options=(-n 1 --keep /dev/null)
	passes echo:ops=1 "import os; f = os.open('$PWD/run/node-logs/n0.log', 0)
while os.sendfile(2, f, None, 10**6): pass"
	# At full size, a stall of 0.1 s per turn would exceed the timeout of `trial`.
	passes "echo:rate=$(scaled 400 10)" 'print("x" * 70000, file=sys.stderr)'
}

@test "a node that fills its output pipe in every turn does not stall virtual time" {
	# A stall of 0.1 s per turn would exceed the timeout of `trial`.
	passes echo:rate=400 'send("lin-tso", {"type": "x", "pad": "x" * 70000})'
}
