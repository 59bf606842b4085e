/*
 * stretch: makes polling loops cheap under netfault.
 *
 * A poll is a wait of at most POLL_NS or look_ns: an empty poll or read, a yield, or a very short sleep.  After
 * POLLS_FREE polls in a row, each further poll of a thread lasts a quarter longer than the one before, up to
 * stretch_max_ns.  Input and output undo the growth, so only the program's timers become late.
 */
#include "lib/simtime/inside.h"
#include "lib/base/clock.h"

#include <stdlib.h>

enum {
	POLL_NS = 50000,                /* Linux's timer slack: a shorter sleep is no more precise on a real machine */
	POLLS_FREE = 200,
	POLLS_OF_LOOP = 100000,         /* an event loop that can block polls only while it has work to do */
};

/* --- Go's runtime on a host --- */

enum {
	MONITOR_NS = 20000,             /* the sleep that identifies the monitor thread */
	MONITOR_TICKS = 2,              /* it takes over from a blocked thread after this many sleeps */
	MONITOR_BUSY_NS = 10000000,     /* Go's time slice */
	RUNTIME_BYTES = 4096,           /* the runtime makes all its calls within this much code */
	FRAMES_BYTES = 1024,            /* the events of its epoll_pwait begin this near the top of the stack */
	MS_NS = 1000000,
};

static bool is_on_stack(const struct thread *t, uint64_t at, uint64_t depth)
{
	return at - machine_stack(&t->machine) <= depth;
}

static bool is_monitor(const struct thread *t, uint64_t deadline_ns)
{
	return t->call.nr == SYS_nanosleep && !t->call.a[1] && is_on_stack(t, t->call.a[0], 8) &&
		deadline_ns == clock_after(MONITOR_NS);
}

/*
 * Go's monitor thread sleeps for 20 us at a time, which would be half of all stops.  It has two jobs: to take over from
 * a thread that blocks in a call, and to preempt a goroutine.  So its sleep is short only after a thread has blocked.
 * Otherwise the sleep lasts for a time slice, and time in which the host is idle does not count, up to a second.
 *
 * Go also rounds the timeout of epoll down to milliseconds, and then waits a second time for the rest.  One more
 * millisecond saves that.
 */
static uint64_t calm_go(struct thread *t, uint64_t deadline_ns)
{
	struct process *p = t->process;
	struct thread *monitor;

	if (is_monitor(t, deadline_ns)) {
		p->monitor = t->tid;
		if (p->monitor_ticks && --p->monitor_ticks)
			return deadline_ns;
		t->wait.latest_ns = clock_after(SECOND_NS);
		return clock_after(MONITOR_BUSY_NS);
	}
	if (!p->monitor || !(monitor = thread_find(p->monitor)) || monitor == t)
		return deadline_ns;
	if (t->call.nr == SYS_epoll_pwait && t->call.a[2] == GO_EVENTS && is_on_stack(t, t->call.a[1], FRAMES_BYTES))
		return (int)t->call.a[3] > 0 ? deadline_ns + MS_NS : deadline_ns;
	/* A futex call from other code belongs to a C library. */
	if (t->call.nr == SYS_futex &&
	    labs((long)(machine_at(&t->machine) - machine_at(&monitor->machine))) < RUNTIME_BYTES)
		return deadline_ns;
	p->monitor_ticks = MONITOR_TICKS + (monitor->wait.kind != WAIT_TIME);
	if (monitor->wait.latest_ns) {
		monitor->wait.deadline_ns = clock_after(MONITOR_NS);
		monitor->wait.latest_ns = 0;
	}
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
