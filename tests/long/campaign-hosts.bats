#!/usr/bin/env bats
# tests/long/campaign-hosts: the three-host deployment passes with both protocols, and a node without a disk fails.

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	campaign=$BATS_TEST_DIRNAME/campaign-hosts
	cd "$BATS_TEST_TMPDIR" || return
}

@test "three hosts with raft-node stay linearizable and recover under all faults" {
	run --separate-stderr "$campaign" 30
	assert_success
	assert_output "30 seeds, none fails"
}

@test "three hosts with paxos-node stay linearizable and recover under all faults" {
	run --separate-stderr "$campaign" -c paxos-node 30
	assert_success
	assert_output "30 seeds, none fails"
}

@test "hosts that keep their data only in memory fail the check" {
	run --separate-stderr "$campaign" -c 'raft-node --volatile' 30 --shrink 0s
	assert_failure 1
	assert_line --regexp '^seed [0-9]+ fails: lincheck: '
}
