#!/usr/bin/env bats
# Replies across leader changes and retries.  The peers are scripted in Raft's messages; the code under test is the
# runtime that both protocols share.  In lockstep a forward's id is its time in microseconds plus 1.
# bats file_tags=tool:raft-node,tier:rest,each-protocol,sanitized-long
# inputs: $NODE

load node.bash

setup() {
	[ "$NODE" = raft-node ] || skip "for raft-node"
	node_setup
}

teardown() {
	node_teardown
}

# Plays stdin and accepts any output.
scene() {
	sed 's/$/\n> */' >scene
	play --nodes n1,n2,n3 --volatile --seed 1 <scene
}

# heartbeat MS LEADER TERM
heartbeat() {
	echo "$1 $2 {\"type\":\"append_entries\",\"term\":$3,\"leader_id\":\"$2\",\"prev_log_index\":0,\
\"prev_log_term\":0,\"leader_commit\":0}"
}

# elect MS TERM: n1 wins with the vote of n2.
elect() {
	echo "$1 net {\"type\":\"tick\"}"
	echo "$1 n2 {\"type\":\"request_vote_ok\",\"term\":$2,\"vote_granted\":true,\"pre_vote\":true}"
	echo "$1 n2 {\"type\":\"request_vote_ok\",\"term\":$2,\"vote_granted\":true}"
}

# ack MS TERM INDEX [FIELDS]: of n2.
ack() {
	echo "$1 n2 {\"type\":\"append_entries_ok\",\"term\":$2,\"success\":true,\"match_index\":$3${4:+,$4}}"
}

leading() {
	echo '0 net {"type":"tick"}'
	elect 1000 1
	ack 1001 1 1
}

# forward_ok MS NODE ID FIELDS
forward_ok() {
	echo "$1 $2 {\"type\":\"forward_ok\",\"answers\":[{\"id\":$3,$4}]}"
}

# The code or type of each reply to c1, before the input ended.
assert_replies() {
	assert_equal "$(jq -rs '.[:map(.body.type) | rindex("idle")] | map(select(.dest == "c1").body | .code // .type)
		| join(" ")' scene.out)" "$1"
}

@test "forward: the next leader's refusal of a resent request is indefinite, its result is not" {
	for pair in 10:0 11:0 12:0 14:0 13:13 22:22; do
		scene <<-END
			$(heartbeat 0 n2 1)
			10 c1 {"type":"cas","msg_id":1,"key":"x","from":1,"to":2,"session":"s","seq":1}
			$(heartbeat 20 n3 2)
			$(forward_ok 21 n3 20001 '"body":{"type":"error","code":'"${pair%:*}"',"text":"no"}')
		END
		assert_replies "${pair#*:}"
	done
}

@test "forward: the refusal of a first attempt stays definite" {
	scene <<-END
		$(heartbeat 0 n2 1)
		10 c1 {"type":"write","msg_id":1,"key":"x","value":1,"session":"s","seq":1}
		$(forward_ok 11 n2 10001 '"body":{"type":"error","code":11,"text":"no"}')
	END
	assert_replies 11
}

@test "forward: a join that a deposed leader began gets no definite error" {
	scene <<-END
		$(heartbeat 0 n2 1)
		10 c1 {"type":"join","msg_id":1,"node":"n4"}
		$(forward_ok 11 n2 10001 '"sent":true')
		$(heartbeat 30 n3 2)
		$(forward_ok 31 n3 30001 '"body":{"type":"error","code":11,"text":"no"}')
	END
	assert_replies 0
}

@test "forward: a transfer with a session is not sent to the next leader" {
	scene <<-END
		$(heartbeat 0 n2 1)
		10 c1 {"type":"transfer","msg_id":1,"session":"s","seq":1}
		$(heartbeat 20 n3 2)
	END
	assert_equal "$(jq -r 'select(.body.type == "forward").dest' scene.out)" n2
}

@test "forward: a transfer without a target that waited for a leader is sent without one" {
	scene <<-END
		10 c1 {"type":"transfer","msg_id":1}
		$(heartbeat 20 n2 1)
	END
	assert_equal "$(jq -c 'select(.body.type == "forward").body.requests[].body' scene.out)" '{"type":"transfer"}'
}

@test "read: the reply to an earlier read_index serves a read that was retried, but no later read" {
	scene <<-END
		$(heartbeat 0 n2 1)
		10 c1 {"type":"list","msg_id":1,"prefix":""}
		$(heartbeat 120 n2 1)
		121 c1 {"type":"list","msg_id":2,"prefix":""}
		$(forward_ok 122 n2 10001 '"body":{"type":"read_index_ok","index":1}')
	END
	assert_equal "$(grep -c '"read_index"' scene.out)" 3
	assert_replies list_ok
}

@test "read: the index in the reply to a write confirms no read" {
	scene <<-END
		$(heartbeat 0 n2 1)
		10 c1 {"type":"list","msg_id":1,"prefix":""}
		11 c1 {"type":"txn","msg_id":2,"txn":[["w","x",1]]}
		$(forward_ok 12 n2 11001 '"body":{"type":"txn_ok","index":1}')
	END
	assert_replies txn_ok
}

