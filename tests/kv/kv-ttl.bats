#!/usr/bin/env bats
# kv put --ttl, and timers in kv txn, against one node.  node-expiry.bats checks when keys expire.
# bats file_tags=tool:kv,tier:quick,sanitized-long
# inputs: kv netfault raft-node tests/node/node.bash

load ../node/node.bash

# The default time limit of kv is too short for a busy machine.
kv() {
	command kv -t 60s "$@"
}

setup() {
	node_setup
	export FAULTLINE_SERVER=unix:s
	netfault -n 1 --listen unix:s -- "$NODE" --volatile </dev/null >/dev/null 2>err 3>&- &
	network=$!
	kv wait leader
}

teardown() {
	kill "$network"
	wait "$network" || true
}

# assert_hours_left KEY HOURS: the time is rounded up, and is 0 without a timer.
assert_hours_left() {
	assert_equal "$(kv txn "[\"get\",\"$1\"]" | jq '(.[4] // 0) / 3600000 | ceil')" "$2"
}

has_no_keys() {
	kv status | grep -q '"keys":0,'
}

@test "put --ttl accepts 1ms to 100 years, and prints nothing" {
	for ttl in 0s 999us 876601h -1s 60 ''; do
		run -2 kv put a 1 --ttl "$ttl"
		assert_output --partial 'from 1ms to 876600h'
	done
	run -0 kv put a 1 --ttl 876600h
	assert_output ''
	assert_hours_left a 876600
	kv --ttl 1ms put a 1
	eventually has_no_keys
}

@test "--ttl is refused for cas, add, import and txn, and has a narrower range for leases" {
	for command in 'cas a 1 2' 'add a' import txn; do
		# shellcheck disable=SC2086     # several words
		run -2 kv --ttl 1h $command </dev/null
		assert_line "kv: --ttl does not apply to ${command%% *}"
	done
	run -2 kv lease job --ttl 99ms
	run -2 kv lease job --ttl 25h
}

@test "put --ttl works with --from and --binary" {
	printf 'milk\nbread\n' >text
	printf '\0\377\n' >bytes
	kv put notes --from - --ttl 2h <text
	kv put bytes --from bytes --binary --ttl 3h
	kv get notes | cmp - text
	kv get bytes | cmp - bytes
	assert_hours_left notes 2
	assert_hours_left bytes 3
}

@test "put --ttl --lease deletes the key when either ends" {
	kv lease job --ttl 1h
	kv put short 1 --lease job --ttl 1ms
	eventually has_no_keys
	kv put long 1 --lease job --ttl 2h
	assert_hours_left long 2
	kv release job
	run -1 kv put late 1 --lease job --ttl 2h
	assert_equal "$(kv status | jq -c '[.keys, .timers]')" '[0,0]'
}

@test "add keeps a timer, and put, cas, import and a null ttl remove it" {
	for key in add put cas import txn; do
		kv put $key 1 --ttl 2h
	done
	kv add add
	kv put put 2
	kv cas cas 1 2
	kv list --json import | kv import
	kv txn '["ttl","txn",null]'
	assert_hours_left add 2
	assert_equal "$(kv status | jq -c '[.keys, .timers]')" '[5,1]'
}

@test "txn with gets and no change prints indexes and values, and logs nothing" {
	kv put a hello
	index=$(kv get --index a | cut -f 1)
	run -0 kv txn '["get","a"]' '["get","b"]' '["is","a","hello"]'
	assert_line --index 0 "[\"get\",\"a\",$index,\"hello\"]"
	assert_line --index 1 "[\"get\",\"b\",$index]"
	assert_equal "$(kv status | jq -c '[.last_index, .timers]')" "[$index,0]"
}

@test "txn with absent fails after the key has come and expired" {
	index=$(kv txn '["get","a"]' | jq '.[2]')
	kv txn "[\"absent\",\"a\",$index]" '["w","a",1]' '["ttl","a",1]'
	eventually has_no_keys
	run -1 kv txn "[\"absent\",\"a\",$index]" '["w","a",2]'
	run -1 kv import --if "[\"absent\",\"a\",$index]" <<<'["a",3]'
	run -1 kv txn '["ttl","a",1000]'
}
