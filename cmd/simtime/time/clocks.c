/* clocks: the readings of the virtual clocks, and the steps of the wall clock. */
#include "cmd/simtime/kit/config.h"
#include "cmd/simtime/time/time.h"

#include <time.h>

static int64_t steps_ns;                /* the sum of the steps of the wall clock */
static uint64_t bases[CLOCKS];

bool clock_counts_cpu(int clock)
{
	return clock < 0 || clock == CLOCK_PROCESS_CPUTIME_ID || clock == CLOCK_THREAD_CPUTIME_ID;
}

bool clock_is_wall(int clock)
{
	return clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE || clock == CLOCK_REALTIME_ALARM ||
		clock == CLOCK_TAI;
}

static bool is_monotonic(int clock)
{
	return clock == CLOCK_MONOTONIC || clock == CLOCK_MONOTONIC_RAW || clock == CLOCK_MONOTONIC_COARSE ||
		clock == CLOCK_BOOTTIME || clock == CLOCK_BOOTTIME_ALARM;
}

/* A negative clock has the complement of a process's or thread's id, above three bits for the kind of CPU time. */
bool clock_exists(int clock)
{
	enum { ID_SHIFT = 3, NO_CPU_TIME = 3 };

	if (clock < 0)
		return (clock & NO_CPU_TIME) != NO_CPU_TIME && tid_of(~clock >> ID_SHIFT) != NO_SUCH_TID;
	return clock_counts_cpu(clock) || clock_base(clock) != NEVER;
}

bool clock_has_timers(int clock)
{
	return clock_exists(clock) && (clock < CLOCK_MONOTONIC_RAW || clock > CLOCK_MONOTONIC_COARSE);
}

/* --- Readings --- */

/* Linux's wall clock cannot be set to a time before 1970. */
static uint64_t wall_base(void)
{
	if (steps_ns < -(int64_t)sim.start_unix_ns)
		return 0;
	return sim.start_unix_ns + (uint64_t)steps_ns;
}

uint64_t clock_base(int clock)
{
	if (clock_is_wall(clock))
		return wall_base();
	if (is_monotonic(clock))
		return BOOT_NS;
	return NEVER;
}

static void update_bases(void)
{
	for (int clock = 0; clock < CLOCKS; clock++)
		bases[clock] = clock_base(clock);
}

void clocks_open(void)
{
	update_bases();
}

const uint64_t *clock_bases(void)
{
	return bases;
}

uint64_t clock_wall(void)
{
	return wall_base() + sched.now_ns;
}

uint64_t clock_cpu(void)
{
	return sched.now_ns - sched.idle_ns;
}

/* --- Deadlines --- */

static uint64_t time_until(uint64_t from_ns, uint64_t to_ns)
{
	if (to_ns < from_ns)
		return 0;
	return to_ns - from_ns;
}

uint64_t clock_deadline(int clock, uint64_t reading_ns)
{
	if (clock_counts_cpu(clock))
		return deadline_after(time_until(clock_cpu(), reading_ns));
	if (reading_ns == NEVER)
		return NEVER;
	return time_until(clock_base(clock), reading_ns);
}

void wait_until_clock(struct thread *t, enum wait_kind kind, int clock, uint64_t reading_ns)
{
	wait_begin(t, kind, clock_deadline(clock, reading_ns));
	if (clock_is_wall(clock))
		t->wait.wall_ns = reading_ns;
}

void clocks_step(int64_t step_ns)
{
	if (step_ns == steps_ns)
		return;
	steps_ns = step_ns;
	update_bases();
	for (struct thread *t = tasks.threads; t; t = t->next) {
		struct wait *w = wait_of(t);

		if ((w->kind == WAIT_TIME || w->kind == WAIT_FUTEX || w->kind == WAIT_RETRY) && w->wall_ns)
			w->deadline_ns = clock_deadline(CLOCK_REALTIME, w->wall_ns);
	}
	timers_step();
}
