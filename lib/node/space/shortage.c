/* shortage: keeps the sessions of reads and deletes from using the room for a snapshot.  See requests/reply_drop.c. */
#include "lib/node/space/state.h"

bool space_has_shortage(const struct space *s)
{
	return s->low || s->memory.is_low || s->peers;
}

bool space_lacks_disk(const struct space *s, int64_t bytes)
{
	return s->is_short || (s->lacks_snapshot && !s->too_large_index) || space_above_floor(s) < bytes;
}

bool space_is_low(struct space *s)
{
	if (s->quorum.state <= 0)
		return true;
	if (!s->low && !s->memory.is_low)
		return false;
	/* The state may have shrunk in this turn. */
	space_measure(s);
	return (s->low && space_headroom(s) < s->measured.margin) || s->memory.is_low;
}

int64_t space_tolerated_growth(const struct space *s)
{
	return s->measured.margin / 16;
}

int64_t space_follower_shortfall(const struct space *s)
{
	int64_t least = 0;

	for (size_t i = 0; i < s->peers; i++) {
		int64_t shortfall = (int64_t)apply_state_bytes(s->apply) + s->excess - s->peer[i].snapshot_room;

		if (s->peer[i].snapshot_room > 0 && shortfall > 0 && (!least || shortfall < least))
			least = shortfall;
	}
	return least;
}
