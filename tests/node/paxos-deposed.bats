#!/usr/bin/env bats
# paxos-node: a leave at a leader that does not know that it was deposed.  The peers are scripted.
# bats file_tags=tool:paxos-node,tier:quick,each-protocol
# inputs: $NODE

NODE=${NODE:-paxos-node}
load node.bash
load paxos.bash

setup() {
	paxos_setup
}

# deposed_leave FIELD LINE: n1 proposes the leave of n3, then learns from n2 that its slot has chosen such a leave.
deposed_leave() {
	local config='{"type":"config","voters":["n1","n2"],"learners":[],"version":1,"epoch":1}'

	sed 's/$/\n> */' >scene <<-.
		203 n2 {"type":"accepted","ballot":[1,"n1"],"chosen":0,"incarnation":2}
		210 c1 {"type":"leave","msg_id":1,"node":"n3"}
		220 n2 {"type":"accept","ballot":[2,"n2"],$1"slot":1,"upto":1,"incarnation":2,"values":[$config]}
		$2
		260 net {"type":"tick"}
	.
	with_nonce leader_scene <scene
	said=$(jq -r '.body | select(.type == "leave_ok" or .type == "forward") | .type' scene.out)
}

stored=$(sync_ok 221 n2 '"complete":true,"incarnation":2')

@test "leave: an equal entry of another leader may be older than the request, so that leader is asked" {
	deposed_leave "" "$stored"
	assert_equal "$said" forward
}

@test "leave: an entry that the successor found in the old ballot is confirmed" {
	deposed_leave '"in":[1,"n1"],' "$stored"
	assert_equal "$said" leave_ok
}

@test "leave: a deposed leader, too, waits until the remaining voters have stored the change" {
	deposed_leave '"in":[1,"n1"],' '221 net {"type":"tick"}'
	assert_equal "$said" ""
}

@test "leave: a request that waits for its confirmation does not run again after the node has joined again" {
	sed 's/$/\n> */' <<-'.' | leader_scene
		203 n2 {"type":"accepted","ballot":[1,"n1"],"chosen":0,"incarnation":2}
		210 c1 {"type":"leave","msg_id":1,"node":"n3"}
		211 n2 {"type":"accepted","ballot":[1,"n1"],"slot":1,"count":1,"incarnation":2}
		212 n2 {"type":"sync_ok","epoch":1,"after":"","complete":true,"incarnation":2,"registers":[]}
		213 n2 {"type":"accepted","ballot":[1,"n1"],"chosen":1,"epoch":1,"incarnation":2}
		220 c2 {"type":"join","msg_id":1,"node":"n3"}
		221 n3 {"type":"status_ok","in_reply_to":1,"understands":6,"ballot":null,"voters":[]}
		222 n2 {"type":"accepted","ballot":[1,"n1"],"slot":2,"count":1,"incarnation":2}
		260 net {"type":"tick"}
	.
	assert_regex "$(jq -r 'select(.dest == "c1").body | "\(.code) \(.text)"' scene.out)" '^0 .*reversed'
}
