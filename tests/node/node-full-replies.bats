#!/usr/bin/env bats
# Full volumes whose state consists of stored replies.  unit/kv_drop_replies.c covers the entry that drops them.
# bats file_tags=tool:kv,tool:raft-node,tool:paxos-node,tier:rest,each-protocol
# inputs: $NODE kv netfault
# shellcheck disable=SC2154 # full-replies.bash sets keys

load volumes.bash
load full-replies.bash

setup() {
	volumes_setup
}

teardown() {
	volumes_teardown
}

@test "a write succeeds after keys were read and deleted, also after a restart, and old retries do not run again" {
	start_on 8m
	write_until_full
	take_all_keys
	kv net restart n1
	kv put k1 new
	grep -q 'is dropping stored replies' log
	assert_regex "$(take 1)" '"code":13,.*"done":true'
	assert_equal "$(kv get k1)" new
	assert_regex "$(take "$keys" | cut -c -100)" txn_ok
	assert_no_exit
}

@test "a quorum drops replies while a member is down, and that member catches up" {
	start_on 8m 8m 8m
	write_until_full
	take_all_keys
	kv net crash n3
	for i in {1..20}; do
		kv put "new$i" --from value
	done
	kv net restart n3
	kv wait caught-up
	kv backup saved
	kv backup --check saved
	assert_regex "$(take 1)" '"code":13,'
	assert_no_exit
}

@test "reads in sessions do not fill the volume for good" {
	start_on 4m
	kv put k --from value
	for i in {1..60}; do
		assert_equal "$(kv txn '[["r","k",null]]' | wc -c)" 100013
	done
	kv put small 1
	assert_no_exit
}
