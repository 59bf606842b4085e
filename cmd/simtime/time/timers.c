/* timers: the list of timers, their lifetimes and their expirations. */
#include "cmd/simtime/kit/config.h"
#include "cmd/simtime/time/timer.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"

#include <dirent.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

static struct timer *timers;
static uint64_t retry_ns = NEVER;

struct timer *timer_find(const struct process *p, enum timer_kind kind, int id)
{
	struct timer *m = timers;

	while (m && (m->process != p || m->kind != kind || m->id != id))
		m = m->next;
	return m;
}

struct timer *timer_find_fd(const struct process *p, int fd)
{
	struct timer *m = timer_find(p, TIMER_FD, fd);
	int eventfd;

	if (m || !timers)
		return m;
	eventfd = eventfd_identity(p, fd);
	if (!eventfd)
		return nullptr;
	m = timers;
	while (m && m->eventfd != eventfd)
		m = m->next;
	return m;
}

bool timers_can_cancel(void)
{
	for (const struct timer *m = timers; m; m = m->next)
		if (m->cancels)
			return true;
	return false;
}

struct timer *timer_add(const struct process *p, enum timer_kind kind, int id, int clock)
{
	struct timer *m = timer_find(p, kind, id);

	if (!m) {
		m = must_malloc(sizeof(*m));
		*m = (struct timer){ .next = timers, .process = p, .kind = kind, .id = id, .at_ns = NEVER };
		timers = m;
	}
	m->clock = clock;
	return m;
}

/* A descriptor of unknown kind is closed without a stop (the fast path), which its timer would outlive. */
static void watch_close(const struct timer *m)
{
	for (const struct thread *t = tasks.threads; t; t = t->next)
		if (t->process == m->process)
			descriptor_set_kind(t, m->id, KIND_OTHER);
}

/* Returns a descriptor of the process for this eventfd, other than `except`; or -1. */
static int find_descriptor(const struct process *p, int eventfd, int except)
{
	DIR *dir = opendir(PROCFS_PATH("/proc/%d/fd", p->pid));
	int found = -1;

	if (!dir)
		return -1;
	for (const struct dirent *entry; found < 0 && (entry = readdir(dir));) {
		const int fd = atoi(entry->d_name);

		if (fd != except && eventfd_identity(p, fd) == eventfd)
			found = fd;
	}
	closedir(dir);
	return found;
}

/* After a close or an exit, moves a timerfd to another descriptor of the same eventfd.  False: there is none. */
static bool move(struct timer *m)
{
	if (!m->eventfd)
		return false;
	for (const struct process *p = tasks.processes; p; p = p->next) {
		int fd;

		if (p->exited)
			continue;
		fd = find_descriptor(p, m->eventfd, p == m->process ? m->id : -1);
		if (fd >= 0) {
			m->process = p;
			m->id = fd;
			return true;
		}
	}
	return false;
}

void timer_release(struct timer *m)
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
			timer_release(m);
	}
}

bool timers_have(const struct process *p, int fd)
{
	return timer_find(p, TIMER_FD, fd);
}

void timers_exit(const struct process *p)
{
	for (struct timer *m = timers, *next; m; m = next) {
		next = m->next;
		if (m->process == p)
			timer_release(m);
	}
}

/* Interval timers survive exec, and so do timerfds that are still open.  POSIX timers do not. */
void timers_exec(const struct process *p)
{
	for (struct timer *m = timers, *next; m; m = next) {
		next = m->next;
		if (m->process != p || m->kind == TIMER_INTERVAL)
			continue;
		if (m->kind == TIMER_FD && !access(PROCFS_PATH("/proc/%d/fd/%d", p->pid, m->id), F_OK))
			watch_close(m);
		else
			timer_release(m);
	}
}

/* A timer of CPU time stands still while all threads wait.  A step of the wall clock moves only absolute timers. */
static uint64_t now_of(const struct timer *m)
{
	if (m->follows_wall)
		return clock_wall();
	if (clock_counts_cpu(m->clock))
		return clock_cpu();
	return sched.now_ns;
}

uint64_t timer_remaining(const struct timer *m)
{
	if (m->at_ns == NEVER)
		return 0;
	if (m->at_ns <= now_of(m))
		return 1;
	return m->at_ns - now_of(m);
}

void timer_arm(struct timer *m, uint64_t ns, uint64_t every_ns)
{
	m->every_ns = every_ns;
	m->at_ns = NEVER;
	if (ns && ns != NEVER)
		m->at_ns = now_of(m) + ns;
}

void timers_retry(uint64_t after_ns)
{
	retry_ns = earlier(retry_ns, deadline_after(after_ns));
}

uint64_t timers_due(void)
{
	const struct thread *runs = tasks.threads;
	uint64_t due = retry_ns;

	while (timers && runs && runs->wait.kind != WAIT_NONE)
		runs = runs->next;
	for (const struct timer *m = timers; m; m = m->next)
		if (m->at_ns != NEVER && (runs || !clock_counts_cpu(m->clock)))
			due = earlier(due, deadline_after(later(m->at_ns, now_of(m)) - now_of(m)));
	return due;
}

/* --- Expirations --- */

void timers_delivered(const struct process *p, siginfo_t *info)
{
	struct timer *m = timer_find(p, TIMER_POSIX, info->si_timerid);

	if (info->si_timerid < 0)
		*info = (siginfo_t){ .si_signo = info->si_signo, .si_code = SI_KERNEL };
	if (!m || !m->owed)
		return;
	m->missed = MIN(m->owed - 1, INT32_MAX);
	m->owed = 0;
	info->si_overrun = (int)m->missed;
}

/* A timer has at most one pending signal.  Further expirations count as its overrun. */
static void expire(struct timer *m, uint64_t count)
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
	signals_scan(m->process);
}

/* Moves a due timer to its next expiration, and returns the number of expirations that have passed. */
static uint64_t rearm(struct timer *m)
{
	uint64_t count;

	if (!m->every_ns || m->every_ns == NEVER) {
		m->at_ns = NEVER;
		return 1;
	}
	count = 1 + (now_of(m) - m->at_ns) / m->every_ns;
	m->at_ns += count * m->every_ns;
	return count;
}

void timers_run(void)
{
	if (retry_ns <= sched.now_ns) {
		retry_ns = NEVER;
		sched.steps++;
		sched.fds_changed = true;
	}
	for (struct timer *m = timers; m; m = m->next) {
		if (m->at_ns <= now_of(m))
			expire(m, rearm(m));
		if (m->kind == TIMER_FD && m->owed && eventfd_add(m->process, m->id, m->owed)) {
			m->owed = 0;
			sched.fds_changed = true;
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
