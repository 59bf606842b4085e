#!/usr/bin/env bats
# A follower whose memory budget is too small for a value.  NODE names the tool that the nodes are.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:rest,each-protocol,sanitized-long
# inputs: $NODE paxos-node netfault kv simtime
# shellcheck disable=SC2030,SC2031 # the tests of registers set NODE for themselves

load ../lib/setup
load start.bash
load unequal.bash

: "${NODE:=raft-node}"

# n1 leads, and n3 has the small budget.
begin() {
	text "$@" >value
	send 1000 n1 '"type":"transfer","to":"n1"'
}

# The value is in the store at 5 s, and is deleted at 9 s.  The options are those of all nodes.
assert_stall_and_recovery() {
	send 5000 n1 "\"type\":\"write\",\"key\":\"small\",\"value\":\"$(text 200000)\""
	send 6000 n3 '"type":"status"'
	send 8900 n3 '"type":"status"'
	send 9000 n1 '"type":"delete","key":"large"'
	send 14000 n3 '"type":"status"'
	run_nodes 15s "1G $*" "1G $*" "8M $*"
	assert_reply 5000 .type write_ok
	assert_reply 6000 .memory_low true
	assert [ $(($(reply 8900 .counters.bytes_in) - $(reply 6000 .counters.bytes_in))) -lt 50000 ]
	assert_reply 14000 '[.memory_low, .keys]' '[false,1]'
	grep -q "'n3' is low on memory: its budget is 8 MiB, set by --memory; delete keys or raise the limit; it has stopped following" log
	grep -q "'n3' has enough memory again" log
}

@test "a follower stalls at an entry that it cannot receive, also after a restart, and recovers when the key is deleted" {
	begin 11000000
	put_value 2000 n1
	send 2001 n1 '"type":"write","key":"small","value":0'
	fault 3000 restart n3
	assert_stall_and_recovery
}

@test "a volatile follower stalls at a transaction that it can receive but not store" {
	begin 2000000 '\"'
	send 2000 n1 '"type":"txn","txn":[["w","large","@"]],"session":"s","seq":1'
	send 2001 n1 '"type":"write","key":"small","value":0'
	assert_stall_and_recovery --volatile
}

@test "a follower refuses a snapshot whose longest line it could not load, and gets a new one when the key is deleted" {
	begin 3000000
	fault 1700 crash n3
	put_value 2000 n1
	send 2500 n1 '"type":"snapshot"'
	send 2600 n1 '"type":"write","key":"small","value":0'
	send 3000 n1 '"type":"snapshot"'
	fault 3500 restart n3
	assert_stall_and_recovery
}

@test "a follower stalls before a short transaction whose reply it has no memory for, and continues from a snapshot" {
	begin 100000
	put_value 2000 n1
	send 2100 n1 "\"type\":\"txn\",\"txn\":[$(yes '["r","large",null]' | head -n 40 | paste -sd,),[\"d\",1]]"
	send 4000 n3 '"type":"status"'
	run_nodes 5s 1G 1G 8M
	assert_reply 2100 .type txn_ok
	assert_reply 4000 '[.memory_low, .counters.snapshots_installed]' '[false,1]'
	grep -q "'n3' is low on memory: .* because a command or its reply is too large for it" log
}

# bats test_tags=long
@test "a follower survives the stored replies of concurrent reads, and recovers when their sessions are idle" {
	begin 400000
	put_value 2000 n1
	for id in {2100..2140}; do
		send "$id" n1 "\"type\":\"read\",\"key\":\"large\",\"session\":\"s$((id % 4))\",\"seq\":$(((id - 2096) / 4))"
	done
	fault 2500 restart n3
	send 3000 n3 '"type":"status"'
	send 400000 n3 '"type":"status"'
	run_nodes 401s 1G 1G 8M
	assert_reply 3000 .memory_low true
	assert_reply 400000 '[.memory_low, .keys]' '[false,1]'
}

@test "a follower refuses a request or a reply that it cannot pass on, wherever the msg_id is" {
	begin 5000000
	put_value 2000 n3
	printf '{"at":2100000000,"src":"c","dest":"n3","body":{"type":"write","key":1,"value":%s,"msg_id":2100}}\n' \
		"[{\"msg_id\":1},\"$(<value)\",{\"msg_id\":2}]" >>requests
	put_value 2200 n1
	send 3000 n3 '"type":"read","key":"large"'
	send 3500 n3 '"type":"txn","txn":[["get","large"]],"session":"s","seq":1'
	send 4000 n3 '"type":"write","key":"small","value":1'
	run_nodes 5s 1G 1G 8M
	for id in 2000 2100 3000; do
		assert_reply $id '[.code, .reason]' '[11,"memory_full"]'
	done
	assert_reply 3500 '[.code, .reason]' '[0,"memory_full"]'
	assert_reply 4000 .type write_ok
}

