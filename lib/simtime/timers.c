/* timers: virtual timers.  A timer sends a signal, or is a timerfd, emulated by an eventfd that the tracer writes. */
#include "lib/simtime/inside.h"
#include "lib/base/err.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

enum timer_kind { TIMER_FD, TIMER_POSIX, TIMER_INTERVAL };

struct timer {
	struct timer *next;
	const struct process *process;
	enum timer_kind kind;
	int id;                         /* of a TIMER_FD, the descriptor */
	int counter;                    /* TIMER_FD: the eventfd's id, to find other descriptors of it */
	int clock;
	int signal, thread;             /* thread: the id of the only recipient; 0: any */
	uint64_t value;                 /* comes with the signal */
	uint64_t at_ns, every_ns;
	uint64_t missed;                /* expirations besides the last one */
	uint64_t owed;                  /* expirations not yet written to the eventfd */
};

static struct timer *timers;
static int last_id;

static struct timer *find(const struct process *p, enum timer_kind kind, int id)
{
	struct timer *m = timers;

	while (m && (m->process != p || m->kind != kind || m->id != id))
		m = m->next;
	return m;
}

static struct timer *add(const struct process *p, enum timer_kind kind, int id)
{
	struct timer *m = find(p, kind, id);

	if (m)
		return m;
	m = must_calloc(1, sizeof(*m));
	*m = (struct timer){ .next = timers, .process = p, .kind = kind, .id = id, .at_ns = NEVER };
	return timers = m;
}

/* Returns the kernel's id of an eventfd plus 1, because ids start at 0.  Returns 0 for any other descriptor. */
static int counter_of(const struct process *p, int fd)
{
	char text[512];

	kernel_text(text, sizeof(text), KERNEL_PATH("/proc/%d/fdinfo/%d", p->pid, fd));
	return strstr(text, "eventfd-id:") ? (int)kernel_number(text, "eventfd-id:", 10) + 1 : 0;
}

static struct timer *find_fd(const struct process *p, int fd)
{
	struct timer *m = find(p, TIMER_FD, fd);
	int counter = m || !timers ? 0 : counter_of(p, fd);

	if (counter)
		for (m = timers; m && (m->kind != TIMER_FD || m->counter != counter); m = m->next)
			;
	return m;
}

/* After a close or an exit, moves the timer to another descriptor of the same eventfd.  False: there is none. */
static bool move(struct timer *m)
{
	const struct process *from = m->process;
	int but = m->id;

	for (const struct process *p = sim.processes; p; p = p->next) {
		DIR *dir = p->ended || !m->counter ? NULL : opendir(KERNEL_PATH("/proc/%d/fd", p->pid));
		const struct dirent *entry;

		while (dir && (entry = readdir(dir))) {
			int fd = atoi(entry->d_name);

			if ((p == from && fd == but) || counter_of(p, fd) != m->counter)
				continue;
			m->process = p;
			m->id = fd;
			closedir(dir);
			return true;
		}
		if (dir)
			closedir(dir);
	}
	return false;
}

static void forget(struct timer **at)
{
	struct timer *m = *at;

	*at = m->next;
	free(m);
}

void timers_forget(const struct process *p, int fd)
{
	for (struct timer **at = &timers; *at;) {
		if ((*at)->process == p && (fd < 0 || ((*at)->kind == TIMER_FD && (*at)->id == fd)) &&
		    ((*at)->kind != TIMER_FD || !move(*at)))
			forget(at);
		else
			at = &(*at)->next;
	}
}

/* Interval timers survive exec, and so do timerfds that are still open.  POSIX timers do not. */
void timers_exec(const struct process *p)
{
	for (struct timer **at = &timers, *m; (m = *at);) {
		if (m->process == p && (m->kind == TIMER_POSIX ||
		    (m->kind == TIMER_FD && access(KERNEL_PATH("/proc/%d/fd/%d", p->pid, m->id), F_OK) && !move(m))))
			forget(at);
		else
			at = &m->next;
	}
}

