/* clock: the monotonic clock and the time of day. */
#ifndef BASE_CLOCK_H
#define BASE_CLOCK_H

#include <stdint.h>
#include <time.h>

/* Returns 0 if there is no such clock. */
uint64_t clock_read_ns(clockid_t);
/* Nanoseconds since an arbitrary point before the process started. Stops while the machine is suspended. */
uint64_t monotonic_ns(void);
/* Microseconds since 1970.  This clock can be set back. */
uint64_t realtime_us(void);

static inline uint64_t earlier(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

static inline uint64_t later(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

#endif
