#!/usr/bin/env bats
# The search with the real kv as the client (tests/node/search/commands): its stored cases, a few seeds, and its failure path.
# bats file_tags=tool:kv,tool:raft-node,tool:paxos-node,tier:rest,unsanitized
# inputs: hashring netfault simtime build/search/bin tests/node/search/commands*

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	[ -z "${SAN:-}" ] || skip "simtime cannot trace programs with sanitizers"
	BUILD=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}/.." && pwd)
	export BUILD
	commands=$BATS_TEST_DIRNAME/search/commands
	cd "$BATS_TEST_TMPDIR" || return
}

@test "commands: the stored cases pass" {
	run -0 "$commands" "$commands"_cases/*.plan
}

@test "commands: the first seeds pass" {
	run -0 "$commands" --seeds 1-2 --into .
	assert_output 'commands: 2 seeds, 0 failed'
}

@test "commands: a kv that adds twice is found, and the shrunk plan reproduces the failure" {
	mkdir bin
	ln -s "$BUILD"/search/bin/{raft,paxos}-node bin
	printf '#!/bin/sh\n"%s" "$@" && exec "%s" "$@"\n' "$BUILD"/search/bin/kv{,} >bin/kv
	chmod +x bin/kv
	run -1 "$commands" --bin bin --seeds 39 --only add --into .
	assert_line --index 0 'seed 39: an add happens twice'
	assert_equal "$(grep -c '"do"' commands-39.plan)" 1
	run -1 "$commands" --bin bin commands-39.plan
	assert_line --index 0 'commands-39.plan: an add happens twice'
}
