#!/usr/bin/env bats
# tests/tools/check fails a hung test by its name, and shows its processes.
# shellcheck disable=SC2016,SC2154 # the generated suites expand these; check.bash sets `log`
# bats file_tags=tool:project,tier:rest,unsanitized
# inputs: tests/tools/check tests/tools/suites tests/tools/runner

load check

clock=$BATS_TEST_TMPDIR/clock

# check_with_clock: runs the tier with a clock that stands still, except when a suite writes a time to the file $clock.
check_with_clock() {
	echo 0 >"$clock"
	sed -i "/^sys.dont_write_bytecode/a import time; time.monotonic = lambda: float(open('$clock').read().split()[-1])" tests/tools/check
	check
}

# hang COMMAND...: prints a script that runs the command in the background, and then advances the clock until it is killed.
hang() {
	echo "$* & until [ \$(ps -o stat= -p \$! | cut -c 1) = T ]; do sleep 0.01; done
		(trap '' INT; for ((t = 111; ; t += 111)); do echo \$t >>'$clock'; sleep 0.1; done) & wait"
}

@test "a hung bats test fails by its name, and its processes are shown and killed" {
	printf '%s\n' '# bats file_tags=tool:kv,tier:rest' '# inputs:' '@test "first" { true; }' "@test 'a re-try of key_1: né' {" \
		"$(hang "setsid sh -c 'echo \$\$ >\"$PWD/../pid\"; kill -STOP \$\$' stopped-child")" '}' >tests/kv/a.bats
	check_with_clock
	assert_failure 1
	assert_line --regexp '^not ok [12] a re-try of key_1: né: no result within 110 s \(CHECK_TIMEOUT\)$'
	assert_line --regexp "^# +$(<../pid) +[0-9]+ T.* stopped-child\$"
	assert_line --partial '# failed: kv/a.bats: not ok'
	assert_regex "${lines[-1]}" ' passed, 1 failed$'
	eventually eval '! ps -o stat= -p "$(<../pid)" | grep -qv Z'
}

@test "a hung cmocka test fails by its name, and is not retried" {
	cat >a.c <<-C
		#include <setjmp.h>
		#include <stdarg.h>
		#include <stddef.h>
		#include <stdlib.h>
		#include <unistd.h>
		#include <cmocka.h>
		static void never_returns(void **state) { system("echo 111 >>'$clock'"); pause(); }
		int main(void) { const struct CMUnitTest tests[] = { cmocka_unit_test(never_returns) }; return cmocka_run_group_tests(tests, 0, 0); }
	C
	${CC:-cc} -w -o ../program a.c -lcmocka
	unit a "exec '$PWD/../program'"
	check_with_clock
	assert_failure 1
	assert_line 'not ok 1 never_returns: no result within 110 s (CHECK_TIMEOUT)'
	assert_ran a
}
