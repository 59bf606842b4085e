/* clock_calls: the calls that read a clock or sleep. */
#include "cmd/simtime/kit/config.h"
#include "cmd/simtime/time/handlers.h"
#include "cmd/simtime/time/time.h"

#include <errno.h>
#include <sys/resource.h>
#include <sys/time.h>
#include <sys/times.h>
#include <sys/timex.h>
#include <time.h>

static struct timeval to_timeval(uint64_t ns)
{
	return (struct timeval){ (time_t)(ns / SECOND_NS), (suseconds_t)(ns % SECOND_NS / 1000) };
}

void sys_clock_gettime(struct thread *t)
{
	const int clock = (int)t->call.args[0];
	struct timespec reading;
	uint64_t ns;

	if (!clock_exists(clock))
		return;
	charge_clock_read(t);
	if (clock_counts_cpu(clock))
		ns = clock_cpu();
	else
		ns = clock_base(clock) + sched.now_ns;
	reading = (struct timespec){ (time_t)(ns / SECOND_NS), (long)(ns % SECOND_NS) };
	call_copy_out(t, t->call.args[1], &reading, sizeof(reading), 0);
}

void sys_clock_getres(struct thread *t)
{
	const struct timespec resolution = { 0, 1 };

	if (clock_exists((int)t->call.args[0]))
		call_copy_optional(t, t->call.args[1], &resolution, sizeof(resolution), 0);
}

static struct timeval time_of_day(struct thread *t)
{
	charge_clock_read(t);
	return to_timeval(clock_wall());
}

void sys_gettimeofday(struct thread *t)
{
	const struct timeval now = time_of_day(t);
	const struct timezone utc = { 0, 0 };

	call_copy_optional(t, t->call.args[0], &now, sizeof(now), 0);
	call_copy_optional(t, t->call.args[1], &utc, sizeof(utc), registers_result(&t->regs));
}

void sys_time(struct thread *t)
{
	const time_t now = time_of_day(t).tv_sec;

	call_copy_optional(t, t->call.args[0], &now, sizeof(now), now);
}

void sys_times(struct thread *t)
{
	const uint64_t tick_ns = SECOND_NS / 100;
	struct tms used = {};

	charge_clock_read(t);
	used.tms_utime = (clock_t)(clock_cpu() / tick_ns);
	call_copy_optional(t, t->call.args[0], &used, sizeof(used), (long)((BOOT_NS + sched.now_ns) / tick_ns));
}

void sys_getrusage(struct thread *t)
{
	const int who = (int)t->call.args[0];
	struct rusage usage = {};

	if (who < RUSAGE_CHILDREN || who > RUSAGE_THREAD)
		return;
	count_clock_read(t);
	if (who != RUSAGE_CHILDREN)
		usage.ru_utime = to_timeval(clock_cpu());
	call_copy_out(t, t->call.args[1], &usage, sizeof(usage), 0);
}

/* The program may not set the clock. */
void sys_clock_settime(struct thread *t)
{
	call_refuse(t, t->call.nr == SYS_clock_settime ? "clock_settime" : "settimeofday", EPERM);
}

/* The program may read the state of the clock, which is synchronized and needs no adjustment. */
static void adjust(struct thread *t, int clock, uint64_t at)
{
	struct timex state = { .time = time_of_day(t), .precision = 1, .tolerance = 500 << 16, .tick = 10000 };

	tracee_read(t, at, &state.modes, sizeof(state.modes));
	if (state.modes && state.modes != ADJ_OFFSET_SS_READ)
		call_refuse(t, "adjtimex", EPERM);
	else if (!clock_exists(clock))
		call_return(t, -EINVAL);
	else if (clock != CLOCK_REALTIME)
		call_return(t, -EOPNOTSUPP);
	else
		call_copy_out(t, at, &state, sizeof(state), TIME_OK);
}

void sys_adjtimex(struct thread *t)
{
	adjust(t, CLOCK_REALTIME, t->call.args[0]);
}

void sys_clock_adjtime(struct thread *t)
{
	adjust(t, (int)t->call.args[0], t->call.args[1]);
}

/* --- Sleeps --- */

static void sleep_on(struct thread *t, int clock, uint64_t flags, uint64_t at)
{
	const uint64_t ns = timespec_read(t, at);

	if (!at || timespec_check(t, at) || !clock_has_timers(clock) || clock == CLOCK_THREAD_CPUTIME_ID)
		return;
	if (flags & TIMER_ABSTIME)
		wait_until_clock(t, WAIT_TIME, clock, ns);
	else
		wait_begin(t, WAIT_TIME, deadline_after(ns));
}

void sys_nanosleep(struct thread *t)
{
	sleep_on(t, CLOCK_MONOTONIC, 0, t->call.args[0]);
}

void sys_clock_nanosleep(struct thread *t)
{
	sleep_on(t, (int)t->call.args[0], t->call.args[1], t->call.args[2]);
}

/* A yield lets time pass too, because the caller may be waiting for a sleeping thread. */
void sys_sched_yield(struct thread *t)
{
	wait_begin(t, WAIT_TIME, deadline_after(sim.poll_ns));
}
