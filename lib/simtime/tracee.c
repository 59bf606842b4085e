/* tracee: ptrace operations: resuming threads, waiting for stops, accessing memory, and injecting calls. */
#include "lib/simtime/linux.h"
#include "lib/simtime/page.h"
#include "lib/base/err.h"
#include "lib/base/clock.h"

#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
	SHORT_TEXT_BYTES = 128,
	SPINS_MS = 1000,                /* CPU time after which a thread is interrupted if others wait */
	BLOCKS_TICKS = 5,               /* the same in real time, for a thread blocked in an unknown call */
	ZOMBIE_POLL_US = 50,
};

/*
 * True if process_vm_readv or process_vm_writev has stopped at memory whose protection forbids the access.
 * /proc/PID/mem ignores the protection.  It is still needed to grow the stack, and if a container denies these calls.
 */
static bool is_protected(const struct thread *t, uint64_t at, ssize_t done, bool writes)
{
	struct mapping m;

	if (!at || (done < 0 && errno != EFAULT))
		return false;
	at += done > 0 ? (uint64_t)done : 0;
	if (!mapping_after(t, at, &m) || at < m.from)
		return false;
	return writes ? m.may[1] != 'w' : !strncmp(m.may, "---", 3);
}

static ssize_t get_some(const struct thread *t, uint64_t at, void *to, size_t n)
{
	const struct iovec own = { to, n }, its = { (void *)(uintptr_t)at, n };
	const ssize_t got = process_vm_readv(t->tid, &own, 1, &its, 1, 0);

	if (got == (ssize_t)n || is_protected(t, at, got, false))
		return got;
	return pread(t->process->memory, to, n, (off_t)at);
}

bool tracee_get(const struct thread *t, uint64_t at, void *to, size_t n)
{
	return get_some(t, at, to, n) == (ssize_t)n;
}

bool tracee_store(const struct thread *t, uint64_t at, const void *from, size_t n)
{
	const struct iovec own = { (void *)(uintptr_t)from, n }, its = { (void *)(uintptr_t)at, n };
	const ssize_t put = process_vm_writev(t->tid, &own, 1, &its, 1, 0);

	return put == (ssize_t)n || (!is_protected(t, at, put, true) && tracee_put(t, at, from, n));
}

bool tracee_put(const struct thread *t, uint64_t at, const void *from, size_t n)
{
	return pwrite(t->process->memory, from, n, (off_t)at) == (ssize_t)n;
}

bool tracee_get_text(const struct thread *t, uint64_t at, char *to, size_t n)
{
	ssize_t got = get_some(t, at, to, earlier(n - 1, SHORT_TEXT_BYTES));

	if (got == SHORT_TEXT_BYTES && !memchr(to, '\0', SHORT_TEXT_BYTES))
		got = get_some(t, at, to, n - 1);
	to[got > 0 ? got : 0] = '\0';
	return got > 0;
}

struct kernel_path kernel_path(const char *fmt, ...)
{
	struct kernel_path path;
	va_list args;

	va_start(args, fmt);
	vsnprintf(path.text, sizeof(path.text), fmt, args);
	va_end(args);
	return path;
}

void kernel_text(char *text, size_t bytes, const char *path)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t got = fd < 0 ? 0 : read(fd, text, bytes - 1);

	text[got > 0 ? got : 0] = '\0';
	if (fd >= 0)
		close(fd);
}

bool kernel_link(char *text, size_t bytes, const char *path)
{
	ssize_t got = readlink(path, text, bytes - 1);

	text[got > 0 ? got : 0] = '\0';
	return got > 0;
}

uint64_t kernel_number(const char *text, const char *key, int base)
{
	const char *at = strstr(text, key);

	return at ? strtoull(at + strlen(key), NULL, base) : 0;
}

/* --- Resuming and stopping --- */

static void resume(struct thread *t, enum __ptrace_request request)
{
	if (t->written)
		machine_write(t->tid, &t->machine);
	t->written = false;
	sim.epoch++;
	ptrace(request, t->tid, NULL, (long)t->signal);
	t->signal = 0;
}

void tracee_go(struct thread *t)
{
	resume(t, PTRACE_CONT);
}

static double processor_ms(const struct process *p)
{
	return (double)clock_read_ns((clockid_t)(~(unsigned)p->pid << 3 | 2)) / 1e6;
}

