/* wake: the three ways in which a wait ends: it becomes ready, a signal interrupts it, or it times out. */
#include "cmd/simtime/kit/config.h"
#include "cmd/simtime/scheduler/scheduler.h"
#include "lib/base/clock.h"

#include <assert.h>
#include <errno.h>
#include <time.h>

/* The kernel's internal results.  The first restarts a call if the handler has SA_RESTART, and the second always. */
enum { ERESTARTSYS = 512, ERESTARTNOINTR = 513 };

static void make_runnable(struct thread *t)
{
	t->wait.kind = WAIT_NONE;
	t->wait.ready = false;
	t->wait.signalled = false;
	t->wait.has_sigmask = false;
	t->wait.latest_ns = 0;
}

static bool is_message_queue(const struct thread *t)
{
	return t->call.nr == SYS_mq_timedsend || t->call.nr == SYS_mq_timedreceive;
}

void wait_write_remaining(const struct thread *t, uint64_t deadline_ns)
{
	const uint64_t *args = t->call.args;
	const uint64_t remaining_ns = later(deadline_ns, sched.now_ns) - sched.now_ns;

	switch (t->call.nr) {
	case SYS_nanosleep:
		timespec_write(t, args[1], remaining_ns);
		break;
	case SYS_clock_nanosleep:
		if (!(args[1] & TIMER_ABSTIME))
			timespec_write(t, args[3], remaining_ns);
		break;
	case SYS_ppoll:
		timespec_write(t, args[2], earlier(remaining_ns, timespec_read(t, args[2])));
		break;
	case SYS_pselect6:
		timespec_write(t, args[4], earlier(remaining_ns, timespec_read(t, args[4])));
		break;
	case SYS_select:
		timeval_write(t, args[4], earlier(remaining_ns, timeval_read(t, args[4])));
		break;
	}
}

/* --- Signals --- */

/* The kernel acts on a restart code only after a real call, so a harmless one runs first. */
static void request_restart(struct thread *t, long code)
{
	struct call harmless = t->call;

	harmless.nr = SYS_getppid;
	call_execute(t, &harmless);
	registers_set_number(&t->regs, t->call.nr);
	call_return(t, -code);
}

/* True for a priority-inheritance lock, and for a read of stdin that is only a poll. */
static bool always_restarts(const struct wait *w)
{
	return (w->kind == WAIT_FUTEX && !w->futex_bitset) || (w->kind == WAIT_INPUT && w->deadline_ns != NEVER);
}

/* True if SA_RESTART applies to the call: see signal(7). */
static bool may_restart(const struct thread *t, const struct wait *w)
{
	switch (t->call.nr) {
	case SYS_epoll_wait: case SYS_epoll_pwait: case SYS_epoll_pwait2:
	case SYS_msgsnd: case SYS_msgrcv: case SYS_semop: case SYS_semtimedop:
		return false;
	}
	if (w->kind == WAIT_TIME || w->kind == WAIT_POLL || w->kind == WAIT_SELECT)
		return false;
	return w->deadline_ns == NEVER || is_message_queue(t);
}

static void interrupt_sigtimedwait(struct thread *t)
{
	sched.hooks->retry_call(t);
	if (t->wait.kind == WAIT_NONE)
		return;
	/* The signal is not one that the call waits for. */
	make_runnable(t);
	call_return(t, -EINTR);
}

/* Ends a wait so that a signal handler can run.  The call itself runs only if it has a mask to install. */
static void interrupt(struct thread *t)
{
	const struct wait w = t->wait;

	make_runnable(t);
	if (w.has_sigmask) {
		/* The kernel writes a remaining time from the real clock, which the virtual one replaces. */
		call_execute(t, &t->call);
		wait_write_remaining(t, w.deadline_ns);
	} else if (w.kind == WAIT_SIGNAL) {
		interrupt_sigtimedwait(t);
	} else if (w.kind == WAIT_RETRY && t->progress && w.events) {
		call_return(t, (long)t->progress);
	} else if (always_restarts(&w)) {
		request_restart(t, ERESTARTNOINTR);
	} else if (may_restart(t, &w)) {
		request_restart(t, ERESTARTSYS);
	} else {
		wait_write_remaining(t, w.deadline_ns);
		call_return(t, -EINTR);
	}
}

