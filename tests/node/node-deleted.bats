#!/usr/bin/env bats
# A running node whose files are deleted or replaced.  In lockstep the test chooses the time that passes.
# bats file_tags=tool:paxos-node,tool:raft-node,tier:quick,each-protocol
# inputs: $NODE

# shellcheck disable=SC2154     # set by node.bash
load node.bash

setup() {
	node_setup
	now=0
	start_node "${alone[@]}" --lockstep --data d --segment-size 64K
	write_keys 3
	cp -a d older
	write_keys 8
}

teardown() {
	node_teardown
}

# send MS BODY: sends the request that many milliseconds later.  Fails if the node exits without a reply.
send() {
	now=$((now + $1)) msg_id=$((msg_id + 1))
	tell "$(at $now c1 "{\"msg_id\":$msg_id,${2#\{}")"
	hear_answer "$msg_id"
}

write_keys() {
	local i
	for ((i = 0; i < $1; i++)); do
		send 1000 "{\"type\":\"write\",\"key\":$msg_id,\"value\":\"$(printf '%08000d' 0)\"}"
		[[ $heard == *write_ok* ]]
	done
}

# assert_exits STATUS REGEX: a write one second later gets no reply, and the node exits with this message.
assert_exits() {
	if send 1000 '{"type":"write","key":"lost","value":1}'; then
		fail "the node replied: $heard"
	fi
	reap "$pid"
	assert_equal "$status" "$1"
	assert_regex "$(cat err)" "$NODE: $2; node 'n1' stops"
}

# After the command of the node's last message, the node must not start a new cluster.
assert_advice_founds_nothing() {
	eval "$(tail -n 1 err | cut -d '`' -f 2)"
	now=0
	start_node "${alone[@]}" --lockstep --data d
	send 1000 '{"type":"status"}'
	send 60000 '{"type":"status"}'
	assert_equal "$(jq -c '.body | [.role, .leader, .voters]' <<<"$heard")" '["learner",null,[]]'
}

has_repaired() {
	send 1000 '{"type":"status"}'
	jq -e '.body | .counters.repairs == 1 and .repairing == null' <<<"$heard" >/dev/null
}

# assert_repairs FILE KEYS: the node keeps serving, names the file and replaces it.  A restart finds these keys and one more.
assert_repairs() {
	write_keys 1
	eventually has_repaired
	assert_regex "$(cat err)" "is replacing a damaged segment of its log: '$1' was deleted or replaced while the node was running"
	end_node
	start_node "${alone[@]}" --data d --request-timeout 1m
	eventually status_is ".keys == $2 + 1"
}

newest_segment() {
	grep -l . d/*.log | tail -n 1
}

@test "a deleted directory stops the node" {
	rm -r d
	assert_exits 4 "cannot find 'd': No such file or directory"
	assert_advice_founds_nothing
}

@test "a directory that is replaced with a copy stops the node" {
	mv d moved
	cp -a moved d
	assert_exits 3 "'d' was deleted or replaced while the node was running"
	assert_advice_founds_nothing
}

@test "a deleted newest segment is repaired" {
	segment=$(newest_segment)
	rm "$segment"
	assert_repairs "$segment" 11
}

@test "a deleted old segment is repaired" {
	rm d/00000001.log
	assert_repairs d/00000001.log 11
}

@test "an old segment that is overwritten with an earlier copy is repaired" {
	send 1000 '{"type":"status"}'
	cp older/00000001.log d/
	assert_repairs d/00000001.log 11
}

@test "a newest segment that is overwritten in place is repaired, even if the node has written there since" {
	segment=$(newest_segment)
	cp "$segment" copy
	send 1000 '{"type":"write","key":"a","value":1}'
	cp copy "$segment"
	send 1 '{"type":"write","key":"b","value":1}'
	assert_repairs "$segment" 13
}

@test "an equal copy of a full segment, or a deleted manifest, does no harm" {
	cp d/00000001.log copy
	mv copy d/00000001.log
	rm d/manifest
	write_keys 2
}

@test "a deleted snapshot is written again from memory" {
	send 1 '{"type":"snapshot"}'
	rm d/*.snapshot
	write_keys 2
	end_node
	start_node "${alone[@]}" --data d --request-timeout 1m
	eventually status_is '.keys == 13'
}
