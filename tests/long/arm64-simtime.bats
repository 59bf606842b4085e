#!/usr/bin/env bats
# simtime's suites in an emulated arm64 machine. qemu-user cannot run them, because it lacks ptrace and seccomp.
# bats file_tags=tool:simtime,tool:netfault,tier:long,unsanitized,slow
# inputs: all

load arm64/setup

setup_file() {
	build_for_arm64 tests/fixtures/nodes/{echo,processes}
}

@test "processes, threads and the processor's registers work with pages of 4 KiB" {
	bats_in_guest 4k tests/long/arm64/processor.bats tests/simtime/simtime{,-mutex}.bats
}

@test "processes, threads and the processor's registers work with pages of 16 KiB" {
	bats_in_guest 16k tests/long/arm64/processor.bats tests/simtime/simtime{,-mutex}.bats
}

@test "files, pipes, refused calls, --until and --twice work with pages of 16 KiB" {
	bats_in_guest 16k tests/simtime/simtime-{files,pipes,refusals,stand,twice}.bats
}
