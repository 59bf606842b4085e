#!/usr/bin/env bats
# kv's admin commands find the current members, whichever node replies first, and wait for a restarted node's log.
# bats file_tags=tool:kv,tool:raft-node,tool:paxos-node,tier:rest,each-protocol,unsanitized,second-long
# inputs: raft-node paxos-node netfault kv simtime tests/fixtures/kill/fault.c
# shellcheck disable=SC2154 # find_fault sets fault

load node.bash
load start.bash

setup() {
	node_setup
}

# finds_members 'NODE...' MEMBERS: each command has the same result on each connection, which netfault gives to the nodes in turn.
finds_members() {
	NODES=$1 script <<-'.'
		start_named "$NODES"
		sleep 3
		each() { for _ in $NODES; do "$@" 2>&1 || echo "$*: $?"; done | sort -u; }
		names() { kv status >status && jq -rs 'map(.id) | join(",")' status; }
		verdict() { kv health --json | jq -c '[.healthy, .down]'; }
		checked() { kv scrub >scrub && cut -d : -f 1 scrub | paste -s -d ,; }
		each kv wait caught-up
		each kv wait leader
		each names
		each checked
		each verdict
	.
	assert_output "$2"$'\n'"$2"$'\n[true,[]]'
}

# add_joiner NAME: creates the directory of a node that waits to join.
add_joiner() {
	"$NODE" --id "$1" --join --data "$1" </dev/null
}

@test "kv ignores a removed node that still runs" {
	script <<-'.'
		start -n 4 --members n1,n2,n3 -- $NODE --data {id}
		kv join n4 && kv leave n3 && kv put a b
	.
	finds_members 'n1 n2 n3 n4' n1,n2,n4
}

# bats test_tags=long
@test "kv ignores a removed node that lists only nodes that have left" {
	script <<-'.'
		start -n 6 --members n1,n2 -- $NODE --data {id}
		kv join n3 && kv wait caught-up && sleep 1 && kv net crash n3
		for id in n4 n5 n6; do kv join $id; done
		for id in n3 n1 n2; do kv leave $id; done
		sleep 1
	.
	finds_members 'n3 n4 n5 n6' n4,n5,n6
}

# bats test_tags=long
@test "kv ignores nodes that have not joined yet" {
	script <<<'seed 3'
	add_joiner n4
	add_joiner n5
	finds_members 'n1 n2 n3 n4 n5' n1,n2,n3
}

@test "kv finds a sole member beside a node that has not joined yet" {
	# The directory of a joiner accepts any list of nodes, so n2 becomes the sole member.
	script <<-'.'
		start -n 2 --members n1 -- $NODE --data {id}
		kv join n2 && kv leave n1
	.
	add_joiner n3
	finds_members 'n2 n3' n2
}

@test "kv ignores a removed node and a joiner at a hub" {
	script <<-'.'
		start
		for id in n1 n2 n3; do hub_node "--id $id --nodes n1,n2,n3"; done
		hub_node '--id n4 --join'
		kv wait caught-up && kv leave n3 && sleep 3 && kv put a b
		for _ in 1 2 3 4; do kv wait caught-up && kv status | jq -rs 'map(.id) | join(",")'; done | uniq -c
	.
	assert_output --regexp '^ *4 n1,n2$'
}

@test "wait leader finds the leader of a --machine cluster beside a node that has not joined yet" {
	script <<-'.'
		start -n 3 -- $NODE --data {id} --machine cat
		kv wait leader
		stop
		start -n n4="$NODE --data n4 --join --machine cat" -n 3 -- $NODE --data {id} --machine cat
		for _ in 1 2 3 4; do kv wait leader; done
	.
	assert_output ''
}

# bats test_tags=long
@test "wait caught-up skips a removed node among its addresses, and explains a wait for that node" {
	script <<-'.'
		start -n n3="$NODE --data n3" --peer n1=unix:others --peer n2=unix:others
		netfault --listen unix:others --peer n3=unix:net -n 2 -- $NODE --data {id} 2>>log &
		kv -s unix:others leave n3 && sleep 3 && kv -s unix:others put a b
		kv -s unix:net,unix:others wait caught-up && kv wait caught-up && echo done
		kv status | jq -rs 'map(.id) | join(",")'
		kv -t 3s wait caught-up n3
	.
	assert_line --index 0 'done'
	assert_line --index 1 n1,n2,n3
	assert_line --index 2 --partial "'n3' is not a member of the cluster"
}

# restarts_slowly COUNT: each flush of the log takes a second, so the new leader cannot commit its log immediately.
restarts_slowly() {
	find_fault
	COUNT=$1 FAULT=$fault script <<-'.'
		start -n "$COUNT" -- $NODE --data {id}
		seq 5000 | sed 's/.*/["k&",&]/' | kv import >/dev/null
		last=$(kv status | jq -s 'map(.commit_index) | max')
		kv net crash "$(seq -s , -f n%g "$COUNT")"
		stop
		start -n "$COUNT" -- env ASAN_OPTIONS="$ASAN_OPTIONS:verify_asan_link_order=0" LD_PRELOAD="$FAULT" \
			FAULTLINE_FAULT=late:.log $NODE --data {id}
		kv -t 60s wait caught-up && kv status | jq -s --argjson last "$last" 'all(.last_applied >= $last)'
	.
	assert_output true
}

@test "wait caught-up waits until a restarted single node has replayed its log" {
	restarts_slowly 1
}

@test "wait caught-up waits until a restarted cluster has committed its log" {
	restarts_slowly 3
}
