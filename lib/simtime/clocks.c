/* clocks: the program's virtual clocks, and its sleeps. */
#include "lib/simtime/inside.h"

#include <errno.h>
#include <time.h>

/* All CPU-time clocks show the same value: the virtual time that has passed while any thread ran. */
static bool is_of_processor(int clock)
{
	return clock < 0 || clock == CLOCK_PROCESS_CPUTIME_ID || clock == CLOCK_THREAD_CPUTIME_ID;
}

static uint64_t ran_ns(void)
{
	return sim.now_ns - sim.slept_ns;
}

uint64_t clock_base(int clock)
{
	switch (clock) {
	case CLOCK_REALTIME: case CLOCK_REALTIME_COARSE: case CLOCK_REALTIME_ALARM: case CLOCK_TAI:
		return sim.start_unix_ns;
	case CLOCK_MONOTONIC: case CLOCK_MONOTONIC_RAW: case CLOCK_MONOTONIC_COARSE: case CLOCK_BOOTTIME:
	case CLOCK_BOOTTIME_ALARM:
		return BOOT_NS;
	default:
		return NEVER;                           /* unknown, or a CPU-time clock */
	}
}

uint64_t clock_after(uint64_t ns)
{
	return ns > NEVER - sim.now_ns ? NEVER : sim.now_ns + ns;
}

uint64_t clock_deadline(int clock, uint64_t shows_ns)
{
	uint64_t base = clock_base(clock), ran = ran_ns();

	if (is_of_processor(clock))
		return clock_after(shows_ns > ran ? shows_ns - ran : 0);
	return shows_ns == NEVER ? NEVER : shows_ns > base ? shows_ns - base : 0;
}

uint64_t clock_get_timespec(const struct thread *t, uint64_t at)
{
	int64_t ts[2] = { 0, 0 };

	tracee_get(t, at, ts, sizeof(ts));
	if (ts[0] < 0)
		return 0;
	return ts[0] >= INT64_MAX / (int64_t)SECOND_NS ? NEVER : (uint64_t)ts[0] * SECOND_NS + (uint64_t)ts[1];
}

void clock_put_timespec(const struct thread *t, uint64_t at, uint64_t ns)
{
	const uint64_t ts[2] = { ns / SECOND_NS, ns % SECOND_NS };

	if (at)
		tracee_put(t, at, ts, sizeof(ts));
}

uint64_t clock_get_timeval(const struct thread *t, uint64_t at)
{
	int64_t tv[2] = { 0, 0 };

	tracee_get(t, at, tv, sizeof(tv));
	return (uint64_t)tv[0] * SECOND_NS + (uint64_t)tv[1] * 1000;
}

void clock_put_timeval(const struct thread *t, uint64_t at, uint64_t ns)
{
	const uint64_t tv[2] = { ns / SECOND_NS, ns % SECOND_NS / 1000 };

	if (at)
		tracee_put(t, at, tv, sizeof(tv));
}

/* Reading a clock takes time.  netfault must see any output before time advances, and must permit the advance. */
void clock_look(void)
{
	sim.now_ns += sim.look_ns;
	if (sim.control >= 0 && (sim.spoke || sim.now_ns >= sim.until_ns))
		control_idle(sim.now_ns);
}

/* --- Clocks --- */

static void on_clock_gettime(struct thread *t)
{
	int clock = (int)t->call.a[0];
	uint64_t base = clock_base(clock);

	if (base == NEVER && !is_of_processor(clock)) {
		call_answer(t, -EINVAL);
		return;
	}
	clock_look();
	clock_put_timespec(t, t->call.a[1], base == NEVER ? ran_ns() : base + sim.now_ns);
	call_answer(t, 0);
}

static void on_clock_getres(struct thread *t)
{
	bool known = is_of_processor((int)t->call.a[0]) || clock_base((int)t->call.a[0]) != NEVER;

	if (known)
		clock_put_timespec(t, t->call.a[1], 1);
	call_answer(t, known ? 0 : -EINVAL);
}

static void on_gettimeofday(struct thread *t)
{
	clock_look();
	clock_put_timeval(t, t->call.a[0], sim.start_unix_ns + sim.now_ns);
	call_answer(t, 0);
}

static void on_time(struct thread *t)
{
	uint64_t now;

	clock_look();
	now = (sim.start_unix_ns + sim.now_ns) / SECOND_NS;
	if (t->call.a[0])
		tracee_put(t, t->call.a[0], &now, sizeof(now));
	call_answer(t, (long)now);
}

static void on_times(struct thread *t)
{
	uint64_t own[4] = { 0 };

	clock_look();
	own[0] = ran_ns() / (SECOND_NS / 100);
	if (t->call.a[0])
		tracee_put(t, t->call.a[0], own, sizeof(own));
	call_answer(t, (long)((BOOT_NS + sim.now_ns) / (SECOND_NS / 100)));
}

static void on_getrusage(struct thread *t)
{
	uint64_t usage[18] = { ran_ns() / SECOND_NS, ran_ns() % SECOND_NS / 1000 };

	tracee_put(t, t->call.a[1], usage, sizeof(usage));
	call_answer(t, 0);
}

/* The program may not set the clock. */
static void on_settime(struct thread *t)
{
	call_answer(t, -EPERM);
}

/* A machine with 16 GiB, half of them free, and one processor. */
static void on_sysinfo(struct thread *t)
{
	uint64_t info[14] = { (BOOT_NS + sim.now_ns) / SECOND_NS, 0, 0, 0, UINT64_C(16) << 30, UINT64_C(8) << 30 };

	info[13] = 1;
	tracee_put(t, t->call.a[0], info, 112);
	call_answer(t, 0);
}

/* --- Sleeps --- */

static void on_nanosleep(struct thread *t)
{
	wait_begin(t, WAIT_TIME, clock_after(clock_get_timespec(t, t->call.a[0])));
}

static void on_clock_nanosleep(struct thread *t)
{
	uint64_t ns = clock_get_timespec(t, t->call.a[2]);

	wait_begin(t, WAIT_TIME, t->call.a[1] & TIMER_ABSTIME ? clock_deadline((int)t->call.a[0], ns) : clock_after(ns));
}

/* A yield lets time pass too, because the caller may be waiting for a sleeping thread. */
static void on_yield(struct thread *t)
{
	wait_begin(t, WAIT_TIME, clock_after(sim.look_ns));
}

const struct handler clock_calls[] = {
	{ SYS_clock_gettime, on_clock_gettime }, { SYS_clock_getres, on_clock_getres },
	{ SYS_gettimeofday, on_gettimeofday }, { SYS_times, on_times }, { SYS_getrusage, on_getrusage },
	{ SYS_sysinfo, on_sysinfo }, { SYS_nanosleep, on_nanosleep }, { SYS_clock_nanosleep, on_clock_nanosleep },
	{ SYS_sched_yield, on_yield }, { SYS_clock_settime, on_settime }, { SYS_settimeofday, on_settime },
	{ SYS_adjtimex, on_settime }, { SYS_clock_adjtime, on_settime },
#ifdef __x86_64__
	{ SYS_time, on_time },
#endif
	{ 0, NULL },
};
