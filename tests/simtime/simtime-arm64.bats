#!/usr/bin/env bats
# simtime compiles for the other architecture that it supports.
# bats file_tags=tool:simtime,tier:peers
# inputs: cmd/simtime.c lib/base lib/core lib/format lib/simtime

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

@test "all of it compiles for arm64 without a warning" {
	cd "$BATS_TEST_DIRNAME/../.."
	for source in cmd/simtime.c lib/simtime/*.c lib/simtime/*/*.c lib/format/unsynced/*.c; do
		run -0 clang --target=aarch64-linux-gnu -isystem /usr/aarch64-linux-gnu/include -c -o /dev/null -std=c11 -D_GNU_SOURCE -I. \
			-DFAULTLINE_VERSION='"0"' -Wall -Wextra -Wshadow -Wmissing-prototypes -Werror "$source"
		assert_output ''
	done
}
