#!/usr/bin/env bats
# raft-node: a member whose directory is gone does not vote in what it may have voted in.  It says so, and is let in anew by a leader
# that the others can have; until then nothing that was acknowledged is lost.
# bats file_tags=tool:raft-node,tier:quick,each-protocol,sanitized-long
# inputs: $NODE faultline kv netfault

# shellcheck disable=SC2154     # what store.bash sets
NODE=${NODE:-raft-node}
load store.bash

setup() {
	[ "$NODE" = raft-node ] || skip "for raft-node"
	cd "$BATS_TEST_TMPDIR" || return
}

quick=(--election-timeout 150ms-300ms --request-timeout 1s)

# Dies and loses its directory.
wipe() {
	node_crash "$1"
	rm -rf "$cluster_dir/$1.raft"
}

forgot() {
	[[ $(node_log "$1") == *"'$1' has lost its directory or missed the cluster's first start: it does not vote until the other members re-admit it"* ]]
}

# Has it the numbers of the other two, or they its own?
all_have_met() {
	local name
	for name in n1 n2 n3; do
		[ "$(cat "$cluster_dir/$name.raft"/*.log | grep -o '{"met":"n."' | sort -u | wc -l)" = 2 ] || return
	done
}

@test "two of three begin, and the third joins them as if it had been there" {
	echo '{"at":"0s","type":"isolate","node":"n3"}' >plan
	start 3 "${quick[@]}" --start-with-majority -- --plan plan
	write n1 1
	assert_status n3 '.role == "learner"'
	net heal
	node_wait n3 '.role == "follower" or .role == "leader"'
	node_crash n1
	write n3 2
	assert_has n2 1 2
	run ! forgot n3
}

@test "what two have acknowledged is not forgotten by one of them with the third's help" {
	start 3 "${quick[@]}"
	write n1 0
	eventually all_have_met
	cluster_wait_leader n1 n2 n3
	was=$leader away=${followers[0]} lost=${followers[1]}
	net isolate "$away"
	write "$was" 1
	node_wait "$away" '.role != "leader"'
	node_crash "$was"
	wipe "$lost"
	net heal
	node_restart "$lost"
	eventually forgot "$lost" || fail "$(node_log "$lost")"
	# The one that knows nothing of it and the one that has forgotten are two of three, and decide nothing.
	for name in "$away" "$lost"; do
		ask "$name" '{"type":"write","key":"k1","value":-1}'
		assert_error 0 11
	done
	node_restart "$was"
	assert_has "$away" 1
	assert_has "$lost" 1
	node_wait "$lost" '.role != "learner" and (.voters | length) == 3'
	# It is a voter like any other, and knows it from its own directory.
	node_crash "$was"
	write "$lost" 2
	node_crash "$lost"
	node_restart "$lost"
	write "$lost" 3
	assert_has "$away" 1 2 3
}

@test "one after the other loses its directory, and nothing is lost" {
	start 3 "${quick[@]}"
	write n1 0
	eventually all_have_met
	for i in {1..4}; do
		write "n$((i % 3 + 1))" "$i"
		lost=n$(((i + 1) % 3 + 1))
		wipe $lost
		node_restart $lost
		node_wait $lost '.role != "learner" and .commit_index == .last_index and .commit_index > 0'
	done
	for name in n1 n2 n3; do assert_has $name {0..4}; done
}
