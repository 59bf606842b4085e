#!/usr/bin/env bats
# Disks that are slow or hung, mostly in real time: in lockstep a flush takes none.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:rest,each-protocol,sanitized-long
# inputs: $NODE kv netfault tests/fixtures/kill/fault.c

# shellcheck disable=SC2154     # set by node.bash
load node.bash

setup() {
	node_setup
	find_fault
	export FAULTLINE_SERVER=unix:net
	preload=(env "ASAN_OPTIONS=${ASAN_OPTIONS:+$ASAN_OPTIONS:}verify_asan_link_order=0" "LD_PRELOAD=$fault")
}

teardown() {
	rm -f hung-*
	[ -z "${network:-}" ] || { kill "$network" && wait "$network"; } || true
	node_teardown
}

# cluster PLAN [OPTION...]: three nodes with that plan of tests/fixtures/kill/fault.c.
cluster() {
	netfault -n 3 --listen unix:net -- "${preload[@]}" "FAULTLINE_FAULT=$1" "$NODE" --data '{id}' "${@:2}" \
		2>err </dev/null 3>&- &
	network=$!
}

# start_one OPTION...: one node, whose disk hangs while the file hung-n1 exists.
start_one() {
	printf '#!/bin/sh\nexec %s FAULTLINE_FAULT=hang:hung-n1 %s "$@"\n' "${preload[*]}" "$NODE" >wrapped
	chmod +x wrapped
	NODE=./wrapped start_node --id n1 --data d "$@"
	eventually status_is '.role'
}

# tell_padded BYTES LINE: sends the line with that many zeros in place of PAD. bash is slow with strings of megabytes.
tell_padded() {
	printf '%s' "${2%PAD*}"
	head -c "$1" /dev/zero | tr '\0' 0
	printf '%s\n' "${2#*PAD}"
} >&7

@test "a leader is elected and commits when every flush takes a second" {
	cluster late:.log
	kv -t "${patience}s" put x 1
}

@test "a leader whose disk hangs transfers leadership" {
	cluster 'hang:hung-{id}' --election-timeout 1s-1200ms
	kv -t "${patience}s" wait leader
	kv -t "${patience}s" transfer n1
	touch hung-n1
	kv -t "${patience}s" put x 1
	follows() { kv --to n1 status | jq -e '.leader == "n2" or .leader == "n3"'; }
	eventually follows
	kv -t "${patience}s" --to n1 put x 2
}

@test "a leader whose disk hangs stops appending, and continues with the disk" {
	start_one --nodes n1 --request-timeout 1m
	ask '{"type":"write","key":"x","value":0}'
	touch hung-n1
	for i in {101..150}; do
		tell_padded 1000000 "$(at 0 c1 '{"type":"write","msg_id":'"$i"',"key":"x","value":"PAD"}')"
	done
	status_is '.last_index < 45 and .waiting == 50'
	rm hung-n1
	hear_answer 150
	assert_regex "$heard" write_ok
}

@test "a follower whose disk hangs stops accepting entries" {
	[ "$NODE" = raft-node ] || skip "the leader is scripted in Raft's messages"
	start_one --join
	touch hung-n1
	entry="{\"term\":1,\"command\":{\"type\":\"write\",\"key\":\"x\",\"value\":\"PAD\"}}"
	for i in {0..24}; do
		tell_padded 4000000 "{\"src\":\"n2\",\"dest\":\"n1\",\"body\":{\"type\":\"append_entries\",\"term\":1,\
\"leader_id\":\"n2\",\"prev_log_index\":$i,\"prev_log_term\":$((i > 0)),\"leader_commit\":0,\"entries\":[$entry]}}"
	done
	status_is '.last_index > 10 and .last_index < 20'
}

@test "a joiner whose acknowledgements always lag becomes a voter while writes continue" {
	# The delayed link stands in for a slow disk: each round of replication outlasts the election timeout.
	{
		at 1000 c1 '{"type":"transfer","msg_id":1,"to":"n1"}'
		for ms in $(seq 2000 40 8000); do
			at "$ms" c1 '{"type":"write","key":"x","value":1}'
			((ms != 3000)) || at "$ms" c1 '{"type":"join","msg_id":2,"node":"n4"}'
		done
	} >in
	run -0 timeout 120 netfault --lockstep --scratch --seed 1 --until 8s --link 'n4>n1:delay=400ms' \
		-n 3 -n "n4=$NODE --join" --members n1,n2,n3 -- "$NODE" <in
	assert_output --partial join_ok
}
