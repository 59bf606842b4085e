/* timers: virtual timers.  A timer sends a signal, or is a timerfd, emulated by an eventfd that the tracer writes. */
#include "lib/simtime/linux.h"
#include "lib/simtime/signals.h"
#include "lib/simtime/copies.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

enum timer_kind { TIMER_FD, TIMER_POSIX, TIMER_INTERVAL };
enum { UNMAPPED = 1 };                  /* an address, for a NULL that is not optional */

struct timer {
	struct timer *next;
	const struct process *process;
	enum timer_kind kind;
	int id;                         /* of a TIMER_FD, the descriptor */
	int counter;                    /* TIMER_FD: the eventfd's id, to find other descriptors of it */
	int clock;
	bool follows_wall;              /* it was set to an absolute time of the wall clock */
	bool cancels, cancelled;        /* TFD_TIMER_CANCEL_ON_SET; a step has occurred that no call has reported */
	struct sigevent event;          /* signal 0: none */
	uint64_t at_ns, every_ns;       /* in the time of now_of */
	uint64_t missed;                /* the overrun of the last delivered signal */
	uint64_t owed;                  /* expirations not yet written to the eventfd, or delivered as a signal */
};

static struct timer *timers;
static int last_id;
static uint64_t retry_ns = NEVER;

static struct timer *find(const struct process *p, enum timer_kind kind, int id)
{
	struct timer *m = timers;

	while (m && (m->process != p || m->kind != kind || m->id != id))
		m = m->next;
	return m;
}

static struct timer *add(const struct process *p, enum timer_kind kind, int id, int clock)
{
	struct timer *m = find(p, kind, id);

	if (!m) {
		m = must_malloc(sizeof(*m));
		*m = (struct timer){ .next = timers, .process = p, .kind = kind, .id = id, .at_ns = NEVER };
		timers = m;
	}
	m->clock = clock;
	return m;
}

/* Returns the kernel's id of an eventfd plus 1, because ids start at 0.  Returns 0 for any other descriptor. */
static int counter_of(const struct process *p, int fd)
{
	char text[512];

	kernel_text(text, sizeof(text), KERNEL_PATH("/proc/%d/fdinfo/%d", p->pid, fd));
	return strstr(text, "eventfd-id:") ? (int)kernel_number(text, "eventfd-id:", 10) + 1 : 0;
}

/* A descriptor of unknown kind is closed without a stop (spared.c), which its timer would outlive. */
static void watch_close(const struct timer *m)
{
	for (const struct thread *t = sim.threads; t; t = t->next)
		if (t->process == m->process)
			descriptor_found(t, m->id, KIND_OTHER);
}

/* After a close or an exit, moves a timerfd to another descriptor of the same eventfd.  False: it must go. */
static bool move(struct timer *m)
{
	const struct process *from = m->process;
	int but = m->id;
	bool found = false;

	for (const struct process *p = sim.processes; p && m->counter && !found; p = p->next) {
		DIR *dir = p->ended ? NULL : opendir(KERNEL_PATH("/proc/%d/fd", p->pid));

		for (const struct dirent *entry; dir && !found && (entry = readdir(dir));) {
			m->process = p;
			m->id = atoi(entry->d_name);
			found = (p != from || m->id != but) && counter_of(p, m->id) == m->counter;
		}
		if (dir)
			closedir(dir);
	}
	return found;
}

static void forget(struct timer *m)
{
	struct timer **at = &timers;

	if (move(m)) {
		watch_close(m);
		return;
	}
	while (*at != m)
		at = &(*at)->next;
	*at = m->next;
	free(m);
}

void timers_close(const struct process *p, unsigned first, unsigned last)
{
	for (struct timer *m = timers, *next; m; m = next) {
		next = m->next;
		if (m->process == p && m->kind == TIMER_FD && (unsigned)m->id >= first && (unsigned)m->id <= last)
			forget(m);
	}
}

bool timers_have(const struct process *p, int fd)
{
	return find(p, TIMER_FD, fd);
}

