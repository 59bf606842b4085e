#!/usr/bin/env bats
# The patches in tests/node/mutants still apply. `make mutants` plants each bug and checks that a test finds it.
# bats file_tags=tool:project,tier:quick,unsanitized
# inputs: cmd lib tests/node/mutants

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	top=$(cd "$BATS_TEST_DIRNAME/../.." && pwd)
	cd "$top" || return
}

@test "every mutant applies, says what it breaks and who finds it" {
	run tests/node/mutants/run -n
	assert_success
	assert_output --regexp '^[0-9]+ mutants, all of which apply$'
	[ "${output%% *}" -ge 24 ]
}

@test "a mutant that does not apply, or does not say what it is, is a failure" {
	mkdir -p "$BATS_TEST_TMPDIR/tests/node" "$BATS_TEST_TMPDIR/lib/core/raft/rules"
	cp -r tests/node/mutants "$BATS_TEST_TMPDIR/tests/node/"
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
	run tests/node/mutants/run -n no-such-bug
	assert_failure 2
	assert_line "mutants: 'no-such-bug': no such mutant"
}
