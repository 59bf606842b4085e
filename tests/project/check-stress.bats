#!/usr/bin/env bats
# The stress mode of tests/tools/check.
# shellcheck disable=SC2016,SC2154 # the generated suites expand these; check.bash sets `log`
# bats file_tags=tool:project,tier:rest,unsanitized
# inputs: tests/tools/check tests/tools/suites tests/tools/runner

load check

# A script that waits until a child has been paused and has resumed, and counts the busy loops among the runner's children.
await_pause='sleep 1000 &
	until grep -q "^State:.t" /proc/$!/status; do sleep 0.002; done
	until grep -q "^State:.S" /proc/$!/status; do sleep 0.002; done
	echo "loops: $(pgrep -cf -P $(ps -o ppid= -p $PPID) "^sh -c while")"'

@test "STRESS repeats a cached suite beside busy loops, and pauses and resumes its processes" {
	passing_unit a '' "[ ! -e '$PWD/../stressed' ] || { $await_pause; }"
	check
	touch ../stressed
	check STRESS=2 V=1
	assert_success
	assert_ran a a
	assert_equal "$(grep -c '^ok   base/unit/a .*, under stress)$' <<<"$output")" 2
	assert_line "loops: $(nproc)"
}

# bats test_tags=long
@test "an edited suite runs under stress" {
	passing_unit old
	check
	passing_unit new '' "[ \$(grep -c new '$log') = 1 ] || { $await_pause; }"
	check V=1
	assert_success
	assert_ran new new new
	assert_line "loops: $(nproc)"
}

@test "a pause loses no signal or exit status, and does not resume a process that the test has stopped" {
	unit a 'echo 1..1
		sleep 1000 & stopped=$!
		kill -STOP $stopped
		for _ in {1..200}; do
			sh -c "kill -USR1 \$\$; exit 3" 2>/dev/null
			[ $? = 138 ] || exit
		done 2>/dev/null
		until grep -q "^State:.T" /proc/$stopped/status; do sleep 0.002; done
		echo "ok 1"'
	check STRESS=2
	assert_success
}

@test "sshd may be paused, but not its children" {
	ln -s "$(command -v sh)" sshd
	PYTHONPATH=$BATS_TEST_DIRNAME/../tools python3 -B - <<-'.'
		import os
		from subprocess import PIPE, Popen
		from runner.stress import choose_thread
		with Popen(["./sshd", "-c", "(echo; read line); exit"], stdin=PIPE, stdout=PIPE) as server:
		    server.stdout.readline()
		    assert {choose_thread(os.getpid()) for _ in range(100)} == {server.pid}
	.
}
