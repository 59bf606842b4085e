#!/usr/bin/env bats
# The patches of the mutants still apply. `make mutants` plants each bug and checks that a test finds it.
# bats file_tags=tool:project,tier:quick,unsanitized
# inputs: cmd lib tests/node/mutants tests/node/search/mutants

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	top=$(cd "$BATS_TEST_DIRNAME/../.." && pwd)
	cd "$top" || return
}

@test "every mutant of both directories applies and has its description" {
	local patches=(tests/node/mutants/*.patch tests/node/search/mutants/*.patch)
	run tests/node/mutants/run -n
	assert_success
	assert_output "${#patches[@]} mutants, all of which apply"
}

@test "no two mutants have the same name, and every exception names a mutant of the search" {
	assert_equal "$(basename -a tests/node/{,search/}mutants/*.patch | sort | uniq -d)" ''
	while IFS=: read -r name _; do
		assert [ -f "tests/node/search/mutants/$name.patch" ]
	done <tests/node/search/mutants/exceptions
}

@test "an exception is not built, and its row follows the introduction of the search's table" {
	IFS=: read -r name reason <tests/node/search/mutants/exceptions
	run -0 tests/node/mutants/run -o "$BATS_TEST_TMPDIR/table" "$name"
	assert_line "ok - $name: exception:$reason"
	assert_equal "$(<"$BATS_TEST_TMPDIR/table")" \
		"$(sed '/^|---/q' tests/node/search/mutants/RESULTS.md)"$'\n'"| $name | exception |$reason |"
}

@test "a mutant that does not apply, or does not say what it is, is a failure" {
	mkdir -p "$BATS_TEST_TMPDIR/lib/core/raft/rules"
	cp -r --parents tests/node/{,search/}mutants "$BATS_TEST_TMPDIR"
	cd "$BATS_TEST_TMPDIR"
	cp "$top/lib/core/raft/rules/request_vote.c" lib/core/raft/rules/
	run tests/node/mutants/run -n raft-vote-twice
	assert_success
	sed -i 's/vote_is_available/is_free/' lib/core/raft/rules/request_vote.c
	run tests/node/mutants/run -n raft-vote-twice
	assert_failure 1
	assert_output "not ok - raft-vote-twice: the patch does not apply"
	sed -i '/^Found by/d' tests/node/mutants/raft-vote-twice.patch
	run tests/node/mutants/run -n raft-vote-twice
	assert_failure 1
	assert_output "not ok - raft-vote-twice: does not say what finds it"
	run -1 tests/node/mutants/run -n batch-shares-index
	assert_output "not ok - batch-shares-index: the patch does not apply"
	run tests/node/mutants/run -n no-such-bug
	assert_failure 2
	assert_line "mutants: 'no-such-bug': no such mutant"
}
