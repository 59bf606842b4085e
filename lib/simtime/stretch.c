/*
 * stretch: makes polling loops cheap under netfault.
 *
 * A poll is a wait of at most POLL_NS or look_ns: an empty poll or read, a yield, or a very short sleep.  After
 * POLLS_FREE polls in a row, each further poll of a thread lasts a quarter longer than the one before, up to
 * stretch_max_ns.  Input and output undo the growth, so only the program's timers become late.
 */
#include "lib/simtime/inside.h"
#include "lib/base/clock.h"

enum {
	POLL_NS = 50000,                /* Linux's timer slack: a shorter sleep is no more precise on a real machine */
	POLLS_FREE = 200,
	POLLS_OF_LOOP = 100000,         /* an event loop that can block polls only while it has work to do */
};

/* --- Go's runtime on a host --- */

enum { MONITOR_NS = 20000, MONITOR_BUSY_NS = 250000, MONITOR_IDLE_NS = 50000000, MS_NS = 1000000 };

/* In any wait but these two, a thread of a Go program may keep other goroutines from running. */
static bool blocks_goroutines(const struct thread *t)
{
	return t->wait.kind != WAIT_NONE && t->call.nr != SYS_futex && t->call.nr != SYS_epoll_pwait && !t->monitors;
}

/*
 * Go's monitor thread sleeps for 20 us at a time, which would be half of all stops.  Its job is to notice a blocked
 * thread, so it sleeps long until there is one.  Go also rounds the timeout of epoll down to milliseconds, and then
 * waits a second time for the rest.  One more millisecond saves that.
 */
static uint64_t calm_go(struct thread *t, uint64_t deadline_ns)
{
	bool busy = false;

	t->monitors = t->call.nr == SYS_nanosleep && !t->call.a[1] && deadline_ns == clock_after(MONITOR_NS);
	for (struct thread *o = sim.threads; o; o = o->next) {
		if (o->process != t->process)
			continue;
		busy |= blocks_goroutines(o);
		if (o->monitors && o->wait.kind == WAIT_TIME && blocks_goroutines(t))
			o->wait.deadline_ns = earlier(o->wait.deadline_ns, clock_after(MONITOR_BUSY_NS));
	}
	if (t->monitors)
		return clock_after(busy ? MONITOR_BUSY_NS : MONITOR_IDLE_NS);
	if (t->call.nr == SYS_epoll_pwait && t->call.a[2] == GO_EVENTS && (int)t->call.a[3] > 1)
		return deadline_ns + MS_NS;
	return deadline_ns;
}

/* --- Polling loops --- */

uint64_t stretch_deadline(struct thread *t, enum wait_kind kind, uint64_t deadline_ns)
{
	const uint64_t near = sim.look_ns > POLL_NS ? sim.look_ns : POLL_NS;

	if (sim.host)
		deadline_ns = calm_go(t, deadline_ns);
	/* A deadline in the distant past belongs to a periodic timer that is catching up. */
	if (deadline_ns > clock_after(near) || deadline_ns + near < sim.now_ns) {
		if (kind == WAIT_POLL || kind == WAIT_SELECT || kind == WAIT_DESCRIPTOR)
			t->polls = -POLLS_OF_LOOP;
		t->polls = t->polls < 0 ? t->polls : 0;
		t->stretch_ns = 0;
	} else if (++t->polls > POLLS_FREE) {
		t->stretch_ns = earlier(t->stretch_ns ? t->stretch_ns * 5 / 4 : sim.look_ns, sim.stretch_max_ns);
		if (clock_after(t->stretch_ns) > deadline_ns)
			deadline_ns = sim.stretched_ns = clock_after(t->stretch_ns);
	}
	return deadline_ns;
}

void stretch_undo(void)
{
	for (struct thread *t = sim.threads; t; t = t->next) {
		if (t->stretch_ns > POLL_NS && t->wait.deadline_ns != NEVER && sim.stretch_max_ns > sim.look_ns)
			t->wait.deadline_ns = earlier(t->wait.deadline_ns, clock_after(POLL_NS));
		t->stretch_ns = 0;
	}
}
