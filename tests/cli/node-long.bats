#!/usr/bin/env bats
# Entries of many megabytes: they are on their way for long, and that costs no leader its place.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:quick,each-protocol

load node.bash

setup() {
	[ "$NODE" = raft-node ] || skip "for raft-node"
	node_setup
	three=(--nodes "n1,n2,n3" --volatile --seed 1)
}

teardown() {
	node_teardown
}

@test "who follows waits for the leader as long as a long line takes" {
	{
		greetings
		at 10 n2 '{"type":"append_entries","term":1,"leader_id":"n2","prev_log_index":0,"prev_log_term":0,"leader_commit":0}'
		at 20 n2 '{"type":"long_line","bytes":12000000}'
		at 1200 net '{"type":"tick"}'
		at 1230 net '{"type":"tick"}'
	} >input
	"$NODE" --lockstep --id n1 "${three[@]}" <input >said
	# The idle of the second last line, and nothing else before it since the leader spoke.
	run jq -r '.body | select(.type != "idle" and .type != "hello") | .type' said
	assert_output $'append_entries_ok\nrequest_vote\nrequest_vote'
	assert_equal "$(tail -n 4 said | jq -r .body.type | tr '\n' ' ')" "idle request_vote request_vote idle "
}

@test "who leads does not take followers for lost while an entry of megabytes is on its way" {
	local ms value
	value=$(head -c 5000000 /dev/zero | tr '\0' x)
	{
		greetings
		at 1000 net '{"type":"tick"}'
		at 1001 n2 '{"type":"request_vote_ok","term":1,"vote_granted":true,"pre_vote":true}'
		at 1002 n2 '{"type":"request_vote_ok","term":1,"vote_granted":true}'
		at 1003 n2 '{"type":"append_entries_ok","term":1,"success":true,"match_index":1}'
		at 1004 c1 "{\"type\":\"write\",\"key\":\"x\",\"value\":\"$value\"}"
		for ((ms = 1050; ms < 2000; ms += 50)); do
			at $ms net '{"type":"tick"}'
			at $ms c1 '{"type":"status","msg_id":'$ms'}'
		done
	} >input
	"$NODE" --lockstep --id n1 "${three[@]}" <input >said
	run jq -r 'select(.body.type == "status_ok") | "\(.body.in_reply_to) \(.body.role)"' said
	assert_line "1750 leader"
	assert_line "1900 follower"
}
