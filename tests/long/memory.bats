#!/usr/bin/env bats
# Full nodes under real memory limits: see memory-trial.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:long,each-protocol,unsanitized
# inputs: $NODE faultline-certs faultline-host kv netfault tests/long/memory-trial
# inputs: kv-redis tests/long/memory_crowd.py tests/long/memory_load.py tests/long/memory_requests.py

load ../lib/setup

trial() {
	run "$BATS_TEST_DIRNAME/memory-trial" "${NODE:-raft-node}" "$@"
	[ "$status" != 77 ] || skip "$output"
	assert_success
	assert_line --partial 'values of 8 MB'
}

@test "values of 1 KB fill half of a cgroup of 256 MiB, and no node is killed" {
	trial 256 50
}

@test "values of 1 KB fill half of a cgroup of 256 MiB that holds a whole host, and no node is killed" {
	HOSTS=1 trial 256 50
}

@test "values of 1 KB fill 44 % of a cgroup of 256 MiB that holds the manifest's host, and no node is killed" {
	HOSTS=manifest trial 256 44
}

@test "20 seeds of mixed load on full hosts kill no process" {
	for seed in {1..20}; do
		SEED=$seed run "$BATS_TEST_DIRNAME/memory-trial" "${NODE:-raft-node}" 256
		[ "$status" != 77 ] || skip "$output"
		assert_success
		grep -E '^(seed|peak)' <<<"$output" | sed 's/^/# /' >&3
	done
}

@test "9,000 clients that become active on a full host of 64 MiB and stop reading kill no process" {
	for bytes in 1000 10000 100000; do
		CROWD=$bytes run "$BATS_TEST_DIRNAME/memory-trial" "${NODE:-raft-node}" 64
		[ "$status" != 77 ] || skip "$output"
		assert_success
	done
}

@test "values of 1 KB fill 65 % of a cgroup of 2 GiB, and no node is killed" {
	trial 2048 65
}

@test "values of 1 KB fill half of a data limit of 256 MiB, and no allocation fails" {
	LIMIT='ulimit' trial 256 50
}
