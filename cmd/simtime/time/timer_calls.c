/*
 * timer_calls: the calls for timerfds, POSIX timers and interval timers.
 *
 * The kernel knows none of these timers, so it returns the right error for a call that names no timer here.
 */
#include "cmd/simtime/kit/config.h"
#include "cmd/simtime/time/handlers.h"
#include "cmd/simtime/time/timer.h"

#include <errno.h>
#include <sys/eventfd.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <time.h>

/* An itimerspec or itimerval has the interval, and then the first expiration. */
enum { FIRST_OFFSET = offsetof(struct itimerspec, it_value) };

/* Completes the call with the timer's setting, at the optional address `at`. */
static void return_setting(struct thread *t, uint64_t at, const struct timer *m)
{
	const uint64_t unit_ns = m->kind == TIMER_INTERVAL ? 1000 : 1;
	const uint64_t left_ns = (timer_remaining(m) + unit_ns - 1) / unit_ns * unit_ns;
	const uint64_t setting[] = {
		m->every_ns / SECOND_NS, m->every_ns % SECOND_NS / unit_ns, left_ns / SECOND_NS, left_ns % SECOND_NS / unit_ns,
	};

	call_copy_optional(t, at, setting, sizeof(setting), 0);
}

static void get_time(struct thread *t, const struct timer *m)
{
	if (!m)
		return;
	count_clock_read(t);
	if (t->call.args[1])
		return_setting(t, t->call.args[1], m);
	else
		call_return(t, -EFAULT);
}

static void set_time(struct thread *t, struct timer *m)
{
	const uint64_t flags = t->call.args[1], at = t->call.args[2];
	const uint64_t first_ns = timespec_read(t, at + FIRST_OFFSET), every_ns = timespec_read(t, at);

	if (!m || !at || timespec_check(t, at) || timespec_check(t, at + FIRST_OFFSET))
		return;
	/* Setting a timerfd discards its unread expirations. */
	if (m->kind == TIMER_FD) {
		eventfd_clear(t, m->id);
		m->owed = 0;
	}
	return_setting(t, t->call.args[3], m);
	m->follows_wall = flags & TIMER_ABSTIME && clock_is_wall(m->clock);
	m->cancels = m->follows_wall && m->kind == TIMER_FD && flags & TFD_TIMER_CANCEL_ON_SET;
	timer_arm(m, first_ns, every_ns);
	if (first_ns && flags & TIMER_ABSTIME) {
		m->at_ns = first_ns;
		if (!m->follows_wall && !clock_counts_cpu(m->clock))
			m->at_ns = clock_deadline(m->clock, first_ns);
	}
	/* Linux reports an unread cancellation here, although it arms the timer. */
	if (first_ns && m->cancels && m->cancelled)
		call_return(t, -ECANCELED);
	m->cancelled = false;
}

/* --- timerfds --- */

static struct timer *timerfd_of(const struct thread *t)
{
	return timer_find_fd(t->process, (int)t->call.args[0]);
}

void sys_timerfd_create(struct thread *t)
{
	const int clock = (int)t->call.args[0];
	const uint64_t flags = t->call.args[1];
	int fd;

	if (!clock_has_timers(clock) || clock_counts_cpu(clock) || clock == CLOCK_TAI || flags & EFD_SEMAPHORE)
		return;
	fd = (int)call_execute(t, &(struct call){ SYS_eventfd2, { 0, flags } });
	if (fd < 0)
		return;
	timer_add(t->process, TIMER_FD, fd, clock)->eventfd = eventfd_identity(t->process, fd);
	descriptor_set_kind(t, fd, KIND_OTHER);
}

void sys_timerfd_settime(struct thread *t)
{
	if ((uint32_t)t->call.args[1] <= (TFD_TIMER_ABSTIME | TFD_TIMER_CANCEL_ON_SET))
		set_time(t, timerfd_of(t));
}

void sys_timerfd_gettime(struct thread *t)
{
	get_time(t, timerfd_of(t));
}

/* A read that has to wait is retried, because a step may cancel the timer meanwhile. */
bool timerfd_read(struct thread *t)
{
	const int fd = (int)t->call.args[0];
	struct timer *m;

	if (!timers_can_cancel() || (t->call.nr == SYS_read && t->call.args[2] < sizeof(uint64_t)))
		return false;
	m = timerfd_of(t);
	if (!m || !m->cancels)
		return false;
	if (m->cancelled) {
		eventfd_clear(t, fd);
		m->cancelled = false;
		m->owed = 0;
		call_return(t, -ECANCELED);
		return true;
	}
	if (!descriptor_blocks(t, fd) || descriptor_ready(t, fd, POLLIN))
		return false;
	wait_for_descriptor(t, fd, POLLIN);
	return true;
}