/* Returns the letter of the thread's state in /proc.  A thread that is not listed counts as dead (X). */
static int state_of(const struct thread *t)
{
	char text[512];
	const char *name_end;

	kernel_text(text, sizeof(text), KERNEL_PATH("/proc/%d/stat", t->tid));
	name_end = strrchr(text, ')');
	return name_end && name_end[1] ? name_end[2] : 'X';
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
static bool runs_away(const struct thread *t, unsigned ticks, double began_ms)
{
	double ran_ms = processor_ms(t->process) - began_ms;

	if (t->patient || (schedule_due(t) == NEVER && !(t->process->page && t->process->page->queued)))
		return false;
	/* One interrupt makes the run unrepeatable, so later ones need not wait as long. */
	if (ran_ms > (sim.unrepeatable ? SPINS_MS / 20 : SPINS_MS)) {
		run_unrepeatable("thread %d computes for more than a second while others wait", t->id);
		return true;
	}
	if (ran_ms < 1 && ticks >= BLOCKS_TICKS && sleeps(t)) {
		run_unrepeatable("thread %d waits in system call %ld for what is outside", t->id, t->call.nr);
		return true;
	}
	return false;
}

/* A thread that calls exec takes the id of its process's main thread. */
static void take_first_place(struct thread *t, int tid)
{
	struct thread *first = thread_find(tid);

	if (first) {
		first->wait.kind = WAIT_END;
		first->tid = t->tid;
	}
	t->tid = tid;
	t->id = t->process->id;
}

int tracee_wait(struct thread *t)
{
	unsigned began = (unsigned)sim.ticks;
	double began_ms = -1;

	sim.interrupted = false;

	for (;;) {
		int status, tid = waitpid(-1, &status, __WALL);
		struct thread *other;

		if (tid < 0 && errno != EINTR)
			return -1;
		if (tid < 0) {
			if (began_ms < 0)
				began_ms = processor_ms(t->process);
			else if (!sim.interrupted && runs_away(t, (unsigned)sim.ticks - began, began_ms))
				sim.interrupted = !ptrace(PTRACE_INTERRUPT, t->tid, NULL, NULL);
			continue;
		}
		if (WIFEXITED(status) || WIFSIGNALED(status)) {
			thread_ended(tid, status);
			if (tid == t->tid)
				return -1;
			continue;
		}
		if (tid != t->tid && status >> 16 == PTRACE_EVENT_EXEC)
			take_first_place(t, tid);
		if (tid == t->tid)
			return status;
		/* A new thread's first stop may come before its creator's. */
		other = thread_find(tid);
		if (!other)
			other = thread_add(tid, NULL);
		other->begun = true;
	}
}

void tracee_end(const struct process *p)
{
	while (!p->ended) {
		int status, tid = waitpid(-1, &status, __WALL);

		if (tid < 0 && errno != EINTR)
			return;
		if (tid > 0 && (WIFEXITED(status) || WIFSIGNALED(status)))
			thread_ended(tid, status);
		else if (tid > 0)
			ptrace(PTRACE_CONT, tid, NULL, NULL);
	}
}

/* --- Calls --- */

void call_answer(struct thread *t, long result)
{
	if (!t->behind)
		machine_set_number(&t->machine, -1);
	machine_set_result(&t->machine, result);
	t->written = true;
}

void call_reply(struct thread *t, uint64_t at, const void *from, size_t n, long result)
{
	call_answer(t, tracee_store(t, at, from, n) ? result : -EFAULT);
}

/* Runs the thread to the exit of its current call.  Returns false if the thread has exited. */
static bool run_call(struct thread *t)
{
	for (;;) {
		int status;

		resume(t, PTRACE_SYSCALL);
		status = tracee_wait(t);
		if (status < 0)
			return false;
		if (WSTOPSIG(status) == (SIGTRAP | 0x80))
			return machine_read(t->tid, &t->machine);
		run_event(t, status);
	}
}

long call_make(struct thread *t, const struct call *as)
{
	bool other = memcmp(as, &t->call, sizeof(*as)) != 0;
	long result;

	if (other) {
		machine_set_number(&t->machine, as->nr);
		machine_set_arguments(&t->machine, as);
		t->written = true;
	}
	result = call_finish(t);
	if (other && t->behind) {
		machine_set_arguments(&t->machine, &t->call);
		call_answer(t, result);
	}
	return result;
}

long call_finish(struct thread *t)
{
	if (!run_call(t))
		return -ESRCH;
	t->behind = true;
	return machine_result(&t->machine);
}

long call_make_other(struct thread *t, struct call other)
{
	struct machine before = t->machine;
	uint64_t all = UINT64_MAX, mask = 0;
	long result = -ESRCH;
	int status;

	if (thread_find(t->tid) != t)
		return result;
	/* Block signals, so that no handler runs between the two calls. */
	ptrace(PTRACE_GETSIGMASK, t->tid, sizeof(mask), &mask);
	ptrace(PTRACE_SETSIGMASK, t->tid, sizeof(all), &all);
	machine_set_number(&t->machine, other.nr);
	machine_set_arguments(&t->machine, &other);
	t->written = true;
	if (!run_call(t))
		return result;
	result = machine_result(&t->machine);
	machine_repeat(&t->machine, &t->call);
	t->written = true;
	/* No mask blocks SIGSTOP, or the stop with which ptrace reports a SIGCONT. */
	do {
		resume(t, PTRACE_CONT);
		status = tracee_wait(t);
		if (status < 0)
			return -ESRCH;
	} while (status >> 16 != PTRACE_EVENT_SECCOMP);
	t->machine = before;
	t->written = false;
	ptrace(PTRACE_SETSIGMASK, t->tid, sizeof(mask), &mask);
	return result;
}
