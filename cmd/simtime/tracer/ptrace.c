/* ptrace: starts the traced process, resumes threads, and waits for their stops. */
#include "cmd/simtime/kit/unrepeatable.h"
#include "cmd/simtime/tracer/page.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/base/os/spawn.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
	TICK_US = 100000,               /* of real time */
	SPINS_MS = 1000,                /* CPU time after which a thread is interrupted if others wait */
	BLOCKS_TICKS = 5,               /* the same in real time, for a thread blocked in an unknown call */
	ZOMBIE_POLL_US = 50,
};

struct tracer tracer;

/* --- The start --- */

struct start {
	void (*program)(void *);
	void *with;
	int gate[2];                    /* a byte on this pipe notifies the child that it is traced */
};

static void start_when_traced(void *start)
{
	const struct start *s = start;
	char go;

	close(s->gate[1]);
	if (read(s->gate[0], &go, 1) != 1)
		_exit(EXIT_SYSTEM);
	close(s->gate[0]);
	s->program(s->with);
}

int tracer_spawn(void (*program)(void *), void *with)
{
	const long options = PTRACE_O_TRACESECCOMP | PTRACE_O_TRACECLONE | PTRACE_O_TRACEFORK | PTRACE_O_TRACEVFORK |
		PTRACE_O_TRACEEXEC | PTRACE_O_EXITKILL | PTRACE_O_TRACESYSGOOD;
	struct start s = { .program = program, .with = with };
	const struct spawn child = { .function = start_when_traced, .with = &s, .keep_signals = true };
	int pid;

	if (pipe2(s.gate, O_CLOEXEC))
		die(EXIT_SYSTEM, "cannot make a pipe: %s", strerror(errno));
	pid = spawn_must_start(&child, "start a process");
	close(s.gate[0]);
	if (ptrace(PTRACE_SEIZE, pid, nullptr, options))
		report_ptrace_denied(nullptr, strerror(errno));
	if (write(s.gate[1], "", 1) != 1)
		die(EXIT_SYSTEM, "cannot start a process: %s", strerror(errno));
	close(s.gate[1]);
	return pid;
}

static void count_tick(int signal)
{
	(void)signal;
	tracer.ticks++;
}

/* A tick would interrupt the system calls of other exit handlers, such as that of LeakSanitizer. */
static void stop_ticks(void)
{
	setitimer(ITIMER_REAL, &(struct itimerval){}, nullptr);
}

void tracer_start_ticks(void)
{
	const struct sigaction tick = { .sa_handler = count_tick };
	const struct itimerval every = { { 0, TICK_US }, { 0, TICK_US } };

	sigaction(SIGALRM, &tick, nullptr);
	setitimer(ITIMER_REAL, &every, nullptr);
	atexit(stop_ticks);
}

/* --- Resuming and stopping --- */

static void resume(struct thread *t, enum __ptrace_request request)
{
	if (t->registers_dirty)
		registers_write(t->tid, &t->regs);
	t->registers_dirty = false;
	tracer.resumes++;
	ptrace(request, t->tid, nullptr, (long)t->signal);
	t->signal = 0;
}

void tracee_resume(struct thread *t)
{
	resume(t, PTRACE_CONT);
}

void tracee_resume_syscall(struct thread *t)
{
	resume(t, PTRACE_SYSCALL);
}

static double cpu_time_ms(const struct process *p)
{
	enum { ID_SHIFT = 3, CPUCLOCK_SCHED = 2 };
	const clockid_t clock = (clockid_t)(~(unsigned)p->pid << ID_SHIFT | CPUCLOCK_SCHED);

	return (double)clock_read_ns(clock) / 1e6;
}

/* Returns the letter of the thread's state in /proc.  A thread that is not listed counts as dead (X). */
static int state_of(const struct thread *t)
{
	char text[512];
	const char *name_end;

	procfs_read(text, sizeof(text), PROCFS_PATH("/proc/%d/stat", t->tid));
	name_end = strrchr(text, ')');
	if (!name_end || !name_end[1])
		return 'X';
	return name_end[2];
}

