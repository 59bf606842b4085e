#!/usr/bin/env bats
# A sample of tests/long/repair-trial, which damages every node of a cluster at random.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:rest,each-protocol
# inputs: $NODE netfault tests/long/repair-trial
# shellcheck disable=SC2154 # setup.bash sets top

load ../lib/setup

@test "clusters with random damage on every node keep every key, whether they run or are stopped" {
	run -0 "$top/tests/long/repair-trial" "${NODE:-raft-node}" 2 "$(scaled 2 1)"
	assert_line "  $(scaled 2 1) running: repaired without an election"
	assert_line --regexp '^  [12] stopped: returned by salvage$'
	assert_line '  0 served a wrong or missing key'
}
