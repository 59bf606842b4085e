#!/usr/bin/env bats
# tests/tools/demo, the tour of `make demo`.
# bats file_tags=tool:project,tier:rest,unsanitized
# inputs: hashring kv netfault raft-node simtime spacetime tests/tools/demo

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

# In virtual time, no request times out on a busy machine.
@test "the demo runs to its end, and prints no line of a node's log" {
	ln -s "$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)" "$BATS_TEST_TMPDIR/bin"
	export BUILD=$BATS_TEST_TMPDIR
	run -0 "$BUILD/bin/simtime" -- "$BATS_TEST_DIRNAME/../tools/demo" </dev/null 3>&-
	assert_line 'No acknowledged write was lost.'
	assert_line 'The two runs are identical, byte for byte.'
	assert_line --partial 'demo/run.html in a browser'
	grep -q 'n1 overwrites entry' "$BUILD/demo/run.html"
	refute_line --regexp '^(n[1-3]|raft-node): '
}