/* True if the thread sleeps in the kernel.  Without CPU time, it could also just be waiting for a CPU. */
static bool sleeps(const struct thread *t)
{
	return state_of(t) == 'S';
}

void tracee_await_zombie(const struct thread *t)
{
	while (!strchr("ZX", state_of(t)))
		usleep(ZOMBIE_POLL_US);
}

/* Called at a real-time tick while the thread runs.  True if the thread should be interrupted. */
static bool should_interrupt(const struct thread *t, unsigned ticks, double began_ms)
{
	const double ran_ms = cpu_time_ms(t->process) - began_ms;
	const bool has_queued_writes = t->process->page && t->process->page->queued_bytes;
	double limit_ms = SPINS_MS;

	if (t->may_block_outside || (!tracer.hooks->others_wait(t) && !has_queued_writes))
		return false;
	/* One interrupt makes the run unrepeatable, so later ones need not wait as long. */
	if (unrepeatable.marked)
		limit_ms /= 20;
	if (ran_ms > limit_ms) {
		mark_unrepeatable("thread %d computes for more than a second while others wait", t->id);
		return true;
	}
	if (ran_ms < 1 && ticks >= BLOCKS_TICKS && sleeps(t)) {
		mark_unrepeatable("thread %d waits in system call %ld for what is outside", t->id, t->call.nr);
		return true;
	}
	return false;
}

/* A thread that calls exec takes the id of its process's main thread. */
static void become_thread_group_leader(struct thread *t, int tid)
{
	struct thread *first = thread_find(tid);

	if (first) {
		first->wait.kind = WAIT_EXITED;
		first->tid = t->tid;
	}
	t->tid = tid;
	t->id = t->process->id;
}

int tracee_wait(struct thread *t)
{
	unsigned began = (unsigned)tracer.ticks;
	double began_ms = -1;

	tracer.interrupted = false;
	if (t->removed)
		return -1;
	for (;;) {
		int status, tid = waitpid(-1, &status, __WALL);
		struct thread *other;

		if (tid < 0 && errno != EINTR)
			return -1;
		if (tid < 0) {
			if (began_ms < 0)
				began_ms = cpu_time_ms(t->process);
			else if (!tracer.interrupted && should_interrupt(t, (unsigned)tracer.ticks - began, began_ms))
				tracer.interrupted = !ptrace(PTRACE_INTERRUPT, t->tid, nullptr, nullptr);
			continue;
		}
		if (WIFEXITED(status) || WIFSIGNALED(status)) {
			tracer.hooks->exited(tid, status);
			/* A thread that is killed during exec exits under the id of the main thread. */
			if (!t->removed && t->process->exited)
				tracer.hooks->exited(t->tid, status);
			if (t->removed)
				return -1;
			continue;
		}
		if (tid != t->tid && ptrace_event_of(status) == PTRACE_EVENT_EXEC)
			become_thread_group_leader(t, tid);
		if (tid == t->tid)
			return status;
		/* A new thread's first stop may come before its creator's. */
		other = thread_find(tid);
		if (!other)
			other = thread_add(tid, nullptr);
		other->started = true;
	}
}

bool tracee_was_killed(const struct thread *t)
{
	unsigned long message;

	return ptrace(PTRACE_GETEVENTMSG, t->tid, nullptr, &message) && errno == ESRCH;
}

void tracee_await_exit(const struct process *p)
{
	while (!p->exited) {
		int status, tid = waitpid(-1, &status, __WALL);

		if (tid < 0 && errno != EINTR)
			return;
		if (tid > 0 && (WIFEXITED(status) || WIFSIGNALED(status)))
			tracer.hooks->exited(tid, status);
		else if (tid > 0)
			ptrace(PTRACE_CONT, tid, nullptr, nullptr);
	}
}
