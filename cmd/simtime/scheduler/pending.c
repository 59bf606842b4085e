/*
 * pending: finds the signals that are pending in the program's threads, and marks the waits that they interrupt.
 *
 * A stopped thread cannot receive a signal, so the tracer reads the pending sets from /proc.  That is slow.  It scans
 * only after a call that sends a signal, and at intervals once the program has asked the kernel for signals.
 */
#include "cmd/simtime/kit/unrepeatable.h"
#include "cmd/simtime/scheduler/scheduler.h"

#include <unistd.h>

/* The signals that a failed write raises in its own thread. */
#define SIGNALS_OF_WRITES (SIGNAL_BIT(SIGPIPE) | SIGNAL_BIT(SIGXFSZ))

enum { SCAN_STEPS = 64 };               /* calls of busy threads between two scans for expected signals */

static bool expected;                   /* see signals_expect */
static bool expected_at_exits;
static bool exit_unscanned;             /* a thread has exited since the last scan_after_exits */
static uint64_t signalfd_masks;         /* the signals that any signalfd of the run has had in its mask */
static uint64_t tracer_blocks;          /* those of them that simtime itself has inherited as blocked */

bool signal_sets_read(const struct thread *t, struct signal_sets *s)
{
	char text[4096];

	procfs_read(text, sizeof(text), PROCFS_PATH("/proc/%d/status", t->tid));
	s->own = procfs_number(text, "SigPnd:", 16);
	s->shared = procfs_number(text, "ShdPnd:", 16);
	s->blocked = procfs_number(text, "SigBlk:", 16);
	s->ignored = procfs_number(text, "SigIgn:", 16);
	s->caught = procfs_number(text, "SigCgt:", 16);
	return *text != '\0';
}

/* True if the thread would accept one of the pending signals, and not ignore it. */
static bool accepts(const struct thread *t, const struct signal_sets *s, uint64_t pending)
{
	const uint64_t blocked = t->wait.has_sigmask ? t->wait.sigmask : s->blocked;
	const uint64_t effective = s->caught | ~(s->ignored | SIGNALS_IGNORED);

	if (t->wait.kind == WAIT_SIGNAL && pending & t->wait.signals)
		return true;
	return (pending & ~blocked & effective) != 0;
}

bool signals_interrupt_wait(const struct thread *t)
{
	struct signal_sets s;

	return signal_sets_read(t, &s) && accepts(t, &s, s.own | s.shared);
}

bool signals_pending(const struct process *p, int signal)
{
	struct signal_sets s;

	for (const struct thread *t = tasks.threads; t; t = t->next)
		if (t->process == p && signal_sets_read(t, &s) && (s.own | s.shared) & SIGNAL_BIT(signal))
			return true;
	return false;
}

/* --- Scans --- */

static void mark_interrupted(struct wait *w)
{
	if (w->kind == WAIT_NONE || w->kind == WAIT_VFORK || w->kind == WAIT_DISK || w->kind == WAIT_STALL)
		return;
	w->ready = true;
	w->signalled = true;
}

/*
 * A signal for the whole process goes to the first thread that can accept it.
 *
 * The tracer's copy of a signalfd shows the tracer's signals.  A process therefore polls by itself while it has a
 * pending signal, and always if a signal can come unnoticed or stay pending in the tracer.
 */
static void scan_process(struct process *p)
{
	bool shared_accepted = false;

	if (signalfd_masks)
		p->polls_in_tracee = expected || tracer_blocks;
	for (struct thread *t = tasks.threads; t; t = t->next) {
		struct signal_sets s;

		if (t->process != p || t->wait.kind == WAIT_EXITED || t->wait.kind == WAIT_STOPPED || !signal_sets_read(t, &s))
			continue;
		if ((s.own | s.shared) & signalfd_masks) {
			p->polls_in_tracee = true;
			sched.fds_changed = true;
		}
		if (shared_accepted)
			s.shared = 0;
		if (accepts(t, &s, s.shared))
			shared_accepted = true;
		if (accepts(t, &s, s.own | s.shared))
			mark_interrupted(&t->wait);
	}
}

void signals_scan(const struct process *only)
{
	for (struct process *p = tasks.processes; p; p = p->next)
		if (!p->exited && (!only || p == only))
			scan_process(p);
}

/* Any process may have received the signalfd, but a signal stays pending only in a thread that blocks it. */
void signals_after_writes(const struct thread *t)
{
	const uint64_t wanted = signalfd_masks & SIGNALS_OF_WRITES;
	uint64_t blocked = 0;

	if (wanted && (ptrace(PTRACE_GETSIGMASK, t->tid, sizeof(blocked), &blocked) || blocked & wanted))
		signals_scan(t->process);
}

/*
 * Before the kernel reports an exit, it signals the thread's children and any subreaper, which may have a signalfd.
 * A child that gets SIGKILL exits in real time, so no other thread runs until then.
 */
static void scan_after_exits(void)
{
	while (exit_unscanned) {
		exit_unscanned = false;
		for (const struct process *p = tasks.processes; p && expected_at_exits; p = p->next)
			if (p != tasks.root && !p->exited && signals_pending(p, SIGKILL))
				tracee_await_exit(p);
		signals_scan(nullptr);
	}
}

/* The kernel's own signals are found at intervals, and before time advances. */
static bool is_scan_expected(void)
{
	if (!expected)
		return false;
	return sched.steps % SCAN_STEPS == 0 || (sched.fds_changed && schedule_due(nullptr) > sched.now_ns);
}

void signals_scan_if_due(void)
{
	static sig_atomic_t last_tick;

	pty_sync(nullptr);
	scan_after_exits();
	/* A terminal outside the run may signal the program at any time. */
	if ((unrepeatable.marked && last_tick != tracer.ticks) || is_scan_expected())
		signals_scan(nullptr);
	last_tick = tracer.ticks;
}

/* --- Reasons to scan --- */

void signals_expect(void)
{
	expected = true;
	signals_scan(nullptr);
}

void signals_expect_at_exits(void)
{
	expected_at_exits = true;
}

void signals_note_exit(void)
{
	exit_unscanned = expected_at_exits || signalfd_masks;
}

void signals_note_signalfd(uint64_t mask)
{
	signalfd_masks |= mask;
	syscall(SYS_rt_sigprocmask, SIG_BLOCK, nullptr, &tracer_blocks, sizeof(tracer_blocks));
	tracer_blocks &= signalfd_masks;
	signals_scan(nullptr);
}

uint64_t signals_of_signalfds(void)
{
	return signalfd_masks;
}
