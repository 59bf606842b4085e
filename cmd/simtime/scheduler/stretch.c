/*
 * stretch: makes polling loops cheap under netfault.
 *
 * A poll is a wait of at most SLACK_NS or poll_ns: an empty poll or read, a yield, or a very short sleep.  After
 * POLLS_FREE polls in a row, each further poll of a thread lasts a quarter longer than the one before, up to
 * stretch_max_ns.  Input and output undo the growth, so only the program's timers become late.
 */
#include "cmd/simtime/kit/config.h"
#include "cmd/simtime/scheduler/scheduler.h"
#include "lib/base/clock.h"

enum {
	SLACK_NS = 50000,               /* Linux's timer slack: a shorter sleep is no more precise on a real machine */
	POLLS_FREE = 200,
	POLLS_OF_LOOP = 100000,         /* an event loop that can block polls only while it has work to do */
};

static uint64_t stretched_until_ns;     /* the end of the last stretched poll */

/* A deadline in the distant past belongs to a periodic timer that is catching up. */
static bool is_poll(uint64_t deadline_ns)
{
	const uint64_t near_ns = later(sim.poll_ns, SLACK_NS);

	return deadline_ns <= deadline_after(near_ns) && deadline_ns + near_ns >= sched.now_ns;
}

static void note_blocked(struct thread *t, enum wait_kind kind)
{
	if (kind == WAIT_POLL || kind == WAIT_SELECT || kind == WAIT_DESCRIPTOR)
		t->polls = -POLLS_OF_LOOP;
	else if (t->polls > 0)
		t->polls = 0;
	t->stretch_ns = 0;
	t->clock_reads = 0;
}

static uint64_t grow(uint64_t stretch_ns)
{
	if (stretch_ns)
		stretch_ns = stretch_ns * 5 / 4;
	else
		stretch_ns = sim.poll_ns;
	return earlier(stretch_ns, sim.stretch_max_ns);
}

uint64_t stretch_deadline(struct thread *t, enum wait_kind kind, uint64_t deadline_ns)
{
	if (!is_poll(deadline_ns)) {
		note_blocked(t, kind);
		return deadline_ns;
	}
	t->polls++;
	if (t->polls <= POLLS_FREE)
		return deadline_ns;
	t->stretch_ns = grow(t->stretch_ns);
	if (deadline_after(t->stretch_ns) <= deadline_ns)
		return deadline_ns;
	stretched_until_ns = deadline_after(t->stretch_ns);
	return stretched_until_ns;
}

void stretch_undo(void)
{
	for (struct thread *t = tasks.threads; t; t = t->next) {
		if (t->stretch_ns > SLACK_NS && t->wait.deadline_ns != NEVER && sim.stretch_max_ns > sim.poll_ns)
			t->wait.deadline_ns = earlier(t->wait.deadline_ns, deadline_after(SLACK_NS));
		t->stretch_ns = 0;
	}
}

bool stretch_is_active(void)
{
	return stretched_until_ns > sched.now_ns;
}
