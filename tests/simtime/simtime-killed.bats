#!/usr/bin/env bats
# A signal from outside, such as the SIGKILL of the OOM killer, can end a process at any moment.
# bats file_tags=tool:simtime,tier:rest,unsanitized
# inputs: simtime tests/fixtures/nodes/respawn.c

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$bin:$PATH" LC_ALL=C
	cd "$BATS_TEST_TMPDIR" || return
	[ -e "/proc/$$/task/$$/children" ] || skip "the kernel does not list children"
}

# kill_workers WORK: kills each worker of respawn, until simtime exits.
kill_workers() {
	python3 - simtime -- "$bin/../tests/fixtures/nodes/respawn" "$1" 100 <<-'PY'
		import contextlib, os, random, signal, subprocess, sys, time

		def children(pid):
		    with open(f"/proc/{pid}/task/{pid}/children") as file:
		        return [int(child) for child in file.read().split()]

		simtime = subprocess.Popen(sys.argv[1:], stdin=subprocess.DEVNULL)
		while simtime.poll() is None:
		    time.sleep(random.uniform(0, 0.005))
		    with contextlib.suppress(OSError):
		        for program in children(simtime.pid)[:1]:
		            for worker in children(program):
		                os.kill(worker, signal.SIGKILL)
		sys.exit(simtime.returncode)
	PY
}

@test "a process can be killed while simtime runs a call in it" {
	for work in socket signalfd; do
		run -0 kill_workers "$work"
		assert_output ''
	done
}

@test "a process can be killed during fork, or during exec from a second thread" {
	for work in fork exec; do
		run -0 kill_workers "$work"
		assert_output ''
	done
}

@test "SIGTERM to the group before the program is traced is not reported as a denied ptrace" {
	"${CC:-cc}" -shared -fPIC -o early.so -x c - <<-'C'
		#include <signal.h>
		#include <sys/syscall.h>
		#include <unistd.h>

		/* The first call attaches to the new process, which has time to start waiting, and then to exit. */
		long ptrace(int request, int pid, void *address, void *data)
		{
			usleep(100000);
			kill(0, SIGTERM);
			usleep(100000);
			return syscall(SYS_ptrace, request, pid, address, data);
		}
	C
	run -143 setsid env LD_PRELOAD="$PWD/early.so" simtime -- true
	assert_output ''
}
