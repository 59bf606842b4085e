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
	NAP_NS = 1000000,               /* the shortest sleep on a host: Go's monitor thread would wake every 20 us */
	POLLS_FREE = 200,
	POLLS_OF_LOOP = 100000,         /* an event loop that can block polls only while it has work to do */
};

uint64_t stretch_deadline(struct thread *t, enum wait_kind kind, uint64_t deadline_ns)
{
	const uint64_t near = sim.look_ns > POLL_NS ? sim.look_ns : POLL_NS;

	if (sim.host && t->call.nr == SYS_nanosleep && deadline_ns < clock_after(NAP_NS))
		deadline_ns = clock_after(NAP_NS);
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
