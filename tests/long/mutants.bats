#!/usr/bin/env bats
# tests/node/mutants: the quick ones are found, and what is found is shrunk to what matters.
# `make mutants` plants and finds them all.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:long,slow
# inputs: all build

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	top=$(cd "$BATS_TEST_DIRNAME/../.." && pwd)
	cd "$top" || return
	export BUILD=${BUILD:-build}
}

@test "planted in Raft, Paxos and the machine, a bug is found and told with its seed; without it that seed passes" {
	for mutant in raft-vote-twice paxos-promise-ignored kv-cas-creates; do
		run tests/node/mutants/run -j 1 "$mutant"
		assert_success
		assert_line --regexp "^ok - $mutant: sim (raft|paxos), seed [0-9]+, [0-9.]+ s: .+"
		[[ $output =~ sim\ ([a-z]+),\ seed\ ([0-9]+) ]]
		run "$BUILD/tests/node/sim/sim" --protocol "${BASH_REMATCH[1]}" --seed "${BASH_REMATCH[2]}"
		assert_success
	done
}

@test "planted in the runtime, a bug is found by the campaign; one that takes a rare order of events, by a walk" {
	export ASAN_OPTIONS=verify_asan_link_order=0:detect_leaks=0     # nodes have libraries loaded before
	run tests/node/mutants/run -j 1 node-send-before-flush raft-lease-no-margin
	assert_success
	assert_line --regexp '^ok - node-send-before-flush: campaign raft-node, seed [0-9]+, [0-9.]+ s: trace: .+'
	assert_line --regexp '^ok - raft-lease-no-margin: walk raft, seed [0-9]+, [0-9.]+ s: a lease is over before the word that it rests on$'
}

@test "a reverted fix of the nodes is found by the conductor, and one of netfault by the search of commands" {
	run -0 tests/node/mutants/run node-transfer-to-nobody net-name-taken-from-open-connection
	assert_line --regexp '^ok - node-transfer-to-nobody: conductor, seed [0-9]+, [0-9.]+ s: .+'
	assert_line --regexp '^ok - net-name-taken-from-open-connection: commands, seed [0-9]+, [0-9.]+ s: .+'
}

@test "a failure is shrunk to a scenario that a person can read, which fails so again, and only with the bug" {
	tests/node/mutants/run -j 1 raft-read-deposed >found
	sim=$BUILD/mutants/raft-read-deposed/tests/node/sim/sim
	[[ $(cat found) =~ seed\ ([0-9]+),\ [0-9.]+\ s:\ (.*) ]]
	rm found
	seed=${BASH_REMATCH[1]} what=${BASH_REMATCH[2]%%$'\n'*}
	run --separate-stderr "$sim" --protocol raft --seed "$seed" --shrink 1000
	assert_failure 1
	printf '%s\n' "$output" >"$BATS_TEST_TMPDIR/plan"
	[ "$(grep -c '^[0-9]* ' "$BATS_TEST_TMPDIR/plan")" -le 20 ]
	run "$sim" "$BATS_TEST_TMPDIR/plan"
	assert_failure 1
	assert_output --partial "does not hold: $what"
	run "$BUILD/tests/node/sim/sim" "$BATS_TEST_TMPDIR/plan"
	assert_success
}