void timers_exit(const struct process *p)
{
	for (struct timer *m = timers, *next; m; m = next) {
		next = m->next;
		if (m->process == p)
			forget(m);
	}
}

/* Interval timers survive exec, and so do timerfds that are still open.  POSIX timers do not. */
void timers_exec(const struct process *p)
{
	for (struct timer *m = timers, *next; m; m = next) {
		next = m->next;
		if (m->process == p && (m->kind == TIMER_POSIX ||
		    (m->kind == TIMER_FD && access(KERNEL_PATH("/proc/%d/fd/%d", p->pid, m->id), F_OK))))
			forget(m);
		else if (m->process == p && m->kind == TIMER_FD)
			watch_close(m);
	}
}

/* A timer of CPU time stands still while all threads wait.  A step of the wall clock moves only absolute timers. */
static uint64_t now_of(const struct timer *m)
{
	if (m->follows_wall)
		return clock_wall();
	return sim.now_ns - (clock_counts_cpu(m->clock) ? sim.slept_ns : 0);
}

static uint64_t left_of(const struct timer *m)
{
	return m->at_ns == NEVER ? 0 : m->at_ns > now_of(m) ? m->at_ns - now_of(m) : 1;
}

/* Disarms the timer if `ns` is 0. */
static void arm(struct timer *m, uint64_t ns, uint64_t every_ns)
{
	m->every_ns = every_ns;
	m->at_ns = !ns || ns == NEVER ? NEVER : now_of(m) + ns;
}

void timers_retry(uint64_t after_ns)
{
	retry_ns = earlier(retry_ns, clock_after(after_ns));
}

uint64_t timers_due(void)
{
	const struct thread *runs = sim.threads;
	uint64_t due = retry_ns;

	while (timers && runs && runs->wait.kind != WAIT_NONE)
		runs = runs->next;
	for (const struct timer *m = timers; m; m = m->next)
		if (m->at_ns != NEVER && (runs || !clock_counts_cpu(m->clock)))
			due = earlier(due, clock_after(later(m->at_ns, now_of(m)) - now_of(m)));
	return due;
}

/* --- Expirations --- */

void timers_delivered(const struct process *p, siginfo_t *info)
{
	struct timer *m = find(p, TIMER_POSIX, info->si_timerid);

	if (info->si_timerid < 0)
		*info = (siginfo_t){ .si_signo = info->si_signo, .si_code = SI_KERNEL };
	if (!m || !m->owed)
		return;
	m->missed = earlier(m->owed - 1, INT32_MAX);
	m->owed = 0;
	info->si_overrun = (int)m->missed;
}

/* A timer has at most one pending signal.  Further expirations count as its overrun. */
static void ring(struct timer *m, uint64_t count)
{
	const int signal = m->event.sigev_notify == SIGEV_NONE ? 0 : m->event.sigev_signo;
	siginfo_t info = { .si_signo = signal, .si_code = SI_TIMER, .si_value = m->event.sigev_value };

	if (!signal || (m->kind == TIMER_POSIX && m->owed && signals_pending(m->process, signal))) {
		m->owed += count;
		return;
	}
	m->owed = count;
	info.si_timerid = m->kind == TIMER_POSIX ? m->id : -1;
	if (m->event.sigev_notify == SIGEV_THREAD_ID)
		syscall(SYS_rt_tgsigqueueinfo, m->process->pid, tid_of(m->event._sigev_un._tid), signal, &info);
	else
		syscall(SYS_rt_sigqueueinfo, m->process->pid, signal, &info);
	signals_look(m->process);
}

void timers_ring(void)
{
	signals_arrived();
	if (retry_ns <= sim.now_ns) {
		retry_ns = NEVER;
		sim.taken++;
		sim.changed = true;
	}
	for (struct timer *m = timers; m; m = m->next) {
		uint64_t count = 1;

		if (m->at_ns <= now_of(m)) {
			if (m->every_ns)
				count += (now_of(m) - m->at_ns) / m->every_ns;
			m->at_ns = m->every_ns && m->every_ns != NEVER ? m->at_ns + count * m->every_ns : NEVER;
			ring(m, count);
		}
		if (m->kind == TIMER_FD && m->owed && counter_add(m->process, m->id, m->owed)) {
			m->owed = 0;
			sim.changed = true;
		}
	}
}

