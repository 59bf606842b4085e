#!/usr/bin/env bats
# Error replies name their cause in the field `reason`.  The suites on disks, memory, upgrades and starts check the other reasons.
# shellcheck disable=SC2016 # the variables are those of jq
# bats file_tags=tool:paxos-node,tool:raft-node,tier:quick,each-protocol,sanitized-long
# inputs: $NODE netfault paxos-node raft-node lib/base/json/reason.c man/man7/faultline-protocol.7

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	top=$BATS_TEST_DIRNAME/../..
	PATH=$(cd "${FAULTLINE_BIN:-$top/build/bin}" && pwd):$PATH
}

# reasons JQ OPTION...: sends the bodies that the jq program yields to n1, and prints the code and the reason of each error.
reasons() {
	jq -nc "foreach ($1) as \$body (0; . + 1; {src: \"c\", dest: \"n1\", body: (\$body + {msg_id: .})})" |
		"${NODE:-raft-node}" --quiet --volatile --id n1 "${@:2}" 2>/dev/null |
		jq -sr 'map(select(.dest == "c").body) | sort_by(.in_reply_to)[] | select(.code) | "\(.code) \(.reason)"'
}

@test "an unknown type, a missing needed key and a watch in the future have reasons, and a missing key has none" {
	run -0 reasons '{type: "frobnicate"}, {type: "write", key: 1, value: 1, needs: [2]},
		{type: "watch", prefix: "", from: 1000000}, {type: "read", key: 3}' --nodes n1 --request-timeout 60s
	assert_output $'10 unknown_type\n11 missing_needs\n14 future_index\n20 null'
}

@test "raft-node refuses the requests for registers as unknown types" {
	NODE=raft-node run -0 reasons '{type: ("propose", "change"), instance: "a", value: 1}' --nodes n1
	assert_output $'10 unknown_type\n10 unknown_type'
}

@test "a change to a lock has a reason, also when its session repeats the reply" {
	run -0 reasons '{type: "lease", lease: "l", ttl: 86400000, lock: "k"}, {type: "delete", key: "k"},
		({type: "txn", txn: [["w", "k", 1]], session: "s", seq: 1} | ., .)' --nodes n1 --request-timeout 60s
	assert_output $'14 key_is_lock\n14 key_is_lock\n14 key_is_lock'
}

@test "a session stores that reply without its reason" {
	jq -nc '({type: "lease", lease: "l", ttl: 86400000, lock: "k", msg_id: 1},
		{type: "delete", key: "k", session: "s", seq: 1, msg_id: 2}, {type: "sessions", msg_id: 3}) | {src: "c", dest: "n1", body: .}' |
		"${NODE:-raft-node}" --quiet --volatile --id n1 --nodes n1 --request-timeout 60s >"$BATS_TEST_TMPDIR/replies"
	run -0 grep sessions_ok "$BATS_TEST_TMPDIR/replies"
	assert_output --partial '"text":"the key is a lock"}'
	refute_output --partial reason
}

@test "a node without a leader, and one outside any cluster, give these reasons" {
	run -0 reasons '{type: "write", key: 1, value: 1}, {type: "read", key: 1}' --nodes n1,n2,n3 --request-timeout 100ms
	assert_output $'11 no_leader\n11 no_leader'
	run -0 reasons '{type: "write", key: 1, value: 1}' --join --request-timeout 100ms
	assert_output '11 not_member'
}

@test "a register request beyond those that can be pending gets the limit and the reason busy" {
	jq -nc 'range(4097) | {at: 1000000000, src: "c", dest: "n1", body: {type: "propose", msg_id: ., instance: "r\(.)", value: 1}}' \
		>"$BATS_TEST_TMPDIR/requests"
	# The delay keeps every request pending until the run ends.
	run -0 netfault --lockstep --seed 1 --until 1100ms -n 3 --delay 1s -- paxos-node --volatile <"$BATS_TEST_TMPDIR/requests"
	assert_line --regexp '"code":11,"text":"too many register requests are pending on this node: the limits are 4096 requests.*"reason":"busy"'
}

@test "a volatile node without room for a snapshot lacks memory, not disk space" {
	jq -nc '(range(100) | {type: "write", msg_id: ., key: ., value: ("x" * 200000)}), {type: "snapshot", msg_id: 100} |
		{at: 1000000000, src: "c", dest: "n1", body: .}' >"$BATS_TEST_TMPDIR/requests"
	run -0 netfault --lockstep --seed 1 --until 10s -n 1 -- "${NODE:-raft-node}" --volatile --memory 32M <"$BATS_TEST_TMPDIR/requests"
	assert_line --partial '"disk full: this node has no room for a snapshot","reason":"memory_full","in_reply_to":100'
}

@test "a stale read at a node that is rejoining has the reason damaged" {
	cd "$BATS_TEST_TMPDIR"
	mkdir d && touch d/rejoining
	run -0 "${NODE:-raft-node}" --quiet --id n1 --nodes n1,n2,n3 --data d \
		<<<'{"src":"c","dest":"n1","body":{"type":"read","msg_id":1,"key":1,"stale":true}}'
	assert_output --partial '"reason":"damaged"'
}

@test "the manual lists every reason" {
	diff <(grep -oP '\[REASON_\w+\] = "\K\w+' "$top/lib/base/json/reason.c" | sort) \
		<(sed -n '/^\.It Sy reason /,/^\.El/s/^\.It \([a-z_]*\) Ta .*/\1/p' "$top/man/man7/faultline-protocol.7" | sort)
}
