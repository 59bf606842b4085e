#!/usr/bin/env bats
# A request beyond a limit gets an error that states the limit.  NODE names the tool.
# shellcheck disable=SC2016 # the variables are those of jq
# bats file_tags=tool:paxos-node,tool:raft-node,tier:rest,each-protocol,sanitized-long
# inputs: $NODE

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	PATH=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd):$PATH
	node=${NODE:-raft-node}
}

# errors JQ: sends the bodies that the jq program yields to n1, and prints the distinct texts of the errors.
errors() {
	jq -nc "foreach ($1) as \$body (0; . + 1; {src: \"c\", dest: \"n1\", body: (\$body + {msg_id: .})})" |
		"$node" --quiet --volatile --id n1 --nodes n1 --request-timeout 60s 2>/dev/null |
		grep -o '"text":"[^"]*' | cut -c 9- | sort -u
}

@test "a key, a value or a list of needed keys that is too large gets the limit" {
	run errors '{type: "write", key: ("k" * 65536), value: 1},
		{type: "write", key: 1, value: (reduce range(97) as $i (1; [.]))},
		{type: "write", key: 1, value: (reduce range(99) as $i (1; [.]))},
		{type: "write", key: 1, value: 1, needs: [range(1001)]}'
	assert_line 'the key is too long: the limit is 64 KiB'
	assert_line 'the value is nested too deeply: the limit is 96 levels'
	assert_line --partial 'nested too deep: the limit is 100 levels'
	assert_line "'needs' has too many keys: the limit is 1000"
}

@test "a transaction that a limit aborts gets the limit" {
	run errors '("x" * 7000000) as $half | {type: "write", key: "list", value: [$half]},
		{type: "txn", txn: [["append", "list", $half], ["d", "other"]]},
		{type: "txn", txn: [["w", "other", 1], ["r", "list", null]]}'
	assert_line 'append to a list that would be too long: the limit is 12 MiB'
	assert_line --partial 'the answer would be too long: the limits are 4 MiB of values'
}

@test "a key beyond those that a lease can bind gets the limit" {
	run errors '{type: "lease", lease: "l", ttl: 86400000},
		{type: "txn", txn: [range(10001) | ["w", ., 1], ["bind", ., "l"]]}'
	assert_output 'too many keys are bound to the lease: the limit is 10000'
}

@test "a register beyond the greatest number gets that limit" {
	[ "$node" = paxos-node ] || skip "only Paxos has registers"
	run errors 'range(65537) | {type: "propose", instance: "r\(.)", value: 1}'
	assert_line 'there are too many registers: the limit is 65536'
}

@test "a name that is too long or a number that is too large gets the limit" {
	run errors '("n" * 65) as $name | {type: "join", node: $name}, {type: "transfer", to: $name}, {type: "sessions", after: $name},
		{type: "write", key: 1, value: 1, session: "s", seq: 9007199254740994},
		{type: "list", limit: 9007199254740994}, {type: "watch", from: 9007199254740994}'
	assert_output - <<-'.'
		'after' must be a session name of at most 64 bytes
		'from' must be an index from 0 to 2^53
		'limit' must be a positive integer of at most 2^53
		'node' must be a node name of 1 to 64 bytes
		'seq' must be a positive integer of at most 2^53
		'to' must be a node name of 1 to 64 bytes
	.
}
