#!/usr/bin/env bats
# The version of a new cluster's store.  stored.bats and upgrade-stores.bats have the tests of older stores.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:quick,each-protocol
# inputs: $NODE netfault

# shellcheck disable=SC2154       # node.bash sets them
load node.bash
load timeline.bash

setup() {
	node_setup
}

teardown() {
	node_teardown
}

@test "a new cluster gets its first timer with a member down, after the other members have restarted" {
	timeline <<-'EOF'
		2000 n3 {"type":"status"} -> {"store_version":6,"timers":0}
		3000 net {"type":"crash","node":"n3"}
		4000 net {"type":"restart","node":"n1"}
		6000 net {"type":"restart","node":"n2"}
		8000 n1 {"type":"write","key":"a","value":1,"ttl":500} -> {"type":"write_ok"}
		8600 n2 {"type":"read","key":"a"} -> {"code":20}
	EOF
}

@test "a new cluster starts at version 6 within a second although a member stops before any leader knows its version" {
	printf '{"at":"20ms","type":"%s","node":"%s"}\n' crash n3 restart n1 restart n2 >plan
	timeline --plan plan <<-'EOF'
		1000 n1 {"type":"write","key":"a","value":1,"ttl":500} -> {"type":"write_ok"}
		1100 n2 {"type":"status"} -> {"store_version":6,"timers":1}
	EOF
}

@test "a client cannot send the entry that drops replies" {
	timeline <<-'EOF'
		2000 n1 {"type":"drop_replies","keep":0} -> {"code":10}
		2100 n2 {"type":"drop_replies","keep":0} -> {"code":10}
	EOF
}

@test "a node exits with advice when its leader sends the mark of a later release" {
	local mark='["version",200,4503599627370497,0]' message
	message='"type":"append_entries","term":1,"leader_id":"n2","prev_log_index":0,"prev_log_term":0,"leader_commit":0'
	message+=",\"entries\":[{\"term\":1,\"command\":$mark}]"
	[ "$NODE" = raft-node ] ||
		message="\"type\":\"chosen_values\",\"ballot\":[1,\"n2\"],\"from\":1,\"upto\":1,\"values\":[$mark]"
	run -3 "$NODE" --id n1 --join --data d --lockstep <<<"{\"src\":\"n2\",\"dest\":\"n1\",\"at\":1,\"body\":{$message}}"
	assert_output --regexp "node 'n1' supports versions of the store up to [0-9]+, but its cluster has version 200: upgrade this node"
}

@test "a joiner does not ask a client for its version" {
	play --join --volatile <<-'END'
		1 c1 {"type":"write","key":"a","value":1}
		> *
		2 c2 {"type":"status","msg_id":1}
		> *
	END
	assert_equal "$(jq -r 'select(.dest != "net").body.type' scene.out)" status_ok
}
