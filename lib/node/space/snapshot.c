/* snapshot: decides whether a snapshot fits, and when an abandoned one is tried again. */
#include "lib/node/space/state.h"

#include <sys/param.h>

#define RETRY_LEAST_NS (1000 * MS)
#define RETRY_MOST_NS (30000 * MS)

/* A retry waits for the room that was lacking.  That wait doubles with each failure. */
static bool may_retry(const struct space *s, const struct snapshot_retry *retry, int64_t room)
{
	uint64_t now_ns = s->env->now_ns;

	return now_ns >= retry->earliest_ns && (space_snapshot_room(s) >= room || now_ns >= retry->earliest_ns + retry->wait_ns);
}

/* A stalled node leaves its room to the snapshot that it is receiving, which cannot exceed its memory budget. */
static bool is_room_reserved(const struct space *s)
{
	int64_t budget = (int64_t)s->env->options->memory.bytes;

	if (budget && apply_keys(s->apply) && space_snapshot_room(s) - s->measured.needed > budget)
		return false;
	return space_is_stalled(s) && s->chunk_ns && s->env->now_ns - s->chunk_ns < RETRY_LEAST_NS;
}

/* The keys may have shrunk since the failure. */
static bool may_take(const struct space *s)
{
	int64_t room = s->take.room;

	if (is_room_reserved(s))
		return false;
	return may_retry(s, &s->take, apply_keys(s->apply) ? MIN(room, s->measured.needed + s->measured.margin / 4) : room);
}

/* Another snapshot than the abandoned one may be smaller. */
bool space_may_receive(struct space *s, uint64_t index)
{
	if (s->too_large_index && index == s->too_large_index)
		return false;
	if (!may_retry(s, &s->receive, index == s->offered_index ? s->receive.room : 0))
		return false;
	s->receive.earliest_ns = 0;
	s->receive.room = 0;
	s->offered_index = index;
	s->chunk_ns = s->env->now_ns;
	return true;
}

bool space_snapshot_fits(const struct space *s)
{
	/* The estimate for a program is an upper bound, so the attempt is worthwhile with less. */
	int64_t needed = apply_keys(s->apply) ? s->measured.needed : (int64_t)apply_snapshot_status(s->apply).bytes;

	return space_snapshot_room(s) >= needed && may_take(s);
}

/*
 * A flush pads each segment that it opens, and the padding is trimmed only afterwards.  A snapshot that is written meanwhile
 * could fail although it fits.  Two consecutive segments hold more than the size of one.
 */
bool space_snapshot_may_start(const struct space *s)
{
	int64_t segment = store_segment_bytes(storage_store(s->storage));
	int64_t padding = -2 * space_preallocated(s) / segment * MIN(segment, NEW_SEGMENT_BYTES);
	bool is_flushed = storage_records_durable(s->storage) >= storage_records(s->storage);

	return space_snapshot_fits(s) && (is_flushed || padding <= 0 || space_free_bytes(s) - padding >= s->measured.needed);
}

bool space_snapshot_is_blocked(const struct space *s)
{
	struct snapshot_status snapshot = apply_snapshot_status(s->apply);

	return !snapshot.taking_to_disk && !snapshot.checking && !space_snapshot_fits(s) &&
	       (s->exhausted || !may_take(s));
}

/*
 * A snapshot of more than half the volume would leave no room for the next one, so the node would be stuck with it.
 * The received part is already subtracted from the volume.
 */
static bool is_too_large(const struct space *s, uint64_t received, size_t bytes)
{
	return space_is_dispensable(s) && (int64_t)(received + 2 * bytes) > space_volume(s);
}

static bool exceeds_memory(struct space *s, uint64_t bytes)
{
	if (space_memory_fits_snapshot(s, bytes, store_snapshot_received_lines(storage_store(s->storage))))
		return false;
	/* A node with plenty of room has not read the index.  It learns that from the one retry. */
	if (!s->offered_index)
		s->offered_index = UINT64_MAX;
	s->too_large_index = s->offered_index;
	s->env->counters->memory.is_scarcer = true;
	return true;
}

bool space_snapshot_may_write(struct space *s, uint64_t received, size_t bytes)
{
	int64_t lacking;

	space_measure(s);
	if (received && (exceeds_memory(s, received + bytes) || is_too_large(s, received, bytes)))
		return false;
	/* With the reserve spent, the snapshot's room is less than the free space.  Half a margin then suffices for the log. */
	if (space_snapshot_room(s) < (int64_t)bytes && space_free_bytes(s) < (int64_t)bytes + s->measured.margin / 2)
		return false;
	lacking = (int64_t)bytes + space_floor(s) - space_free_bytes(s);
	if (lacking > 0)
		store_reserve_release(storage_store(s->storage), (uint64_t)lacking);
	return true;
}

static void note_result(struct space *s, struct snapshot_retry *retry, uint64_t bytes, bool complete)
{
	if (complete) {
		*retry = (struct snapshot_retry){ 0 };
		return;
	}
	retry->earliest_ns = s->env->now_ns + RETRY_LEAST_NS;
	retry->wait_ns = MIN(MAX(2 * retry->wait_ns, RETRY_LEAST_NS), RETRY_MOST_NS);
	retry->room = (int64_t)bytes + s->measured.margin / 4;
}

void space_snapshot_ended(struct space *s, uint64_t estimate, uint64_t bytes, bool complete)
{
	s->measured.at_ns = 0;
	note_result(s, estimate ? &s->take : &s->receive, !estimate && space_is_dispensable(s) ? 2 * bytes : bytes, complete);
	if (estimate && apply_keys(s->apply) && (complete || bytes > estimate))
		s->excess = MAX((int64_t)(bytes - estimate), 0);
	if (estimate)
		return;
	s->lacks_snapshot = !complete;
	if (s->too_large_index != s->offered_index)
		s->too_large_index = 0;
	s->lacks_since = apply_index(s->apply);
	s->chunk_ns = 0;
	if (!complete)
		return;
	/* The state is another one now, and the entries that did not fit may be part of it. */
	s->take = (struct snapshot_retry){ 0 };
	s->dropped_bytes = 0;
	s->dropped_peak = 0;
	s->memory.per_offered_byte = 0;
}
