#!/usr/bin/env bats
# One node against a scripted peer that sends fragments: how it joins and acknowledges them, and what it refuses.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:rest,each-protocol,sanitized-long
# inputs: $NODE

load node.bash

setup() {
	node_setup
}

teardown() {
	node_teardown
}

# node: runs n1 of three on the lines of stdin. Its output goes to `said`, and its log to `log`.
node() {
	"$NODE" --lockstep --id n1 --nodes n1,n2,n3 --volatile --seed 1 >said 2>log
}

# fragment MS SEQ OFFSET BYTES DATA [SENDER]
fragment() {
	at "$1" "${6:-n2}" "{\"type\":\"fragment\",\"stream\":9,\"seq\":$2,\"lane\":0,\"offset\":$3,\"bytes\":$4,\"data\":\"$5\",\"leads\":true}"
}

# sent TYPE FILTER: applies the jq filter to the body of each line of that type.
sent() {
	jq -c --arg type "$1" ".body | select(.type == \$type) | $2" said
}

# A write without a msg_id, in the encoding of fragments. A cluster of one applies it.
write_line="{'src':'n2','dest':'n1','body':{'type':'write','key':'k','value':'a\`'b\\\"c\\\\'}}"

@test "a node replies to the query whether it understands fragments" {
	at 1 n2 '{"type":"status","msg_id":2,"fragments":true}' | node
	assert_equal "$(sent status_ok .)" '{"type":"status_ok","fragments":true,"in_reply_to":2}'
}

@test "fragments that arrive reordered and repeated are acknowledged, and form one message" {
	local bytes=$((${#write_line} - 2))
	{
		at 1 net '{"type":"tick"}'
		fragment 500 2 40 "$bytes" "${write_line:40}"
		fragment 501 0 0 "$bytes" "${write_line:0:20}"
		fragment 502 0 0 "$bytes" "${write_line:0:20}"
		fragment 503 1 20 "$bytes" "${write_line:20:20}"
		fragment 504 2 40 "$bytes" "${write_line:40}"
		at 505 c1 '{"type":"read","msg_id":1,"key":"k"}'
	} | "$NODE" --lockstep --id n1 --nodes n1 --volatile --seed 1 >said
	assert_equal "$(sent fragment_ok '[.next, .ranges]' | tr -d '\n')" '[0,[2,2]][1,[2,2]][1,[2,2]][3,null][3,null]'
	assert_equal "$(sent read_ok .value)" "\"a\\\"b'c\`\""
}

@test "a follower starts no election while its leader's fragments arrive" {
	local heartbeat='{"type":"append_entries","term":1,"leader_id":"n2","prev_log_index":0,"prev_log_term":0,"leader_commit":0}'
	[ "$NODE" = raft-node ] || heartbeat='{"type":"chosen","ballot":[1,"n2"],"upto":0}'
	for sender in n2 n3; do
		{
			greetings
			at 10 n2 "$heartbeat"
			for seq in $(seq 0 19); do
				fragment $((100 + 100 * seq)) "$seq" "$seq" 1000 x "$sender"
			done
			at 2010 c1 '{"type":"status","msg_id":1}'
		} | node
		sent status_ok .leader >>leaders
	done
	assert_equal "$(tr '\n' ' ' <leaders)" '"n2" null '
}

# leader_after MS LANE LEADS: n2 leads, and then sends only fragments with that field `leads`.  Prints n1's leader at that time.
leader_after() {
	local heartbeat='{"type":"append_entries","term":1,"leader_id":"n2","prev_log_index":0,"prev_log_term":0,"leader_commit":0}' seq
	[ "$NODE" = raft-node ] || heartbeat='{"type":"chosen","ballot":[1,"n2"],"upto":0}'
	{
		greetings
		at 5010 n2 "$heartbeat"
		for ((seq = 0; 100 * (seq + 1) < $1; seq++)); do
			fragment $((5100 + 100 * seq)) "$seq" "$seq" 1000 x | sed "s/\"lane\":0/\"lane\":$2/; s/true/$3/"
		done
		at $((5000 + $1)) c1 '{"type":"status","msg_id":1}'
	} | node
	sent status_ok .leader
}

@test "a fragment of any lane delays an election only if its sender still leads" {
	for lane in 0 1 2 3; do
		assert_equal "$(leader_after 3000 $lane true)" '"n2"'
		assert_equal "$(leader_after 400 $lane false)" null
	done
}

@test "malformed fragments are logged with their line and their fault" {
	local forged="{'src':'n3','dest':'n1','body':{'type':'tick'}}"
	{
		at 1 n2 '{"type":"fragment","seq":0}'
		at 2 n2 '{"type":"fragment","stream":9,"seq":0,"lane":4,"offset":0,"bytes":5,"data":"x"}'
		fragment 3 0 4 5 xx
		at 4 n2 '{"type":"fragment_ok","stream":9,"receiver":1,"next":0,"ranges":[1]}'
		fragment 5 0 0 3 abc
		fragment 6 1 0 "${#forged}" "$forged"
		fragment 7 2 0 99000000 x
		at 8 n2 '{"type":"versions","understands":6,"versions":[]}'
		at 9 c1 '{"type":"status","msg_id":1}'
	} | node
	run grep '<stdin>' log
	assert_line --index 0 --partial "<stdin>:1:1: a fragment needs the integers 'stream'"
	assert_line --index 1 --partial "<stdin>:2:1: a fragment's 'data' must be a string, with the integers 'lane', below 4"
	assert_line --index 2 --partial "<stdin>:3:1: the fragment ends after the 'bytes' of its message"
	assert_line --index 3 --partial "<stdin>:4:1: 'ranges' must be an array with an even number of integers"
	assert_line --index 4 --regexp "<stdin>:5:1: .*: 'abc'"
	assert_line --index 5 --partial "<stdin>:6:1: fragments may carry only a message from their sender"
	assert_line --index 6 --regexp "<stdin>:7:[0-9]*: the line is longer than"
	assert_equal "$(sent status_ok '.counters | [.bad_lines, .errors]')" '[7,0]'
}

@test "partial messages of many peers stay within 128 MiB, and expire" {
	{
		for peer in $(seq 20); do
			fragment "$peer" 0 0 12000000 x "p$peer"
		done
		at 21 c1 '{"type":"status","msg_id":1}'
		at 30000 net '{"type":"tick"}'
		fragment 30001 0 0 12000000 x late
		at 30002 c1 '{"type":"status","msg_id":2}'
	} | node
	assert_equal "$(sent status_ok .counters.dropped_lines | tr '\n' ' ')" '9 9 '
}