@test "read: a leader that holds a write back holds the later reads of that client, and no others" {
	{
		leading
		echo '1010 c1 {"type":"write","msg_id":1,"key":"x","value":1,"needs":[]}'
		echo '1011 c1 {"type":"read","msg_id":2,"key":"x"}'
		echo '1011 c2 {"type":"read","msg_id":2,"key":"x"}'
		ack 1012 1 1 '"round":1'
	} >asked
	scene <asked
	assert_replies ""
	assert_equal "$(jq 'select(.dest == "c2").body.code' scene.out)" 20
	echo '1013 n2 {"type":"status_ok","in_reply_to":1,"understands":6}' >>asked
	scene <asked
	id=\"cluster_id\":$(jq -s 'map(.body.entries[]?.command | arrays[2])[0]' scene.out)
	scene <<-END
		$(cat asked)
		$(ack 1014 1 2)
		1015 net {"type":"tick"}
		$(ack 1016 1 3 "\"round\":2,$id")
	END
	assert_replies "write_ok read_ok"
}

@test "admin: a change that is already made is confirmed by a majority before the reply" {
	for request in '"leave","node":"n9"' '"join","node":"n3"' '"transfer","to":"n1"'; do
		{ leading && echo "1010 c1 {\"msg_id\":1,\"type\":$request}"; } >asked
		scene <asked
		assert_replies ""
		scene < <(cat asked && ack 1011 1 1 '"round":1')
		assert_replies "$(cut -d '"' -f 2 <<<"$request")_ok"
	done
}

@test "admin: a transfer whose target deposes this node unseen is confirmed by a read, and not run again" {
	{
		leading
		echo '1010 c1 {"type":"transfer","msg_id":1,"to":"n2"}'
		heartbeat 1020 n2 3
	} >asked
	confirmed='"body":{"type":"read_index_ok","index":1}'
	scene < <(cat asked && echo '1021 net {"type":"tick"}' && forward_ok 1022 n2 1020001 "$confirmed")
	assert_replies transfer_ok
	assert_equal "$(jq -r 'select(.body.type == "forward").body.requests[].body.type' scene.out)" read_index
	scene < <(cat asked && heartbeat 1200 n3 4 && forward_ok 1201 n3 1200001 "$confirmed")
	assert_replies 0
}

# deposed_leave FIELDS: n2 takes over from n1, which has appended the leave of n3 at index 2, and commits that index.
deposed_leave() {
	scene <<-END
		$(leading)
		1010 c1 {"type":"leave","msg_id":1,"node":"n3"}
		1020 n2 {"type":"append_entries","term":2,"leader_id":"n2","leader_commit":2,"prev_log_term":1,$1}
	END
	forwards=$(jq -r 'select(.body.type == "forward") | .dest + " " + .body.requests[0].body.type' scene.out)
}

@test "admin: a leave that the next leader commits is confirmed, and not sent again" {
	deposed_leave '"prev_log_index":2'
	assert_replies leave_ok
	assert_equal "$forwards" ""
}

@test "admin: a leave whose entry was replaced goes to the next leader, whatever an old configuration says" {
	config='{"type":"config","voters":["n1","n2"],"learners":[]}'
	deposed_leave '"prev_log_index":1,"entries":[{"term":2,"command":'"$config"'}]'
	assert_replies ""
	assert_equal "$forwards" "n2 leave"
}

@test "request: a write is answered after the log was truncated twice" {
	append() {
		echo "$1 n2 {\"type\":\"append_entries\",\"term\":$2,\"leader_id\":\"n2\",\"prev_log_index\":$3,\
\"prev_log_term\":1,\"entries\":[{\"term\":$2,\"command\":{\"type\":\"noop\"}}],\"leader_commit\":1}"
	}
	scene <<-END
		$(leading)
		$(for i in 2 3 4 5 6; do echo "1010 c2 {\"type\":\"delete\",\"msg_id\":$i,\"key\":1}"; done)
		$(append 1020 2 5)
		$(append 1030 3 1)
		$(elect 1500 4)
		1501 c1 {"type":"write","msg_id":1,"key":"y","value":1}
		$(ack 1502 4 4)
	END
	assert_replies write_ok
}

@test "election: peers that are flushing their votes postpone the next election, and only while they report that" {
	scene <<-END
		$(heartbeat 0 n2 1)
		$(for at in $(seq 100 100 1000); do printf '%s {"type":"flushing"}\n' "$at n2" "$at n3"; done)
	END
	run -1 grep request_vote scene.out
	assert [ "$(jq -s 'last.body.wake' scene.out)" -le 1300000000 ]
}

@test "forward: a repeated line does not run again after its sender has restarted 200 times" {
	forward() {
		echo "1010 n2 {\"type\":\"forward\",\"epoch\":1,\"process\":$1,\"requests\":[{\"id\":$1,\
\"body\":{\"type\":\"delete\",\"key\":\"x\"}}]}"
	}
	scene < <(leading && for i in {1..200} 1; do forward "$i"; done && echo '1011 c1 {"type":"status","msg_id":1}')
	assert_equal "$(jq 'select(.dest == "c1").body.last_index' scene.out)" 201
}
