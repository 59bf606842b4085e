/* clock: see clock.h. */
#include "lib/base/clock.h"

uint64_t clock_read_ns(clockid_t clock)
{
	struct timespec t = {};

	clock_gettime(clock, &t);
	return (uint64_t)t.tv_sec * 1000000000 + (uint64_t)t.tv_nsec;
}

uint64_t monotonic_ns(void)
{
	return clock_read_ns(CLOCK_MONOTONIC);
}

uint64_t realtime_us(void)
{
	return clock_read_ns(CLOCK_REALTIME) / 1000;
}
