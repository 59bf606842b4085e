#!/usr/bin/env bats
# tests/tools/demo, the tour of `make demo`.
# bats file_tags=tool:project,tier:rest,unsanitized
# inputs: all

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	tools=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	PATH=${PATH//"$tools:"/}
	export BUILD=$BATS_TEST_TMPDIR
}

# In virtual time, no request times out on a busy machine.
# bats test_tags=long
@test "the demo runs to its end, and prints no line of a node's log" {
	ln -s "$tools" "$BUILD/bin"
	run -0 "$BUILD/bin/simtime" -- "$BATS_TEST_DIRNAME/../tools/demo" </dev/null 3>&-
	assert_line --partial 'demo/plan.svg'
	assert_line 'No acknowledged write was lost.'
	assert_line 'The two runs are identical, byte for byte.'
	assert_line --partial 'demo/run.html in a browser'
	grep -q 'n1 overwrites entry' "$BUILD/demo/run.html"
	refute_line --regexp '^(n[1-3]|raft-node): '
}

@test "make demo shows each part after building only the tools that it needs" {
	local stages
	cd "$BATS_TEST_TMPDIR"
	env -u MAKEFLAGS make -C "$BATS_TEST_DIRNAME/../.." --dry-run demo BUILD="$PWD/unbuilt" >commands
	# A dry run builds nothing, so each stage repeats the tools of the earlier ones.
	stages=$(sed -n 's|.* -o [^ ]*/unbuilt/bin/\([a-z-]*\) .*|\1|p; s|.*tests/tools/demo ||p' commands | awk '!seen[$0]++' | xargs)
	assert_regex "$stages" '^hashring hashing ((raft-node|netfault|kv) ){3}store .*spacetime.* simulation$'
}

# with_tools TOOL...: makes the test's directory a build that has only these tools.
with_tools() {
	mkdir "$BUILD/bin"
	ln -s "${@/#/$tools/}" "$BUILD/bin"
}

@test "the part about hashing needs only hashring" {
	with_tools hashring
	run -0 "$BATS_TEST_DIRNAME/../tools/demo" hashing </dev/null 3>&-
	assert_line --partial 'demo/plan.svg'
}

@test "the part about the store needs only the tools of the first two stages, and loses no write" {
	with_tools hashring raft-node netfault kv
	run -0 "$tools/simtime" -- "$BATS_TEST_DIRNAME/../tools/demo" store </dev/null 3>&-
	assert_line 'No acknowledged write was lost.'
	refute_line --regexp '^(n[1-3]|raft-node): '
}

@test "the part about simulation repeats its run, and writes a page for the player" {
	with_tools raft-node netfault simtime spacetime
	run -0 "$BATS_TEST_DIRNAME/../tools/demo" simulation </dev/null 3>&-
	assert_line 'The two runs are identical, byte for byte.'
	grep -q 'n1 overwrites entry' "$BUILD/demo/run.html"
	refute_line --regexp '^(n[1-3]|raft-node): '
}
