#!/usr/bin/env bats
# simtime: processes, signals, locks and timers in virtual time, and what simtime says itself.
# bats file_tags=tool:simtime,tier:quick,sanitized-long
# inputs: simtime tests/fixtures/nodes/processes.c tests/fixtures/nodes/processes.out

# shellcheck disable=SC2154 # run sets stderr
bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup_file() {
	local built=${BUILD:-$BATS_TEST_DIRNAME/../../build}/tests/fixtures/nodes/processes
	# AddressSanitizer takes the end of a cancelled thread for an error.
	if [ -x "$built" ] && [ -z "${SAN:-}" ]; then
		cp "$built" "$BATS_FILE_TMPDIR/processes"
	else
		${CC:-cc} -std=c23 -D_GNU_SOURCE -O1 -pthread -o "$BATS_FILE_TMPDIR/processes" "$BATS_TEST_DIRNAME/../fixtures/nodes/processes.c"
	fi
}

setup() {
	PATH=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd):$PATH
	cd "$BATS_TEST_TMPDIR" || return
}

@test "processes, signals, locks and timers do to each other what they do by the kernel" {
	for seed in 1 2 3; do
		run -0 simtime --seed "$seed" -- "$BATS_FILE_TMPDIR/processes"
		diff "$BATS_TEST_DIRNAME/../fixtures/nodes/processes.out" - <<<"$output"
	done
}

@test "a program that fails: its exit status, its signal; 127 and 126 for one that cannot be run" {
	run -7 simtime -- sh -c 'sleep 3600; exit 7'
	run -143 simtime -- sh -c 'kill $$'
	run -134 simtime -- sh -c 'kill -ABRT $$'
	run -127 simtime -- ./none
	assert_output "simtime: cannot run './none': No such file or directory"
	touch plain
	run -126 simtime -- ./plain
	assert_output "simtime: cannot run './plain': Permission denied"
	run -2 simtime
	assert_line --index 0 "simtime: PROGRAM is missing"
}

@test "what a program has started ends with it" {
	run -0 simtime -- sh -c 'sleep 100 & echo $!'
	assert_output --regexp '^[0-9]+$'
	run -0 simtime -- sh -c '(while :; do sleep 1; echo more; done) & sleep 2.5'
	assert_output "$(printf 'more\nmore')"
}

@test "who is told to end does what he has to do, also where he was stopped" {
	cat >told.sh <<-'SH'
		trap 'sleep 100; echo told; exit 3' TERM
		(sleep 1; echo begun) &     # virtual time passes only after the shell has stopped
		kill -STOP $$
	SH
	mkfifo begun
	simtime -- sh told.sh >begun &
	{
		read -r line
		kill "$!"
		read -r line
	} <begun
	assert_equal "$line" told
	wait "$!" || status=$?
	assert_equal "$status" 3
}

@test "a shell on a terminal has its jobs, which ^C ends and ^Z stops" {
	cat >keys.py <<-'PY'
		import os, pty, re, sys
		pid, terminal = pty.fork()
		if not pid:
		    os.execvp("simtime", ["simtime", "--", "bash", "--norc", "-i"])
		heard = b""
		# What is typed is heard, too: so a word is written in two ways where its command is to have begun.
		for typed, until in [(b"PS1=.rea''dy.\n", rb"\.ready\."), (b"echo beg''un; cat\n", rb"begun"), (b"one\n", rb"one\s+one"),
		                     (b"\3", rb"\.ready\."), (b"echo beg''un; cat\n", rb"begun"), (b"two\n", rb"two\s+two"),
		                     (b"\x1a", rb"Stopped\s+cat.*\.ready\."), (b"fg\n", rb"fg.*cat"), (b"three\n", rb"three\s+three"),
		                     (b"\4", rb"\.ready\."), (b"exit\n", rb"exit")]:
		    os.write(terminal, typed)
		    while not (found := re.search(until, heard, re.S)):
		        heard += os.read(terminal, 1000)
		    heard = heard[found.end():]
		sys.exit(os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]))
	PY
	run -0 timeout -k 1 60 python3 keys.py
}

@test "--start: the clock starts then, and programs that draw from it differ by the seed all the same" {
	run -0 simtime --start 1800000000 -- date -u +%F:%T
	assert_output 2027-01-15:08:00:00
	run ! diff <(simtime --seed 1 --start 1800000000 -- date +%N) <(simtime --seed 2 --start 1800000000 -- date +%N)
	run -2 simtime --start never -- date
	assert_line --index 0 --partial "--start 'never'"
}

@test "a program that would trace another one is told that it cannot, and so is its user" {
	run -0 --separate-stderr simtime -- python3 -c 'import ctypes; print(ctypes.CDLL(None).ptrace(0, 0, 0, 0))'
	assert_output -- -1
	assert_equal "$stderr" "simtime: a program of the run is to trace another one, which cannot be had in virtual time: see --until"
}
