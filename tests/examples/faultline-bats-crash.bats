#!/usr/bin/env bats
# faultline-bats(7): assert_crash_safe.
# bats file_tags=tool:faultline,tier:rest,unsanitized
# inputs: faultline netfault simtime

load suites.bash

setup() {
	suites_setup
}

@test "assert_crash_safe passes for a safe program, and keeps nothing" {
	suite safe <<-'.'
	@ test "append" {
		set -u
		assert_crash_safe --setup 'echo old >f' --check 'grep -q old f' -- sh -c 'echo new >>f'
	}
	.
	suites safe
	assert_all_passed
}

@test "assert_crash_safe fails with the report, and keeps the latest damaged state" {
	suite unsafe <<-'.'
	@ test "in place" {
		assert_crash_safe --setup 'echo old >f' --check '[ -s f ]' -- sh -c 'echo new >f'
	}
	.
	for seed in 2 3; do
		suites FAULTLINE_SEED=$seed unsafe
		assert_failure
		assert_line --partial "faultline crash-test --point 2 --seed $seed "
		cmp /dev/null faultline-failures/unsafe/1-in-place.crash/files/f
	done
}

# bats test_tags=long
@test "assert_crash_safe removes only the files of the earlier state that the user has not changed" {
	local kept=faultline-failures/unsafe/1-in-place.crash
	suite unsafe <<-'.'
	@ test "in place" {
		assert_crash_safe --setup 'echo old | tee g >f' --check '[ -s f ]' -- sh -c 'echo new >f'
	}
	.
	suites unsafe
	suites unsafe
	assert_equal "$(echo $kept*)" $kept
	echo mine | tee $kept/notes >$kept/files/g
	for _ in 1 2; do
		suites unsafe
		assert_line --partial "$kept.2/files"
		assert_equal "$(find $kept -type f -exec cat {} +) $(echo $kept.*)" $'mine\nmine '$kept.2
	done
}

@test "assert_crash_safe shows the warnings of a passing test, and fails if nothing was tested" {
	suite outside <<-'.'
	@ test "partly outside" {
		assert_crash_safe --check true -- touch f "$BATS_TEST_TMPDIR/g"
	}
	@ test "only outside" {
		assert_crash_safe --check true -- touch "$BATS_TEST_TMPDIR/g"
	}
	.
	suites outside
	assert_line --regexp '^# faultline crash-test: warning: the program changes files outside .*/1/g'
	assert_line 'ok 1 partly outside'
	assert_line 'not ok 2 only outside'
}
