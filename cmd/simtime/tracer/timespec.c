/* timespec: converts between nanoseconds and a timespec or timeval in a thread's memory. */
#include "cmd/simtime/kit/config.h"
#include "cmd/simtime/tracer/tracer.h"

#include <errno.h>

enum { MICROSECOND_NS = 1000 };

/* The layout of both types. */
struct time_pair { int64_t seconds, fraction; };

static long check_pair(const struct thread *t, uint64_t at, uint64_t unit_ns)
{
	struct time_pair time = { 0, 0 };

	if (at && !tracee_read(t, at, &time, sizeof(time)))
		return -EFAULT;
	if (time.seconds < 0 || (uint64_t)time.fraction >= SECOND_NS / unit_ns)
		return -EINVAL;
	return 0;
}

static uint64_t read_pair(const struct thread *t, uint64_t at, uint64_t unit_ns)
{
	struct time_pair time = { 0, 0 };

	if (!at)
		return NEVER;
	tracee_read(t, at, &time, sizeof(time));
	if (time.seconds < 0)
		return 0;
	if (time.seconds >= INT64_MAX / (int64_t)SECOND_NS)
		return NEVER;
	return (uint64_t)time.seconds * SECOND_NS + (uint64_t)time.fraction * unit_ns;
}

static void write_pair(const struct thread *t, uint64_t at, uint64_t ns, uint64_t unit_ns)
{
	const struct time_pair time = { (int64_t)(ns / SECOND_NS), (int64_t)(ns % SECOND_NS / unit_ns) };

	if (at)
		tracee_write(t, at, &time, sizeof(time));
}

long timespec_check(const struct thread *t, uint64_t at)
{
	return check_pair(t, at, 1);
}

long timeval_check(const struct thread *t, uint64_t at)
{
	return check_pair(t, at, MICROSECOND_NS);
}

uint64_t timespec_read(const struct thread *t, uint64_t at)
{
	return read_pair(t, at, 1);
}

uint64_t timeval_read(const struct thread *t, uint64_t at)
{
	return read_pair(t, at, MICROSECOND_NS);
}

void timespec_write(const struct thread *t, uint64_t at, uint64_t ns)
{
	write_pair(t, at, ns, 1);
}

void timeval_write(const struct thread *t, uint64_t at, uint64_t ns)
{
	write_pair(t, at, ns, MICROSECOND_NS);
}
