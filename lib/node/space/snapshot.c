/* snapshot: decides whether a snapshot fits, and when an abandoned one is tried again. */
#include "lib/node/space/state.h"

#include <sys/param.h>

#define RETRY_LEAST_NS (1000 * MS)
#define RETRY_MOST_NS (30000 * MS)

/* A retry waits for the space that was lacking, unless the keys have shrunk.  That wait doubles with each failure. */
bool space_may_retry(const struct space *s)
{
	uint64_t now_ns = s->env->now_ns;
	int64_t room = (int64_t)s->retry_free;

	if (apply_keys(s->apply) && !s->lacks_snapshot)
		room = MIN(room, s->measured.needed + s->measured.margin / 4);
	return now_ns >= s->retry_ns && (space_snapshot_room(s) >= room || now_ns >= s->retry_ns + s->retry_wait_ns);
}

/* Another snapshot than the abandoned one may be smaller. */
bool space_may_receive(struct space *s, uint64_t index)
{
	if (!space_may_retry(s) && (index == s->offered_index || s->env->now_ns < s->retry_ns))
		return false;
	if (index != s->offered_index)
		s->retry_ns = s->retry_free = 0;
	s->offered_index = index;
	return true;
}

bool space_snapshot_fits(const struct space *s)
{
	/* The estimate for a program is an upper bound, so the attempt is worthwhile with less. */
	int64_t needed = apply_keys(s->apply) ? s->measured.needed : (int64_t)apply_snapshot_status(s->apply).bytes;

	return space_snapshot_room(s) >= needed && space_may_retry(s);
}

bool space_snapshot_is_blocked(const struct space *s)
{
	struct snapshot_status snapshot = apply_snapshot_status(s->apply);

	return !snapshot.taking_to_disk && !snapshot.checking && !space_snapshot_fits(s) &&
	       (s->exhausted || !space_may_retry(s));
}

bool space_snapshot_may_write(struct space *s, size_t bytes)
{
	int64_t lacking;

	space_measure(s);
	/* With the reserve spent, the snapshot's room is less than the free space.  Half a margin then suffices for the log. */
	if (space_snapshot_room(s) < (int64_t)bytes && space_free_bytes(s) < (int64_t)bytes + s->measured.margin / 2)
		return false;
	lacking = (int64_t)bytes + space_floor(s) - space_free_bytes(s);
	if (lacking > 0)
		store_reserve_release(storage_store(s->storage), (uint64_t)lacking);
	return true;
}

void space_snapshot_ended(struct space *s, uint64_t estimate, uint64_t bytes, bool complete)
{
	if (estimate && apply_keys(s->apply) && (complete || bytes > estimate))
		s->excess = MAX((int64_t)(bytes - estimate), 0);
	s->retry_ns = complete ? 0 : s->env->now_ns + RETRY_LEAST_NS;
	s->retry_wait_ns = complete ? 0 : MIN(MAX(2 * s->retry_wait_ns, RETRY_LEAST_NS), RETRY_MOST_NS);
	s->retry_free = complete ? 0 : bytes + (uint64_t)s->measured.margin / 4;
	s->lacks_snapshot = !complete && !estimate;
	/* The entries that did not fit may be part of a received snapshot. */
	if (complete && !estimate)
		s->dropped_bytes = 0;
	s->lacks_since = apply_index(s->apply);
	s->measured.at_ns = 0;
}
