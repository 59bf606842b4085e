#!/usr/bin/env bats
# paxos-node: what registers cost of the log.
# bats file_tags=tool:paxos-node,tier:quick,each-protocol,sanitized-long
# inputs: $NODE netfault simtime tests/fixtures/kill/fault.c

# shellcheck disable=SC2154     # set by node.bash
NODE=${NODE:-paxos-node}
load node.bash

setup() {
	[ "$NODE" = paxos-node ] || skip "for paxos-node"
	node_setup
}

teardown() {
	node_teardown
}

# proposals FROM VALUE...: a line a value, for the registers r1, r2 and on; at FROM and the milliseconds after it.
proposals() {
	local at=$1 number=0 value
	for value in "${@:2}"; do
		number=$((number + 1))
		at $((at + number)) c1 "{\"type\":\"propose\",\"msg_id\":$number,\"instance\":\"r$number\",\"value\":\"$value\"}"
	done
}

@test "registers as large as a segment do not keep the node writing them anew" {
	local value options=("${alone[@]}" --lockstep --seed 1 --segment-size 64K --data d --quiet)
	value=$(printf '%060000d' 0)
	proposals 1 a"$value" b"$value" c"$value" >in
	run -0 timeout 120 "$NODE" "${options[@]}" <in
	run -0 jq -r 'select(.dest == "c1").body | "\(.type) \(.value[0:2])"' <<<"$output"
	assert_output $'propose_ok a0\npropose_ok b0\npropose_ok c0'
	# Each is there as accepted and as chosen, and was written anew a few times at most.
	files=(d/*.log)
	[ "${#files[@]}" -lt 40 ] || fail "${#files[@]} segments"
	# None was dropped with an old segment.
	proposals 1 x y z >in
	run -0 timeout 120 "$NODE" "${options[@]}" <in
	run -0 jq -r 'select(.dest == "c1").body | "\(.type) \(.value[0:2])"' <<<"$output"
	assert_output $'propose_ok a0\npropose_ok b0\npropose_ok c0'
}

# writes FROM STEP LAST: a write of 10 kB at each of these milliseconds.
writes() {
	local ms value
	value=$(printf '%010000d' 0)
	for ms in $(seq "$@"); do
		at "$ms" c1 '{"type":"write","key":"k","value":"'"$value"'"}'
	done
}

@test "a register that is never written again does not keep old segments" {
	local options=("${alone[@]}" --lockstep --seed 1 --segment-size 64K --snapshot-every 10 --data d)
	{ proposals 1 kept && writes 10 1 110; } >in
	run -0 timeout 120 "$NODE" "${options[@]}" <in
	files=(d/*.log)
	[ "${#files[@]}" -lt 10 ] || fail "${#files[@]} segments"
	proposals 1 other >in
	run -0 timeout 120 "$NODE" "${options[@]}" <in
	assert_output --partial '"value":"kept"'
}

@test "old segments are deleted although a register record is waiting whenever a flush ends" {
	if sanitized; then skip "simtime cannot trace programs with sanitizers"; fi
	find_fault
	{
		writes 10000 2000 210000
		for ms in $(seq 10000 500 210000); do
			at "$ms" c1 '{"type":"change","instance":"r'"$((ms % 10000))"'"}'
		done
	} | sort -t : -k 4,4n >in
	run -0 timeout 120 netfault --virtual --seed 1 --until 210s -n 1 -- env FAULTLINE_FAULT=late:.log \
		"LD_PRELOAD=$fault" "$NODE" --segment-size 64K --snapshot-every 10 --heartbeat 1s --election-timeout 2s \
		--data d <in
	files=(d/*.log)
	[ "${#files[@]}" -lt 12 ] || fail "${#files[@]} segments"
}
