/*
 * clock_spin: charges time for clock reads, and keeps a thread that loops on the clock from stalling the run.
 *
 * A thread spins once it has read the clock READS_FREE times without blocking.  On Linux it would only keep another
 * processor busy, so here it gives way to the other threads, and netfault sees it as waiting.  On a host, where a read is
 * cheap, the cost also doubles after each further READS_FREE reads, up to that of a poll.
 */
#include "cmd/simtime/kit/config.h"
#include "cmd/simtime/scheduler/scheduler.h"
#include "lib/base/clock.h"

#include <sys/param.h>

enum {
	READS_FREE = 10000,
	READS_PER_STOP = 1000,          /* so that a slow loop does not look like an endless computation */
	DOUBLINGS_MAX = 16,
	SHARED_POLLS = 20,              /* a thread that others wait for may read the clock for as long as this many polls take */
};

static bool is_spinning(const struct thread *t)
{
	return t->clock_reads >= READS_FREE;
}

uint64_t clock_read_cost(const struct thread *t)
{
	const uint64_t doublings = MIN(t->clock_reads / READS_FREE, DOUBLINGS_MAX);

	if (sim.clock_read_ns == sim.poll_ns)
		return sim.poll_ns;
	return earlier(sim.clock_read_ns << doublings, sim.poll_ns);
}

/* True if other threads are runnable, and all of them spin.  A switch after each read would then gain nothing. */
static bool only_spinners_wait_for(const struct thread *t)
{
	bool found = false;

	for (const struct thread *other = tasks.threads; other; other = other->next) {
		if (other == t || (other->wait.kind != WAIT_NONE && !other->wait.ready))
			continue;
		if (!is_spinning(other))
			return false;
		found = true;
	}
	return found;
}

uint64_t clock_read_limit(const struct thread *t, uint64_t due_ns)
{
	if (due_ns == sched.now_ns && (!is_spinning(t) || only_spinners_wait_for(t)))
		due_ns += SHARED_POLLS * sim.poll_ns;
	if (sim.netfault && turn.wrote_stdout)
		return 0;
	if (sim.netfault)
		due_ns = earlier(due_ns, turn.busy_until_ns);
	return earlier(due_ns, deadline_after(READS_PER_STOP * clock_read_cost(t)));
}

void charge_fast_reads(struct thread *t, uint64_t now_ns)
{
	/* A thread that was interrupted within a read stores an old time. */
	if (now_ns <= sched.now_ns)
		return;
	t->clock_reads += (now_ns - sched.now_ns) / clock_read_cost(t);
	sched.now_ns = now_ns;
}

/* netfault must see any output before time advances, and must permit the advance. */
static bool is_turn_over(uint64_t at_ns)
{
	return sim.netfault && (turn.wrote_stdout || at_ns >= turn.busy_until_ns);
}

void charge_clock_read(struct thread *t)
{
	const uint64_t end_ns = deadline_after(clock_read_cost(t));

	t->clock_reads++;
	/* For a thread that spins, netfault sees the duration of the read as a wait. */
	if (is_spinning(t))
		sched.last = nullptr;
	else
		sched.now_ns = end_ns;
	if (is_turn_over(end_ns))
		sched.hooks->end_turn(end_ns);
	sched.now_ns = later(sched.now_ns, end_ns);
}

void count_clock_read(struct thread *t)
{
	if (is_spinning(t))
		charge_clock_read(t);
	else
		t->clock_reads++;
}
