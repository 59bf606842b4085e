#!/usr/bin/env bats
# Large values and catch-up on slow and distant links, in virtual time.  tests/bench/links measures the same at full size.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:rest,each-protocol,sanitized-long
# inputs: $NODE netfault
# shellcheck disable=SC2034 # links.bash reads node_options

load links.bash

# plan FAULT...
plan() {
	printf '%s\n' "$@" >faults
}

@test "writes that occupy the link for several election timeouts cause no election" {
	{
		writes 5000 3000 2 n1 200000
		writes 11000 3000 2 n2 200000
	} | simulate 17000 --rate 2mbit,0 --delay 5ms
	assert_all_writes_succeed
	assert_no_election n1 n2 n3
}

@test "a write succeeds although it takes longer than --request-timeout, and reads overtake it" {
	node_options=(--request-timeout 1s)
	{
		writes 5000 0 1 n2 600000
		request 6000 n2 '"type":"read","key":0'
	} | simulate 12000 --rate 2mbit,0 --delay 40ms
	assert_all_writes_succeed
	assert_no_election n1 n2 n3
}

@test "reads succeed within half a second while a large write is in flight" {
	{
		writes 4500 0 1 n1 10
		writes 5000 0 1 n1 800000
		request 6000 n1 '"type":"read","key":4500'
		request 6000 n2 '"type":"read","key":4500'
	} | simulate 6500 --rate 2mbit,0 --delay 40ms
	assert_equal "$(grep -c '"read_ok"' replies)" 2
}

@test "a new leader is elected although only one survivor has a large value" {
	# n1 crashes at about the time when n2 has received the value.  In one of the runs, the value is not yet committed.
	for crash in 6250 6320 6390 6460; do
		plan '{"at":"4.9s","type":"link","link":"n1>n3","loss":"100%"}' '{"at":"'$crash'ms","type":"crash","node":"n1"}'
		{
			request 5000 n1 "\"type\":\"write\",\"key\":0,\"value\":\"$(printf %0300000d 0)\""
			writes 12000 500 2 n3 10
		} | simulate 14000 --plan faults --rate 2mbit,0 --delay 40ms
		assert_all_writes_succeed
		assert_received_below 900000 n3
	done
}

@test "a follower catches up from the log under load, and can then replace the other follower" {
	# The writes take 40 % of the bandwidth, so n3 needs about 4 s to catch up.
	plan '{"at":"5s","type":"crash","node":"n3","for":"6s"}' '{"at":"18s","type":"crash","node":"n2"}'
	writes 5000 200 75 n1 20000 | simulate 21000 --plan faults --rate 2mbit,0 --delay 5ms
	assert_all_writes_succeed
	assert_no_election n1
	assert_equal "$(last_status n3 .keys)" 75
	assert_received_below $((75 * 20000 * 13 / 10)) n3
}

@test "a follower receives a snapshot and the log after it once, at the speed of a distant link" {
	node_options=(--election-timeout 1s-2s)
	plan '{"at":"5s","type":"crash","node":"n3","for":"10s"}'
	{
		writes 5000 200 40 n1 100000
		for at in 9100 14000; do
			request $at n1 '"type":"snapshot"'
			request $at n2 '"type":"snapshot"'
		done
	} | simulate 21000 --plan faults --rate 10mbit,0 --delay 100ms
	assert_no_election n1 n2
	assert_equal "$(last_status n3 .counters.snapshots_installed) $(last_status n3 .keys)" '1 40'
	assert_received_below $((40 * 100000 * 13 / 10)) n3
}

@test "large values arrive intact although lines are lost, duplicated and reordered" {
	node_options=(--election-timeout 1s-2s)
	{
		writes 5000 4000 2 n1 300000
		writes 7000 4000 2 n2 300000
		read_back 20000 n3
	} | simulate 20000 --rate 10mbit,0 --delay uniform:10ms,40ms --loss 5% --duplicate 5%
	assert_all_writes_succeed
	assert_no_election n1 n2 n3
	assert_values_intact
	assert_received_below $((4 * 300000 * 2)) n3
}

@test "values that are larger than the link's queue cause no election" {
	{
		writes 5000 0 1 n1 1000000
		writes 8000 0 1 n2 1000000
		read_back 13000 n3
	} | simulate 13000 --rate 10mbit --delay 40ms
	assert_all_writes_succeed
	assert_no_election n1 n2 n3
	assert_values_intact
}

@test "a write completes without an election when the bandwidth drops to a fifth during it" {
	plan '{"at":"6.3s","type":"link","link":"n*<>n*","rate":"2mbit,0"}'
	writes 5000 1000 2 n1 800000 | simulate 12000 --plan faults --rate 10mbit,0 --delay 5ms
	assert_all_writes_succeed
	assert_no_election n1 n2 n3
	assert_received_below $((2 * 800000 * 13 / 10)) n3
}

@test "small values travel as whole lines, and only large ones in fragments" {
	{
		writes 5000 20 50 n1 64
		writes 5010 20 50 n2 1000
	} | simulate 7000 --rate 2mbit,0 --delay 40ms --trace "$PWD/trace"
	assert_all_writes_succeed
	refute grep -q '"type":"fragment' trace
	writes 5000 0 1 n1 100000 | simulate 7000 --rate 2mbit,0 --delay 40ms --trace "$PWD/trace"
	assert grep -q '"type":"fragment"' trace
}
