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
}

# In virtual time, no request times out on a busy machine.
@test "the demo runs to its end, and prints no line of a node's log" {
	ln -s "$tools" "$BATS_TEST_TMPDIR/bin"
	export BUILD=$BATS_TEST_TMPDIR
	run -0 "$BUILD/bin/simtime" -- "$BATS_TEST_DIRNAME/../tools/demo" </dev/null 3>&-
	assert_line --partial 'demo/plan.svg'
	assert_line 'No acknowledged write was lost.'
	assert_line 'The two runs are identical, byte for byte.'
	assert_line --partial 'demo/run.html in a browser'
	grep -q 'n1 overwrites entry' "$BUILD/demo/run.html"
	refute_line --regexp '^(n[1-3]|raft-node): '
}

@test "make demo shows each part after building only the tools that it needs" {
	local tool stages
	cd "$BATS_TEST_TMPDIR"
	mkdir bin
	env -u MAKEFLAGS make -C "$BATS_TEST_DIRNAME/../.." --dry-run demo BUILD="$PWD/unbuilt" >commands
	# A dry run builds nothing, so each stage repeats the tools of the earlier ones.
	stages=$(sed -n 's|.* -o [^ ]*/unbuilt/bin/\([a-z-]*\) .*|\1|p; s|.*tests/tools/demo ||p' commands | awk '!seen[$0]++' | xargs)
	assert_regex "$stages" '^hashring hashing ((raft-node|netfault|kv) ){3}store .*spacetime.* simulation$'

	for tool in hashring show:hashing raft-node netfault kv show:store; do
		if [[ $tool == show:* ]]; then
			BUILD=$PWD "$tools/simtime" -- "$BATS_TEST_DIRNAME/../tools/demo" "${tool#*:}" </dev/null 3>&-
		else
			ln -s "$tools/$tool" bin
		fi
	done
}