uint64_t timers_due(void)
{
	uint64_t due = NEVER;

	for (const struct timer *m = timers; m; m = m->next)
		if (m->at_ns < due)
			due = m->at_ns;
	return due;
}

/* --- Expirations --- */

static void ring(struct timer *m, uint64_t count)
{
	siginfo_t info = { .si_signo = m->signal, .si_code = SI_TIMER };

	if (m->kind == TIMER_FD) {
		m->owed += count;
		return;
	}
	m->missed = count - 1;
	info.si_timerid = m->id;
	info.si_overrun = (int)m->missed;
	memcpy(&info.si_value, &m->value, sizeof(m->value));
	if (m->thread)
		syscall(SYS_rt_tgsigqueueinfo, m->process->pid, tid_of(m->thread), m->signal, &info);
	else
		syscall(SYS_rt_sigqueueinfo, m->process->pid, m->signal, &info);
	signals_look(m->process);
}

void timers_ring(void)
{
	signals_arrived();
	for (struct timer *m = timers; m; m = m->next) {
		uint64_t count = 1;

		if (m->at_ns <= sim.now_ns) {
			if (m->every_ns)
				count += (sim.now_ns - m->at_ns) / m->every_ns;
			m->at_ns = m->every_ns ? m->at_ns + count * m->every_ns : NEVER;
			ring(m, count);
		}
		if (m->owed && counter_add(m->process, m->id, m->owed)) {
			m->owed = 0;
			sim.changed = true;
		}
	}
}

/* --- timerfds and POSIX timers: an itimerspec has the interval, then the first expiration --- */

static void show(const struct thread *t, uint64_t at, const struct timer *m)
{
	if (!at)
		return;
	clock_put_timespec(t, at, m->every_ns);
	clock_put_timespec(t, at + 16, m->at_ns == NEVER ? 0 : m->at_ns > sim.now_ns ? m->at_ns - sim.now_ns : 1);
}

static void set(const struct thread *t, struct timer *m, uint64_t from, bool absolute)
{
	uint64_t first = clock_get_timespec(t, from + 16);

	m->every_ns = clock_get_timespec(t, from);
	m->at_ns = !first ? NEVER : absolute ? clock_deadline(m->clock, first) : clock_after(first);
}

/* Returns the timer that the thread's call names, or NULL. */
static struct timer *timer_of(const struct thread *t)
{
	bool is_fd = t->call.nr == SYS_timerfd_settime || t->call.nr == SYS_timerfd_gettime;
	int id = (int)t->call.a[0];

	return is_fd ? find_fd(t->process, id) : find(t->process, TIMER_POSIX, id);
}

static void on_settime(struct thread *t)
{
	const uint64_t *a = t->call.a;
	struct timer *m = timer_of(t);

	if (!m) {
		call_answer(t, -EINVAL);
		return;
	}
	show(t, a[3], m);
	/* Setting a timerfd discards its unread expirations. */
	if (m->kind == TIMER_FD) {
		counter_clear(t, m->id);
		m->owed = 0;
	}
	set(t, m, a[2], a[1] & TIMER_ABSTIME);
	call_answer(t, 0);
}

static void on_gettime(struct thread *t)
{
	const struct timer *m = timer_of(t);

	if (m)
		show(t, t->call.a[1], m);
	call_answer(t, m ? 0 : -EINVAL);
}

static void on_timerfd_create(struct thread *t)
{
	const struct call c = { SYS_eventfd2, { 0, t->call.a[1] & (EFD_CLOEXEC | EFD_NONBLOCK) } };
	long fd = call_make(t, &c);
	struct timer *m;

	if (fd < 0)
		return;
	m = add(t->process, TIMER_FD, (int)fd);
	m->clock = (int)t->call.a[0];
	m->counter = counter_of(t->process, (int)fd);
	descriptor_found(t, (int)fd, KIND_OTHER);
}

