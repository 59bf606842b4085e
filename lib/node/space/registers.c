/*
 * registers: the disk space of Paxos registers, whose records are in the log but in no snapshot.
 *
 * Each promise and each acceptance logs the whole value, so even a read uses space.  Unlike a delete, it frees none.
 * These records therefore never use the room for the next snapshot.  The node keeps room for one more promise, which
 * larger values may not use, so that a change to a smaller value can still free a full disk.
 */
#include "lib/node/space/instance.h"

#include <sys/param.h>

enum { REGISTER_FIELDS_BYTES = 4096 };  /* of a message, beside the value */

static int64_t record_room(const struct space *s)
{
	const struct disk *disk = &s->disk;
	/* A snapshot returns the room that the last moves have used, before the next ones need it. */
	int64_t returning = MIN(disk->rewrite - disk->largest_register, disk->gain);
	int64_t room = disk_headroom(disk) + disk->largest_register + MAX(disk_preallocated(disk), 0) + returning - disk->margin / 4;

	/* On a disk that another program has filled, a quarter of the reserve file keeps small registers readable. */
	return disk_free_bytes(disk) < disk->margin / 4 ? MAX(room, disk_above_floor(disk) - 3 * disk->margin / 4) : room;
}

bool space_register_fits(struct space *s, size_t bytes)
{
	capacity_measure_if_older(&s->capacity, FRESH_NS);
	return (int64_t)bytes <= record_room(s);
}

bool space_admit_register(struct space *s, size_t bytes, bool grows)
{
	if (space_register_fits(s, bytes + (grows ? (size_t)s->disk.largest_register : 0)))
		return !grows || (int64_t)bytes <= memory_below_ceiling(&s->memory);
	if (!s->capacity.is_exhausted)
		admit_wait_for_disk(s->admit, bytes);
	return false;
}

/* A value that only this node had accepted would block the register, because each later ballot would adopt it. */
bool space_register_fits_quorum(const struct space *s, size_t len)
{
	return len + REGISTER_FIELDS_BYTES < LONG_MESSAGE_BYTES ||
	       COPIES_OF_A_REGISTER * (int64_t)(len + REGISTER_FIELDS_BYTES) <= quorum_peak_room(s->quorum);
}

bool space_may_send_register(const struct space *s, const char *peer, size_t len)
{
	struct peer_limits limits = reports_peer_limits(&s->reports, wire_text_of(peer));

	return (int64_t)len <= limits.register_room || !reports_budget_is_smaller(&s->reports, limits);
}

bool space_register_may_be_added(const struct space *s)
{
	return memory_below_ceiling(&s->memory) > 0;
}

bool space_may_move_register(const struct space *s, struct store_pos record, size_t bytes)
{
	return register_pass_may_move(s->register_pass, record, bytes, compaction_is_active(s->compaction));
}

bool space_take_register_move(struct space *s)
{
	return register_pass_take_move(s->register_pass);
}
