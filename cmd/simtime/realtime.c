/* realtime: see realtime.h. */
#include "cmd/simtime/realtime.h"
#include "cmd/simtime/files/files.h"
#include "cmd/simtime/process/process.h"
#include "cmd/simtime/start.h"
#include "cmd/simtime/syscalls.h"
#include "lib/base/err.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

/* The thread whose memory is open (pid 0: none).  One is enough, as one thread usually causes most stops. */
static struct process borrowed = { .mem_fd = -1 };

/* Lends the process to a thread for the handling of one stop. */
static struct thread *with_memory(struct thread *t)
{
	if (borrowed.pid != t->tid) {
		close(borrowed.mem_fd);
		borrowed.pid = t->tid;
		borrowed.mem_fd = open(PROCFS_PATH("/proc/%d/mem", t->tid), O_RDONLY | O_CLOEXEC);
	}
	t->process = &borrowed;
	return t;
}

static void handle_stop(struct thread *t, int status)
{
	int signal = WSTOPSIG(status), event = ptrace_event_of(status);
	siginfo_t info;

	if (signal == SYSCALL_STOP) {
		registers_read(t->tid, &t->regs);
		journal_end(t, registers_result(&t->regs));
	} else if (event == PTRACE_EVENT_SECCOMP) {
		syscall_journal(with_memory(t));
		t->process = nullptr;
		if (t->change) {
			ptrace(PTRACE_SYSCALL, t->tid, nullptr, nullptr);
			return;
		}
	} else if (event == PTRACE_EVENT_EXEC) {
		borrowed.pid = 0;       /* exec has replaced the memory */
	} else if (event == PTRACE_EVENT_STOP && signal != SIGTRAP) {
		ptrace(PTRACE_LISTEN, t->tid, nullptr, nullptr);   /* stopped until SIGCONT */
		return;
	} else if (!event) {
		if (signal == SIGSYS && !ptrace(PTRACE_GETSIGINFO, t->tid, nullptr, &info) && is_foreign_syscall(&info))
			refuse_foreign_syscall(with_memory(t));
		t->signal = signal;
	}
	tracee_resume(t);
}

/* Leaves termination signals, stdin and stdout to the program.  The tracer exits when the program does. */
static void leave_to_program(void)
{
	static const int signals[] = { SIGTERM, SIGINT, SIGHUP, SIGQUIT, SIGTSTP };
	int nothing = open("/dev/null", O_RDWR | O_CLOEXEC);

	for (size_t i = 0; i < sizeof(signals) / sizeof(*signals); i++)
		signal(signals[i], SIG_IGN);
	dup2(nothing, STDIN_FILENO);
	dup2(nothing, STDOUT_FILENO);
	close(nothing);
}

int realtime_run(void (*program)(void *), void *with)
{
	int root;

	syscalls_open();
	root = start_traced(program, with);
	leave_to_program();
	for (;;) {
		int status, tid = (int)TEMP_FAILURE_RETRY(waitpid(-1, &status, __WALL));
		struct thread *t;

		if (tid < 0)
			die(EXIT_SYSTEM, "cannot wait for a process: %s", strerror(errno));
		t = thread_add(tid, nullptr);
		if (WIFSTOPPED(status)) {
			handle_stop(t, status);
			continue;
		}
		free(t->change);
		thread_exited(tid, status);
		tasks_free_exited();
		if (tid == root)
			return status;
	}
}
