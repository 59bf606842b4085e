#!/usr/bin/env bats
# tests/long/campaign-hosts: the three-host deployment passes with both protocols, and a wrong value fails.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:long,slow
# inputs: build/bin build/share tests/long/campaign-hosts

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
	assert_line --index 0 --regexp '^30 seeds, none fails'
}

@test "three hosts pass 100 seeds of stalls with each protocol" {
	for node in raft-node paxos-node; do
		run -0 --separate-stderr "$campaign" -c "$node" 100 --nemesis stall
		assert_line --index 0 --regexp '^100 seeds, none fails'
	done
}

@test "three hosts with paxos-node stay linearizable and recover under all faults" {
	run --separate-stderr "$campaign" -c paxos-node 30
	assert_success
	assert_line --index 0 --regexp '^30 seeds, none fails'
}

@test "three hosts with mutual TLS stay linearizable and recover under all faults, and each run repeats exactly" {
	run --separate-stderr "$campaign" -t 3 --twice
	assert_success
	assert_output --partial "3 seeds, none fails"
}

# shellcheck disable=SC2016 # the client's shell expands it
@test "a value that no checked client wrote fails the check" {
	run --separate-stderr "$campaign" 5 --jobs 1 --shrink 0s \
		--client 'c3=for n in $(seq 15); do kv -s tcp:n1:7000 -t 1s put 0 999999; sleep 1; done'
	assert_failure 1
	assert_line --regexp '^seed [0-9]+ fails: lincheck: '
}
