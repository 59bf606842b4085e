# shellcheck shell=bash
# The start of a new suite: `load ../lib/setup` provides the assertions, `eventually` and `scaled`, and puts the tools in PATH.
# `top` is the top of the project. Each test starts in its own empty directory; a suite with its own setup() calls common_setup.

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../lib/eventually.bash
load ../lib/locale.bash
load ../lib/sample.bash

top=$(cd "$BATS_TEST_DIRNAME/../.." && pwd)

common_setup() {
	FAULTLINE_BIN=$(cd "${FAULTLINE_BIN:-$top/build/bin}" && pwd) || return
	export FAULTLINE_BIN PATH=$FAULTLINE_BIN:$PATH
	cd "$BATS_TEST_TMPDIR" || return
}

setup() {
	common_setup
}
