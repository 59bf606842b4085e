#!/usr/bin/env bats
# Full volumes whose state consists of stored replies.  unit/kv_drop_replies.c covers the entry that drops them.
# bats file_tags=tool:kv,tool:raft-node,tool:paxos-node,tier:rest,each-protocol,sanitized-long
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
	for row in '2m 3000 300 1' '2m 3000 300 0' '4m 29000 20 1'; do
		read -r volume count size stamped <<<"$row"
		{
			fill_keys "$count" "$size"
			each_key "$count" take '"type":"txn","txn":[["r","k#",null],["d","k#"]]' "$stamped"
			write_and_restart
		} | simulate_on "$volume"
		assert_recovered take
		((!CHECK_QUICK)) || break
	done
}

# bats test_tags=long
@test "a write succeeds after every small key was deleted in a session of its own" {
	{
		fill_keys 15000 1
		each_key 15000 delete '"type":"delete","key":"k#"' 1
		write_and_restart
	} | simulate_on 2m
	assert_recovered delete
}

# bats test_tags=long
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

# bats test_tags=long
@test "a quorum with smaller volumes than its leader's recovers after every key was taken" {
	{
		send 0 net '"type":"crash","node":"n3"'
		fill_keys 4000 300
		each_key 4000 take '"type":"txn","txn":[["r","k#",null],["d","k#"]]' 1
		write_and_restart
	} | simulate_on 64m 2m 2m
	assert_recovered take
}

# bats test_tags=long
@test "a follower that has no room for the replies of idle sessions returns, although the quorum has room" {
	{
		fill_keys 30 100000
		each_key 30 take '"type":"txn","txn":[["r","k#",null],["d","k#"]]' 0
		send 400000 net '"type":"crash","node":"n2"'
		write_and_restart
	} | simulate_on 64m 64m 2m
	assert_recovered take
}

# read_in SESSION SEQ CLIENT: reads the key `kept` at n1.
read_in() {
	send 10 n1 "\"type\":\"read\",\"key\":\"kept\",\"session\":\"$1\",\"seq\":$2,\"stamp\":$2" "$3"
}

# assert_reads CLIENT COUNT: that many reads of this client have succeeded.
assert_reads() {
	assert_equal "$(grep "\"dest\":\"$1\"" replies | grep -c read_ok)" "$2"
}

# read_in_sessions SEQ CLIENT: stores 3 MB of replies in 30 sessions.
read_in_sessions() {
	local i
	for i in {1..30}; do
		read_in "s$i" "$1" "$2"
	done
}

write_kept() {
	send 10 n1 "\"type\":\"write\",\"key\":\"kept\",\"value\":\"$(<value)\""
}

# bats test_tags=long
@test "a follower returns at the cost of the replies of idle sessions, and a live session keeps its replies" {
	{
		write_kept
		read_in live 1 live
		read_in_sessions 1 first
		for _ in {1..7}; do
			send 60000 n3 '"type":"status"' status
			read_in live 1 live
		done
		send 0 n1 '"type":"status"' leader
		send 1000 n3 '"type":"status"' follower
		read_in s1 1 late
		read_in s1 2 next
	} | simulate_on 64m 64m 2m
	assert_equal "$(grep -c 'is dropping stored replies' log)" 1
	assert_reads live 8
	assert_reads late 0
	assert_reads next 1
	assert_equal "$(jq 'select(.dest == "follower").body.applied' replies)" "$(jq -e 'select(.dest == "leader").body.applied' replies)"
}

# bats test_tags=long
@test "a full follower costs no live session, also during a transfer and a short outage of the other follower" {
	{
		write_kept
		read_in_sessions 1 first
		send 240000 net '"type":"pause","node":"n2","for":"2s"'
		send 4000 net '"type":"link","link":"n1<>n2","delay":"30ms"'
		send 100 n1 '"type":"transfer","to":"n2"'
		send 4000 n1 '"type":"status"'
		read_in_sessions 1 retry
		read_in_sessions 2 next
	} | simulate_on 64m 64m 2m
	grep -q "'n3' is low on disk space" log
	assert_reads retry 30
	assert_reads next 30
}

# bats test_tags=long
@test "a full follower costs no session, however long that is unused" {
	local write='"type":"write","key":"x","value":1'
	{
		each_key 3000 first "$write" 1
		fill_keys 8 100000
		send 420000 n1 '"type":"status"'
		sessions=0 each_key 3000 next "$write" 1 | sed 's/"seq":1/"seq":2/'
	} | simulate_on 64m 64m 2m
	grep -q "'n3' is low on disk space" log
	assert_equal "$(grep '"dest":"next"' replies | grep -c write_ok)" 3000
}

@test "a full leader transfers leadership to a quorum with room, and drops no reply" {
	{
		write_kept
		read_in_sessions 1 first
		fill_keys 30 100000
		read_in_sessions 1 retry | sed 's/ n1 / n2 /'
	} | simulate_on 8m 64m 64m
	grep -q "'n1' is transferring leadership: its disk is full" log
	assert_reads retry 30
}