void timers_step(void)
{
	for (struct timer *m = timers; m; m = m->next) {
		m->cancelled = m->cancels;
		m->owed += m->cancels;
	}
}

/* --- timerfds and POSIX timers: an itimerspec has the interval, then the first expiration --- */

/* Returns the timer's setting as the call's result, to the optional address `at`. */
static void show(struct thread *t, uint64_t at, const struct timer *m)
{
	const uint64_t unit = m->kind == TIMER_INTERVAL ? 1000 : 1, left = (left_of(m) + unit - 1) / unit * unit;
	const uint64_t setting[] = {
		m->every_ns / SECOND_NS, m->every_ns % SECOND_NS / unit, left / SECOND_NS, left % SECOND_NS / unit,
	};

	call_reply(t, at, setting, at ? sizeof(setting) : 0, 0);
}

/* Returns the timer that the thread's call names, or NULL.  The kernel knows no timer, and so gives the error. */
static struct timer *timer_of(const struct thread *t)
{
	const long nr = t->call.nr;
	const bool is_fd = nr == SYS_timerfd_settime || nr == SYS_timerfd_gettime || nr == SYS_read || nr == SYS_readv;
	struct timer *m = find(t->process, is_fd ? TIMER_FD : TIMER_POSIX, (int)t->call.a[0]);
	const int counter = m || !is_fd || !timers ? 0 : counter_of(t->process, (int)t->call.a[0]);

	for (struct timer *other = timers; counter && other && !m; other = other->next)
		if (other->counter == counter)
			m = other;
	return m;
}

/* A read that has to wait is retried, because a step may cancel the timer meanwhile. */
bool timerfd_read(struct thread *t)
{
	const int fd = (int)t->call.a[0];
	struct timer *m = timers;

	while (m && !m->cancels)
		m = m->next;
	if (!m || !(m = timer_of(t)) || !m->cancels || (t->call.nr == SYS_read && t->call.a[2] < sizeof(uint64_t)))
		return false;
	if (m->cancelled) {
		counter_clear(t, fd);
		m->cancelled = false;
		m->owed = 0;
		call_answer(t, -ECANCELED);
		return true;
	}
	if (!descriptor_blocks(t, fd) || descriptor_ready(t, fd, POLLIN))
		return false;
	transfer_wait(t, fd, POLLIN);
	return true;
}

static void on_settime(struct thread *t)
{
	const uint64_t *a = t->call.a;
	struct timer *m = timer_of(t);
	uint64_t first = clock_get_timeout(t, a[2] + 16), every = clock_get_timeout(t, a[2]);

	if (!m || !a[2] || (m->kind == TIMER_FD && (uint32_t)a[1] > (TFD_TIMER_ABSTIME | TFD_TIMER_CANCEL_ON_SET)) ||
	    clock_check(t, a[2], 1) || clock_check(t, a[2] + 16, 1))
		return;
	/* Setting a timerfd discards its unread expirations. */
	if (m->kind == TIMER_FD) {
		counter_clear(t, m->id);
		m->owed = 0;
	}
	show(t, a[3], m);
	m->follows_wall = a[1] & TIMER_ABSTIME && clock_is_wall(m->clock);
	m->cancels = m->follows_wall && m->kind == TIMER_FD && a[1] & TFD_TIMER_CANCEL_ON_SET;
	arm(m, first, every);
	if (first && a[1] & TIMER_ABSTIME)
		m->at_ns = m->follows_wall || clock_counts_cpu(m->clock) ? first : clock_deadline(m->clock, first);
	/* Linux reports an unread cancellation here, although it arms the timer. */
	if (first && m->cancels && m->cancelled)
		call_answer(t, -ECANCELED);
	m->cancelled = false;
}