@test "a leader refuses a value that no quorum could store, and continues" {
	begin 3000000
	put_value 2000 n1
	send 2500 n1 '"type":"write","key":"small","value":1'
	run_nodes 3s 1G 8M 8M
	assert_regex "$(reply 2000 .text)" "^out of memory: no room for a request of this size on 'n[23]', 'n[23]'; the budget is 8 MiB; "
	assert_reply 2500 .type write_ok
}

@test "an acceptor drops a register's value that it has no memory for, and the others serve the register" {
	NODE=paxos-node
	begin 2000000
	send 2000 n1 '"type":"change","instance":"r","from":null,"to":"@"'
	send 2500 n3 '"type":"change","instance":"r"'
	send 9000 n2 '"type":"change","instance":"r"'
	send 9500 n3 '"type":"status"'
	run_nodes 10s 1G 1G 8M
	assert_reply 2500 .type error
	assert_reply 9000 .value 2000000
	assert_reply 9500 '[.memory_low, .counters.bytes_in < 7000000]' '[true,true]'
	grep -q "'n3' is low on memory: .* it has dropped a peer's message" log
}

@test "a proposer refuses a register's value that no quorum could store, and the register stays usable" {
	NODE=paxos-node
	begin 2000000
	send 2000 n2 '"type":"change","instance":"r","from":null,"to":"@"'
	send 3000 n2 '"type":"change","instance":"r","from":null,"to":1'
	run_nodes 4s 8M 1G 8M
	assert_regex "$(reply 2000 .text)" '^out of memory: '
	assert_reply 3000 .type change_ok
}

@test "with flexible quorums, a stalled follower that only elections need blocks no delete" {
	NODE=paxos-node
	local quorums='--quorum1 3 --quorum2 2'
	begin 5000000
	fault 1500 crash n3
	put_value 9000 n1
	fault 10000 restart n3
	send 13000 n3 '"type":"status"'
	send 13002 n1 '"type":"delete","key":"large"'
	send 17000 n1 '"type":"write","key":"small","value":0'
	put_value 17001 n1
	run_nodes 18s "1G $quorums" "1G $quorums" "8M $quorums"
	assert_reply 13000 .memory_low true
	assert_reply 13002 .type delete_ok
	assert_reply 17000 .type write_ok
	assert_regex "$(reply 17001 .text)" '^out of memory'
}

@test "a stalled follower promptly fetches the state when the only other survivor cannot lead" {
	NODE=paxos-node
	script <<-'.'
		start --delay 1ms --seed 1 -n "n1=exec $NODE --data n1" -n "n3=exec $NODE --data n3 --memory 8M" \
			-n "n2=exec $NODE --data n2 --roles acceptor,learner --segment-size 64K"
		kv transfer n1 && printf '["large","%05000000d"]\n' 0 | kv --to n1 import >/dev/null
		sleep 2
		field n3 .memory_low
		kv net link '*>n3' loss=100% >/dev/null
		kv --to n1 delete large
		for i in {1..7}; do
			kv --to n1 put filler "$(printf x%030000d "$i")" && sleep 0.05 && kv --to n2 snapshot
		done
		kv net crash n1 && kv net heal
		kv --to n2 put a 1 && echo written
	.
	assert_output $'true\nwritten'
}

# put_values_under_ulimit BYTES MILLISECOND...: writes a value of that size to another key at each of these times.
put_values_under_ulimit() {
	[[ -z ${SAN:-} ]] || skip "the sanitizers do not run under a ulimit"
	begin "$1"
	for id in "${@:2}"; do
		put_value "$id" n1 "k$id"
	done
}

# assert_low_under_ulimit SECOND: n3 has a budget of 12 MiB, and is low on memory at that time.
assert_low_under_ulimit() {
	send "${1}000" n3 '"type":"status"'
	run_nodes $(($1 + 1))s 1G 1G 12M
	assert_reply "${1}000" .memory_low true
}

@test "a follower whose ulimit equals its budget stalls before values of medium size exhaust that limit" {
	put_values_under_ulimit 400000 {2000..3300..100}
	fault 4000 restart n3
	assert_low_under_ulimit 5
}

@test "a follower whose ulimit equals its budget stalls before small values exhaust that limit" {
	put_values_under_ulimit 30000 {2000..2299}
	assert_low_under_ulimit 3
}

@test "a small learner stalls at a value, and joins when the key is deleted" {
	begin 3000000
	put_value 2000 n1
	send 3000 n1 '"type":"join","node":"n4"'
	send 5000 n4 '"type":"status"'
	send 6000 n1 '"type":"delete","key":"large"'
	send 12000 n1 '"type":"join","node":"n4"'
	run_nodes 14s 1G 1G 1G '8M --join'
	assert_reply 5000 .memory_low true
	assert_reply 12000 .type join_ok
}

@test "a follower that restarts with a smaller budget does not apply the large entry in its log, and recovers" {
	begin 3000000
	put_value 2000 n1
	send 2500 n1 '"type":"write","key":"small","value":0'
	fault 3000 restart n3
	FIRST_RUN="mkdir $PWD/{id}.started 2>/dev/null && exec $NODE;" assert_stall_and_recovery
}
