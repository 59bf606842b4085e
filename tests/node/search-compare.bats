#!/usr/bin/env bats
# tests/node/search/compare, on build directories that link to the programs of this build.
# bats file_tags=tool:raft-node,tier:rest,unsanitized
# inputs: kvload netfault raft-node simtime build/search/search build/search/virtual/*-node tests/node/search/compare

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	cd "$BATS_TEST_DIRNAME/../.." || return
	build=$(realpath "${BUILD:-build}")
	old=$BATS_TEST_TMPDIR/old new=$BATS_TEST_TMPDIR/new
	for copy in "$old" "$new"; do
		mkdir -p "$copy/bin" "$copy/search"
		ln -s "$build"/bin/{netfault,kvload,raft-node} "$copy/bin"
		ln -s "$build"/search/{search,virtual} "$copy/search"
	done
}

# replace_node BUILD COMMAND: the build's raft-node becomes a script that runs COMMAND.
replace_node() {
	rm "$1/bin/raft-node"
	printf '#!/bin/sh\nexec %s\n' "$2" >"$1/bin/raft-node"
	chmod +x "$1/bin/raft-node"
}

# bats test_tags=long
@test "compare: equal builds pass, and a changed or missing node fails" {
	local compare=(tests/node/search/compare "$old" "$new" --seeds 2-2 --traces 1 --only raft-node)
	run "${compare[@]}" --only seeds
	assert_success
	assert_line --regexp '^seeds: 1 identical \([0-9]{3,} lines\)$'
	assert_line --regexp '^raft-node: 1 identical \([0-9]{3,} lines\)$'

	replace_node "$new" "'$build/bin/raft-node' --heartbeat 60ms \"\$@\""
	run "${compare[@]}" --mask-texts
	assert_failure 1
	assert_line 'raft-node: seed 1 differs'
	assert_line --partial 'first difference in line'

	rm "$new/bin/raft-node"
	run "${compare[@]}"
	assert_failure 2
	assert_output --partial "bin/raft-node' is missing"
}

@test "compare: two builds whose nodes do nothing do not pass" {
	replace_node "$old" true
	run tests/node/search/compare "$old" "$old" --traces 1 --only raft-node
	assert_failure 4
	assert_output --partial 'seed 1 shows no working node'
}