static void on_timerfd_create(struct thread *t)
{
	const struct call c = { SYS_eventfd2, { 0, t->call.a[1] } };
	const int clock = (int)t->call.a[0];
	long fd;

	if (!clock_has_timers(clock) || clock_counts_cpu(clock) || clock == CLOCK_TAI || c.a[1] & EFD_SEMAPHORE ||
	    (fd = call_make(t, &c)) < 0)
		return;
	add(t->process, TIMER_FD, (int)fd, clock)->counter = counter_of(t->process, (int)fd);
	descriptor_found(t, (int)fd, KIND_OTHER);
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

static void on_timer_create(struct thread *t)
{
	struct sigevent event = { .sigev_signo = SIGALRM, .sigev_value.sival_ptr = (void *)(intptr_t)last_id };
	const int clock = (int)t->call.a[0];

	if (!clock_has_timers(clock) || (t->call.a[1] && !tracee_get(t, t->call.a[1], &event, sizeof(event))) ||
	    !is_valid(t, &event) || !tracee_store(t, t->call.a[2], &last_id, sizeof(last_id)))
		return;
	add(t->process, TIMER_POSIX, last_id++, clock)->event = event;
	call_answer(t, 0);
}

/* Handles timer_gettime and timerfd_gettime, timer_getoverrun, and timer_delete. */
static void on_timer(struct thread *t)
{
	struct timer *m = timer_of(t);

	if (m && (t->call.nr == SYS_timer_delete || t->call.nr == SYS_timer_getoverrun))
		call_answer(t, t->call.nr == SYS_timer_delete ? 0 : (long)m->missed);
	else if (m)
		show(t, t->call.a[1] ? t->call.a[1] : UNMAPPED, m);
	if (m && t->call.nr == SYS_timer_delete)
		forget(m);
}

/* --- setitimer and alarm: times have microseconds --- */

static struct timer *interval(const struct thread *t, int which)
{
	static const int signals[] = { SIGALRM, SIGVTALRM, SIGPROF };
	const int clock = which == ITIMER_REAL ? CLOCK_MONOTONIC : CLOCK_PROCESS_CPUTIME_ID;
	struct timer *m = add(t->process, TIMER_INTERVAL, which, clock);

	m->event.sigev_signo = signals[which];
	return m;
}

static void on_setitimer(struct thread *t)
{
	const uint64_t *a = t->call.a;
	const uint64_t first = a[1] ? clock_get_timeval(t, a[1] + 16) : 0;
	const uint64_t every = first ? clock_get_timeval(t, a[1]) : 0;
	struct timer *m;

	if ((uint32_t)a[0] > ITIMER_PROF || (a[1] && (clock_check(t, a[1], 1000) || clock_check(t, a[1] + 16, 1000))))
		return;
	m = interval(t, (int)a[0]);
	show(t, a[2], m);
	arm(m, first, every);
}

static void on_getitimer(struct thread *t)
{
	if ((uint32_t)t->call.a[0] <= ITIMER_PROF && t->call.a[1])
		show(t, t->call.a[1], interval(t, (int)t->call.a[0]));
}

/* The remaining time is rounded to seconds, but not to 0. */
static void on_alarm(struct thread *t)
{
	struct timer *m = interval(t, ITIMER_REAL);
	uint64_t left = left_of(m);

	arm(m, (uint32_t)t->call.a[0] * SECOND_NS, 0);
	call_answer(t, left && left < SECOND_NS ? 1 : (long)((left + SECOND_NS / 2) / SECOND_NS));
}

const struct handler timer_calls[] = {
	{ SYS_timerfd_create, on_timerfd_create }, { SYS_timerfd_settime, on_settime },
	{ SYS_timerfd_gettime, on_timer }, { SYS_timer_create, on_timer_create },
	{ SYS_timer_settime, on_settime }, { SYS_timer_gettime, on_timer },
	{ SYS_timer_delete, on_timer }, { SYS_timer_getoverrun, on_timer },
	{ SYS_setitimer, on_setitimer }, { SYS_getitimer, on_getitimer },
	{ SYS_alarm, on_alarm },
	{ 0, NULL },
};