/* --- POSIX timers --- */

static struct timer *posix_timer_of(const struct thread *t)
{
	return timer_find(t->process, TIMER_POSIX, (int)t->call.args[0]);
}

static bool is_valid(const struct thread *t, const struct sigevent *event)
{
	const bool has_signal = event->sigev_signo >= 1 && event->sigev_signo <= 64;
	const struct thread *target;

	switch (event->sigev_notify) {
	case SIGEV_NONE:
		return true;
	case SIGEV_SIGNAL: case SIGEV_THREAD:
		return has_signal;
	case SIGEV_THREAD_ID:
		target = thread_find(tid_of(event->_sigev_un._tid));
		return has_signal && target && target->process == t->process;
	default:
		return false;
	}
}

void sys_timer_create(struct thread *t)
{
	static int next_id;
	const uint64_t event_at = t->call.args[1], id_at = t->call.args[2];
	const int clock = (int)t->call.args[0];
	struct sigevent event = { .sigev_signo = SIGALRM, .sigev_value.sival_ptr = (void *)(intptr_t)next_id };

	if (!clock_has_timers(clock) || (event_at && !tracee_read(t, event_at, &event, sizeof(event))))
		return;
	if (!is_valid(t, &event) || !tracee_write(t, id_at, &next_id, sizeof(next_id)))
		return;
	timer_add(t->process, TIMER_POSIX, next_id, clock)->event = event;
	next_id++;
	call_return(t, 0);
}

void sys_timer_settime(struct thread *t)
{
	set_time(t, posix_timer_of(t));
}

void sys_timer_gettime(struct thread *t)
{
	get_time(t, posix_timer_of(t));
}

void sys_timer_getoverrun(struct thread *t)
{
	const struct timer *m = posix_timer_of(t);

	if (m)
		call_return(t, (long)m->missed);
}

void sys_timer_delete(struct thread *t)
{
	struct timer *m = posix_timer_of(t);

	if (!m)
		return;
	call_return(t, 0);
	timer_release(m);
}

/* --- setitimer and alarm: times have microseconds --- */

static struct timer *interval_timer(const struct thread *t, int which)
{
	static const int signals[] = { SIGALRM, SIGVTALRM, SIGPROF };
	const int clock = which == ITIMER_REAL ? CLOCK_MONOTONIC : CLOCK_PROCESS_CPUTIME_ID;
	struct timer *m = timer_add(t->process, TIMER_INTERVAL, which, clock);

	m->event.sigev_signo = signals[which];
	return m;
}

void sys_setitimer(struct thread *t)
{
	const uint32_t which = (uint32_t)t->call.args[0];
	const uint64_t at = t->call.args[1];
	uint64_t first_ns = 0, every_ns = 0;
	struct timer *m;

	if (which > ITIMER_PROF || (at && (timeval_check(t, at) || timeval_check(t, at + FIRST_OFFSET))))
		return;
	if (at)
		first_ns = timeval_read(t, at + FIRST_OFFSET);
	if (first_ns)
		every_ns = timeval_read(t, at);
	m = interval_timer(t, (int)which);
	return_setting(t, t->call.args[2], m);
	timer_arm(m, first_ns, every_ns);
}

void sys_getitimer(struct thread *t)
{
	const uint32_t which = (uint32_t)t->call.args[0];

	count_clock_read(t);
	if (which <= ITIMER_PROF && t->call.args[1])
		return_setting(t, t->call.args[1], interval_timer(t, (int)which));
}

/* The remaining time is rounded to seconds, but not to 0. */
void sys_alarm(struct thread *t)
{
	struct timer *m = interval_timer(t, ITIMER_REAL);
	const uint64_t left_ns = timer_remaining(m);
	uint64_t left_s = (left_ns + SECOND_NS / 2) / SECOND_NS;

	if (left_ns && !left_s)
		left_s = 1;
	timer_arm(m, (uint32_t)t->call.args[0] * SECOND_NS, 0);
	call_return(t, (long)left_s);
}
