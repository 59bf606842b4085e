/*
 * go_runtime: on a host, saves the stops that Go's runtime would cause while it has nothing to do.
 *
 * Go's monitor thread, sysmon, sleeps for 20 us at a time, which would be half of all stops.  It has two jobs: to take
 * over from a thread that blocks in a call, and to preempt a goroutine.  So its sleep is short only after a thread has
 * blocked.  Otherwise the sleep lasts for a time slice, and time in which the host is idle does not count, up to a second.
 *
 * Go also rounds the timeout of epoll down to milliseconds, and then waits a second time for the rest.  One more
 * millisecond saves that.
 */
#include "cmd/simtime/kit/config.h"
#include "cmd/simtime/scheduler/scheduler.h"

#include <stdlib.h>

enum {
	SYSMON_SLEEP_NS = 20000,        /* the sleep that identifies sysmon */
	SYSMON_TICKS = 2,               /* it takes over from a blocked thread after this many sleeps */
	TIME_SLICE_NS = 10000000,
	RUNTIME_BYTES = 4096,           /* the runtime makes all its calls within this much code */
	FRAMES_BYTES = 1024,            /* the events of its epoll_pwait start this near the top of the stack */
	MILLISECOND_NS = 1000000,
};

static bool is_on_stack(const struct thread *t, uint64_t at, uint64_t depth)
{
	return at - registers_stack_pointer(&t->regs) <= depth;
}

static bool is_sysmon_sleep(const struct thread *t, uint64_t deadline_ns)
{
	return t->call.nr == SYS_nanosleep && !t->call.args[1] && is_on_stack(t, t->call.args[0], 8) &&
		deadline_ns == deadline_after(SYSMON_SLEEP_NS);
}

static bool is_netpoll(const struct thread *t)
{
	return t->call.nr == SYS_epoll_pwait && t->call.args[2] == GO_EVENTS && is_on_stack(t, t->call.args[1], FRAMES_BYTES);
}

/* A futex call from other code belongs to a C library. */
static bool is_runtime_futex(const struct thread *t, const struct thread *sysmon)
{
	const uint64_t distance = registers_instruction_pointer(&t->regs) - registers_instruction_pointer(&sysmon->regs);

	return t->call.nr == SYS_futex && labs((long)distance) < RUNTIME_BYTES;
}

static uint64_t sysmon_deadline(struct thread *sysmon, uint64_t deadline_ns)
{
	struct process *p = sysmon->process;

	p->go_sysmon = sysmon->tid;
	if (p->go_sysmon_ticks)
		p->go_sysmon_ticks--;
	if (p->go_sysmon_ticks)
		return deadline_ns;
	sysmon->wait.latest_ns = deadline_after(SECOND_NS);
	return deadline_after(TIME_SLICE_NS);
}

/* Another thread of the process has blocked. */
static void unpark(struct process *p, struct thread *sysmon)
{
	p->go_sysmon_ticks = SYSMON_TICKS;
	if (sysmon->wait.kind != WAIT_TIME)
		p->go_sysmon_ticks++;
	if (sysmon->wait.latest_ns) {
		sysmon->wait.deadline_ns = deadline_after(SYSMON_SLEEP_NS);
		sysmon->wait.latest_ns = 0;
	}
}

uint64_t park_go_sysmon(struct thread *t, uint64_t deadline_ns)
{
	struct thread *sysmon;

	if (is_sysmon_sleep(t, deadline_ns))
		return sysmon_deadline(t, deadline_ns);
	if (!t->process->go_sysmon)
		return deadline_ns;
	sysmon = thread_find(t->process->go_sysmon);
	if (!sysmon || sysmon == t)
		return deadline_ns;
	if (is_netpoll(t)) {
		if ((int)t->call.args[3] > 0)
			deadline_ns += MILLISECOND_NS;
	} else if (!is_runtime_futex(t, sysmon)) {
		unpark(t->process, sysmon);
	}
	return deadline_ns;
}