static void on_timer_create(struct thread *t)
{
	struct { uint64_t value; int signal, notify, thread; } how = { .signal = SIGALRM };
	struct timer *m = add(t->process, TIMER_POSIX, last_id++);

	m->clock = (int)t->call.a[0];
	how.value = (uint64_t)m->id;
	if (t->call.a[1])
		tracee_get(t, t->call.a[1], &how, 20);
	m->signal = how.notify == SIGEV_NONE ? 0 : how.signal;
	m->thread = how.notify == SIGEV_THREAD_ID ? how.thread : 0;
	m->value = how.value;
	tracee_put(t, t->call.a[2], &m->id, sizeof(m->id));
	call_answer(t, 0);
}

static void on_timer_delete(struct thread *t)
{
	const struct timer *m = timer_of(t);
	struct timer **at = &timers;

	while (m && *at != m)
		at = &(*at)->next;
	if (m)
		forget(at);
	call_answer(t, m ? 0 : -EINVAL);
}

static void on_timer_getoverrun(struct thread *t)
{
	const struct timer *m = timer_of(t);

	call_answer(t, m ? (long)m->missed : -EINVAL);
}

/* --- setitimer and alarm: times have microseconds --- */

static void show_interval(const struct thread *t, uint64_t at, const struct timer *m)
{
	uint64_t left = m->at_ns == NEVER ? 0 : m->at_ns > sim.now_ns + 1000 ? m->at_ns - sim.now_ns : 1000;

	clock_put_timeval(t, at, m->every_ns);
	clock_put_timeval(t, at ? at + 16 : 0, left);
}

static struct timer *interval(const struct thread *t, int which)
{
	static const int signals[] = { SIGALRM, SIGVTALRM, SIGPROF };
	struct timer *m = add(t->process, TIMER_INTERVAL, which);

	m->signal = signals[which];
	return m;
}

static void on_setitimer(struct thread *t)
{
	const uint64_t *a = t->call.a;
	struct timer *m;
	uint64_t first;

	if (a[0] > 2) {
		call_answer(t, -EINVAL);
		return;
	}
	m = interval(t, (int)a[0]);
	show_interval(t, a[2], m);
	first = a[1] ? clock_get_timeval(t, a[1] + 16) : 0;
	m->every_ns = a[1] ? clock_get_timeval(t, a[1]) : 0;
	m->at_ns = first ? clock_after(first) : NEVER;
	call_answer(t, 0);
}

static void on_getitimer(struct thread *t)
{
	if (t->call.a[0] <= 2)
		show_interval(t, t->call.a[1], interval(t, (int)t->call.a[0]));
	call_answer(t, t->call.a[0] <= 2 ? 0 : -EINVAL);
}

static void on_alarm(struct thread *t)
{
	struct timer *m = interval(t, ITIMER_REAL);
	uint64_t left = m->at_ns == NEVER ? 0 : m->at_ns > sim.now_ns ? m->at_ns - sim.now_ns : 1;

	m->every_ns = 0;
	m->at_ns = t->call.a[0] ? clock_after((uint32_t)t->call.a[0] * SECOND_NS) : NEVER;
	call_answer(t, (long)((left + SECOND_NS - 1) / SECOND_NS));
}

const struct handler timer_calls[] = {
	{ SYS_timerfd_create, on_timerfd_create }, { SYS_timerfd_settime, on_settime },
	{ SYS_timerfd_gettime, on_gettime }, { SYS_timer_create, on_timer_create },
	{ SYS_timer_settime, on_settime }, { SYS_timer_gettime, on_gettime },
	{ SYS_timer_delete, on_timer_delete }, { SYS_timer_getoverrun, on_timer_getoverrun },
	{ SYS_setitimer, on_setitimer }, { SYS_getitimer, on_getitimer },
#ifdef __x86_64__
	{ SYS_alarm, on_alarm },
#endif
	{ 0, NULL },
};
