/* allowance: see allowance.h */
#include "lib/kv/redis/protocol/allowance.h"

enum { GRANTED_BYTES = 1 << 20, STEP_BYTES = 64 << 10 };

static size_t taken_bytes, unchecked_bytes;
static bool is_exceeded;

void allowance_reset(void)
{
	headroom_note_freed(taken_bytes > GRANTED_BYTES ? taken_bytes : 0);
	taken_bytes = unchecked_bytes = 0;
	is_exceeded = false;
}

/* Only a new measurement causes a refusal, because an earlier command may have freed its memory since the last one. */
static bool fits(size_t bytes)
{
	return headroom_admits(HEADROOM_COMMAND, bytes) || headroom_measure(HEADROOM_COMMAND) >= (int64_t)bytes;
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