/* --- Readiness --- */

bool wait_ready(struct thread *t)
{
	const struct wait *w = &t->wait;

	switch (w->kind) {
	case WAIT_DESCRIPTOR:
		return descriptor_ready(t, w->fd, w->events);
	case WAIT_RETRY:
		if (!w->events)
			return w->step != sched.steps;
		return descriptor_ready(t, w->fd, w->events);
	case WAIT_POLL:
	case WAIT_SELECT:
		return sched.hooks->finish_poll(t, false);
	case WAIT_INPUT:
		return turn.stdin_bytes_pending != 0;
	case WAIT_CHILD:
		return sched.hooks->child_ready(t);
	default:
		return false;
	}
}

static void finish_vfork(struct thread *t)
{
	if (call_finish(t) > 0)
		call_return(t, t->wait.child_id);
	else
		call_return(t, -EAGAIN);
}

/* A signal that has arrived during the stall must interrupt the call's own wait. */
static bool end_stall(struct thread *t)
{
	make_runnable(t);
	sched.steps++;
	if (t->wait.precedes_call)
		sched.hooks->start_call(t);
	if (t->wait.kind == WAIT_NONE)
		return true;
	signals_scan(t->process);
	return false;
}

/* Returns false if the thread has to keep waiting. */
static bool complete(struct thread *t)
{
	const enum wait_kind kind = t->wait.kind;
	const uint64_t deadline_ns = t->wait.deadline_ns;

	/* Another thread may have consumed what was ready.  A call that already has its result keeps it. */
	if (kind != WAIT_NONE && kind != WAIT_VFORK && !t->registers_dirty && !wait_ready(t)) {
		t->wait.ready = false;
		t->wait.signalled = false;
		return false;
	}
	make_runnable(t);
	if (kind == WAIT_VFORK)
		finish_vfork(t);
	else if (kind == WAIT_CHILD || kind == WAIT_INPUT || kind == WAIT_RETRY)
		sched.hooks->retry_call(t);
	/* A retry does not extend the deadline. */
	if (kind == WAIT_RETRY && t->wait.kind == WAIT_RETRY)
		t->wait.deadline_ns = earlier(t->wait.deadline_ns, deadline_ns);
	return t->wait.kind == WAIT_NONE;
}

/* A signal interrupts only a call that cannot complete.  Another thread may have received the signal meanwhile. */
bool wait_end(struct thread *t)
{
	const bool signalled = t->wait.signalled;

	pty_sync(t);
	if (t->wait.kind == WAIT_STALL)
		return end_stall(t);
	if (!complete(t) && signalled && signals_interrupt_wait(t))
		interrupt(t);
	return t->wait.kind == WAIT_NONE;
}

/* --- Timeouts --- */

static long retry_timeout_result(const struct thread *t)
{
	if (t->progress && t->wait.events)
		return (long)t->progress;
	if (is_message_queue(t))
		return -ETIMEDOUT;
	if (t->call.nr == SYS_connect && t->wait.events)
		return -EINPROGRESS;
	return -EAGAIN;
}

void wait_time_out(struct thread *t)
{
	const enum wait_kind kind = t->wait.kind;

	assert(t->wait.deadline_ns <= sched.now_ns);
	assert(kind != WAIT_NONE);
	assert(kind != WAIT_EXITED);
	/* The call's handlers run only once the thread is chosen. */
	if (kind == WAIT_STALL) {
		t->wait.ready = true;
		return;
	}
	make_runnable(t);
	switch (kind) {
	case WAIT_DISK:
		sched.hooks->finish_flush(t);
		break;
	case WAIT_FUTEX:
		call_return(t, -ETIMEDOUT);
		break;
	case WAIT_SIGNAL:
	case WAIT_INPUT:
		call_return(t, -EAGAIN);
		break;
	case WAIT_RETRY:
		call_return(t, retry_timeout_result(t));
		break;
	case WAIT_POLL:
	case WAIT_SELECT:
		sched.hooks->finish_poll(t, true);
		break;
	default:
		call_return(t, 0);              /* a sleep, epoll_wait, or a terminal's VTIME */
	}
}
