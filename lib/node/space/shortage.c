/* shortage: keeps the sessions of reads and deletes from using the room for a snapshot.  See requests/reply_drop.c. */
#include "lib/node/space/instance.h"

bool space_has_shortage(const struct space *s)
{
	return s->capacity.is_low || s->memory.is_low || s->reports.shows_shortage;
}

bool space_lacks_disk(const struct space *s, int64_t bytes)
{
	return compaction_is_short(s->compaction) || (s->stall.lacks_snapshot && !s->stall.too_large_index) ||
	       disk_above_floor(&s->disk) < bytes;
}

bool space_is_low(struct space *s)
{
	if (quorum_room(s->quorum).state <= 0)
		return true;
	if (!s->capacity.is_low && !s->memory.is_low)
		return false;
	/* The state may have shrunk in this turn. */
	capacity_measure(&s->capacity);
	return (s->capacity.is_low && disk_headroom(&s->disk) < s->disk.margin) || s->memory.is_low;
}

bool space_lack_is_of_minority(struct space *s, struct space_write w)
{
	return quorum_lack_is_of_minority(s->quorum, w);
}

bool space_could_admit(const struct space *s, struct space_write w, int64_t freed)
{
	/* The freed bytes are in the present snapshot, and in the room that is kept for the next one. */
	if (capacity_room(&s->capacity).log + 2 * freed < 2 * (int64_t)w.len || !clients_drop_helps(s->clients, w, freed))
		return false;
	return !w.grows || memory_needed(&s->memory, w) <= memory_room(&s->memory) + 2 * freed;
}

int64_t space_tolerated_growth(const struct space *s)
{
	return s->disk.margin / 16;
}

int64_t space_follower_shortfall(const struct space *s)
{
	return followers_shortfall(s->followers);
}
