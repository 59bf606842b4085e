/*
 * follow: runs a program in real time and traps only the calls that change files, for netfault --lose-unsynced without
 * --virtual.  Threads run concurrently, and each stop is handled on its own.
 */
#include "lib/simtime/inside.h"
#include "lib/base/err.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

/* The thread whose memory is open (pid 0: none).  One is enough, as one thread usually causes most stops. */
static struct process open_one = { .memory = -1 };

/* Lends the process to a thread for the handling of one stop. */
static struct thread *with_memory(struct thread *t)
{
	if (open_one.pid != t->tid) {
		close(open_one.memory);
		open_one.pid = t->tid;
		open_one.memory = open(KERNEL_PATH("/proc/%d/mem", t->tid), O_RDONLY | O_CLOEXEC);
	}
	t->process = &open_one;
	return t;
}

static void go_on(struct thread *t, int status)
{
	int signal = WSTOPSIG(status), what = status >> 16;
	siginfo_t info;

	if (signal == (SIGTRAP | 0x80)) {
		machine_read(t->tid, &t->machine);
		journal_end(t, machine_result(&t->machine));
	} else if (what == PTRACE_EVENT_SECCOMP) {
		calls_take(with_memory(t));
		t->process = NULL;
		if (t->change) {
			ptrace(PTRACE_SYSCALL, t->tid, NULL, NULL);
			return;
		}
	} else if (what == PTRACE_EVENT_EXEC) {
		open_one.pid = 0;       /* exec has replaced the memory */
	} else if (what == PTRACE_EVENT_STOP && signal != SIGTRAP) {
		ptrace(PTRACE_LISTEN, t->tid, NULL, NULL);      /* stopped until SIGCONT */
		return;
	} else if (!what) {
		if (signal == SIGSYS && !ptrace(PTRACE_GETSIGINFO, t->tid, NULL, &info) && machine_is_foreign(&info))
			calls_refuse(with_memory(t));
		t->signal = signal;
	}
	tracee_go(t);
}

/* Leaves termination signals, stdin and stdout to the program.  The tracer exits when the program does. */
static void step_back(void)
{
	static const int asks[] = { SIGTERM, SIGINT, SIGHUP, SIGQUIT, SIGTSTP };
	int nothing = open("/dev/null", O_RDWR | O_CLOEXEC);

	for (size_t i = 0; i < sizeof(asks) / sizeof(*asks); i++)
		signal(asks[i], SIG_IGN);
	dup2(nothing, STDIN_FILENO);
	dup2(nothing, STDOUT_FILENO);
	close(nothing);
}

int follow_program(void (*program)(void *), void *with)
{
	const int root = run_traced(program, with);

	step_back();
	for (;;) {
		int status, tid = (int)TEMP_FAILURE_RETRY(waitpid(-1, &status, __WALL));
		struct thread *t;

		if (tid < 0)
			die(EXIT_SYSTEM, "cannot wait for a process: %s", strerror(errno));
		t = thread_add(tid, NULL);
		if (WIFSTOPPED(status)) {
			go_on(t, status);
			continue;
		}
		free(t->change);
		thread_ended(tid, status);
		threads_bury();
		if (tid == root)
			return status;
	}
}
