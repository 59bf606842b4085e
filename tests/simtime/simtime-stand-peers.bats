#!/usr/bin/env bats
# gdb inspects the processes that simtime --until and netfault --stop leave stopped.
# shellcheck disable=SC2154 # stand.bash sets these variables
# bats file_tags=tool:simtime,tier:peers
# inputs: netfault simtime tests/fixtures/rare-failure.mdoc tests/tools/man-examples

load stand.bash

setup_file() {
	cat >"$BATS_FILE_TMPDIR/beats.c" <<-'C'
		#include <pthread.h>
		#include <unistd.h>
		volatile int beats;
		static void *beat(void *nothing)
		{
			for (;; beats++)
				usleep(100000);
			return nothing;
		}
		int main(void)
		{
			pthread_t thread;
			char some[4096];
			if (fork())
				pthread_create(&thread, NULL, beat, NULL);
			while (read(0, some, sizeof(some)) > 0 || pause())
				;
			return 0;
		}
	C
	${CC:-cc} -g -o "$BATS_FILE_TMPDIR/beats" "$BATS_FILE_TMPDIR/beats.c" -pthread
}

beats_of() {
	gdb -batch -p "$1" -ex 'print beats' 2>/dev/null | sed -n 's/^.1 = //p'
}

@test "processes stand stopped at that moment, may be looked into more than once, and end with simtime" {
	standing 2 simtime --until 5250ms -- beats
	assert_equal "$(grep -c "^simtime: 'beats' stands at 5250ms, to be looked into: gdb -p [0-9]*\$" said)" 2
	for pid in "${pids[@]}"; do
		assert grep -q '^State:.T (stopped)' "/proc/$pid/status"
	done
	run beats_of "${pids[0]}"
	assert_output 52
	run beats_of "${pids[0]}"
	assert_output 52
	kill "$child"
	wait "$child" || assert_equal $? 143
	eventually gone
}

@test "netfault --stop leaves the nodes standing at the end of the run, and ends them when it is ended" {
	standing 4 netfault --virtual --seed 1 --until 5250ms --stop -n 2 -- beats
	assert_equal "$(grep -c "^n[12]: simtime: 'beats' stands at 5250ms" said)" 4
	run beats_of "${pids[0]}"
	assert_output 52
	kill "$child"
	wait "$child" || assert_equal $? 143
	eventually gone
}

@test "a search over seeds finds a rare race, and gdb shows its line" {
	run "$top/tests/tools/man-examples" "$top/tests/fixtures/rare-failure.mdoc"
	assert_success
}
