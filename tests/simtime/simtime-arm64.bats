#!/usr/bin/env bats
# simtime compiles for the other architecture that it supports.
# bats file_tags=tool:simtime,tier:peers
# inputs: cmd/simtime lib/base lib/core lib/format

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	cd "$BATS_TEST_DIRNAME/../.." || return
	sources=(cmd/simtime/*.c cmd/simtime/*/*.c lib/format/unsynced/*.c)
}

# compiles CLANG-ARGUMENT...
compiles() {
	run -0 clang-22 --target=aarch64-linux-gnu -isystem /usr/aarch64-linux-gnu/include -std=c23 -D_GNU_SOURCE -I. \
		-DFAULTLINE_VERSION='"0"' -Wall -Wextra -Wshadow -Wmissing-prototypes -Werror "$@"
	assert_output ''
}

@test "the sources that depend on the architecture pass the compiler's checks for arm64" {
	mapfile -t specific < <(grep -lE '__(aarch64|x86_64)__|registers\.h|^#.*\b(SYS|__NR)_' "${sources[@]}")
	compiles -fsyntax-only "${specific[@]}"
}

# bats test_tags=long
@test "all of it compiles for arm64 without a warning" {
	for source in "${sources[@]}"; do
		compiles -c -o /dev/null "$source"
	done
}
