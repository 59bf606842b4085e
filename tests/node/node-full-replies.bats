#!/usr/bin/env bats
# Full volumes whose state consists of stored replies.  unit/kv_drop_replies.c covers the entry that drops them.
# bats file_tags=tool:kv,tool:raft-node,tool:paxos-node,tier:rest,each-protocol
# inputs: $NODE kv netfault
# shellcheck disable=SC2154 # full-replies.bash sets keys

load volumes.bash
load full-replies.bash

setup() {
	volumes_setup
	require_mounts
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

@test "a read in a session works on a full disk" {
	start_on 4m
	write_until_full
	for i in {1..20}; do
		assert_equal "$(kv txn '[["r","k1",null]]' | wc -c)" 100014
	done
	assert_no_exit
}

@test "a write succeeds after every small key was taken in a session of its own" {
	local row volume count size stamped
	for row in '4m 29000 20 1' '2m 3000 300 1' '2m 3000 300 0'; do
		read -r volume count size stamped <<<"$row"
		{
			fill_keys "$count" "$size"
			each_key "$count" take '"type":"txn","txn":[["r","k#",null],["d","k#"]]' "$stamped"
			write_and_restart
		} | simulate_on "$volume"
		assert_recovered take
	done
}

@test "a write succeeds after every small key was deleted in a session of its own" {
	{
		fill_keys 15000 1
		each_key 15000 delete '"type":"delete","key":"k#"' 1
		write_and_restart
	} | simulate_on 2m
	assert_recovered delete
}

@test "short reads in sessions on a full disk leave room for the snapshot that frees it" {
	{
		send 1 n1 "\"type\":\"write\",\"key\":\"short\",\"value\":\"$(head -c 990 value)\""
		fill_keys 450 20000
		each_key 20000 read '"type":"read","key":"short"' 1 16
		each_key 450 delete '"type":"delete","key":"k#"' 0
		write_and_restart
	} | simulate_on 16m
	assert_recovered read
	assert_recovered delete
}

@test "a quorum with smaller volumes than its leader's recovers after every key was taken" {
	{
		send 0 net '"type":"crash","node":"n3"'
		fill_keys 4000 300
		each_key 4000 take '"type":"txn","txn":[["r","k#",null],["d","k#"]]' 1
		write_and_restart
	} | simulate_on 64m 2m 2m
	assert_recovered take
}

@test "a follower that has no room for the stored replies returns, although the quorum has room" {
	{
		fill_keys 30 100000
		each_key 30 take '"type":"txn","txn":[["r","k#",null],["d","k#"]]' 0
		send 30000 net '"type":"crash","node":"n2"'
		write_and_restart
	} | simulate_on 64m 64m 2m
	assert_recovered take
}

@test "a follower without room makes the leader drop replies at most four times per minute" {
	{
		fill_keys 5 100000
		for _ in {1..40}; do
			each_key 10 read '"type":"read","key":"k1"' 0
			send 1000 n1 '"type":"write","key":"large","value":"'"$(<value)"'"'
		done
		send 100 n1 '"type":"status"' status
	} | simulate_on 256m 256m 2m
	assert_regex "$(cat drops)" '^[1-4]$'
}
