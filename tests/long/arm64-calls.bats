#!/usr/bin/env bats
# System calls in an emulated arm64 machine: simtime's emulation, and the seccomp filter of kv-redis --isolate.
# bats file_tags=tool:simtime,tool:kv-redis,tier:long,unsanitized,slow
# inputs: all

load arm64/setup

setup_file() {
	build_for_arm64
}

@test "system calls give the same results natively and under simtime" {
	bats_in_guest 16k --filter 'Linux|leak real time' tests/simtime/simtime-linux.bats
}

@test "an isolated kv-redis serves clients, reconnects, and is denied access to its host" {
	bats_in_guest 4k --filter 'an isolated kv-redis|isolated process|code inside kv-redis' tests/host/host-redis.bats
}
