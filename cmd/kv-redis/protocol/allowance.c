/* allowance: see allowance.h */
#include "cmd/kv-redis/protocol/allowance.h"
#include "lib/base/clock.h"

enum { GRANTED_BYTES = 1 << 20, STEP_BYTES = 64 << 10, CUSHION_BYTES_MAX = 16 << 20 };

static size_t taken_bytes, unchecked_bytes;
static bool is_exceeded;

int64_t allowance_cushion(size_t held_bytes)
{
	return (int64_t)earlier(held_bytes, CUSHION_BYTES_MAX);
}

void allowance_reset(void)
{
	headroom_note_freed(taken_bytes > GRANTED_BYTES ? taken_bytes : 0);
	taken_bytes = unchecked_bytes = 0;
	is_exceeded = false;
}

/* Only a new measurement causes a refusal, because an earlier command may have freed its memory since the last one. */
static bool fits(size_t bytes)
{
	int64_t needed = (int64_t)bytes + allowance_cushion(taken_bytes / 2);

	return headroom_estimate(HEADROOM_COMMAND, bytes) >= needed || headroom_measure(HEADROOM_COMMAND) >= needed;
}

bool allowance_take(size_t bytes)
{
	taken_bytes += bytes;
	if (is_exceeded || taken_bytes <= GRANTED_BYTES)
		return !is_exceeded;
	unchecked_bytes += bytes;
	if (unchecked_bytes >= STEP_BYTES) {
		is_exceeded = !fits(unchecked_bytes);
		unchecked_bytes = 0;
	}
	return !is_exceeded;
}

bool allowance_is_exceeded(void)
{
	return is_exceeded;
}
