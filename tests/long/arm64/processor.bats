#!/usr/bin/env bats
# simtime and the system registers and branch protection of arm64. This suite runs only in the guest.

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup_file() {
	cd "$BATS_FILE_TMPDIR" || return
	cc -o processor "$BATS_TEST_DIRNAME/processor.c"
}

@test "the counters, divided by their frequency, measure virtual time" {
	run -0 simtime -- ./processor sleep
	assert_output $'100\n100'
}

@test "the seed determines the processor's random numbers" {
	run -0 simtime --seed 1 -- ./processor random
	assert_output "$(simtime --seed 1 -- ./processor random)"
	refute_output "$(simtime --seed 2 -- ./processor random)"
}

@test "the clocks work if the vDSO has branch protection" {
	run -0 simtime --start 1800000000 -- ./processor protected
	assert_output '1800000000 1800000000'
}
