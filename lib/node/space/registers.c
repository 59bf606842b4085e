/*
 * registers: the disk space of Paxos registers, whose records are in the log but in no snapshot.
 *
 * Each promise and each acceptance logs the whole value, so even a read uses space.  Unlike a delete, it frees none.
 * These records therefore never use the room for the next snapshot.  The node keeps room for one more promise, which
 * larger values may not use, so that a change to a smaller value can still free a full disk.
 *
 * The oldest record of a register keeps its segment and all later ones.  The driver rewrites some of the oldest records
 * whenever a segment ends.  To free space, a pass ends segments until it has moved all records that precede its start.
 */
#include "lib/node/space/state.h"

#include <sys/param.h>

/* --- New records --- */

static int64_t record_room(const struct space *s)
{
	const struct measurement *m = &s->measured;
	/* A snapshot returns the room that the last moves have used, before the next ones need it. */
	int64_t returning = MIN(m->rewrite - m->largest_register, m->gain);
	int64_t room = space_headroom(s) + m->largest_register + MAX(space_preallocated(s), 0) + returning - m->margin / 4;

	/* On a disk that another program has filled, a quarter of the reserve keeps small registers readable. */
	return space_free_bytes(s) < m->margin / 4 ? MAX(room, space_above_floor(s) - 3 * m->margin / 4) : room;
}

bool space_register_fits(struct space *s, size_t bytes)
{
	space_measure_if_older(s, FRESH_NS);
	return (int64_t)bytes <= record_room(s);
}

bool space_admit_register(struct space *s, size_t bytes, bool grows)
{
	if (space_register_fits(s, bytes + (grows ? (size_t)s->measured.largest_register : 0)))
		return !grows || (int64_t)bytes <= space_memory_below_ceiling(s);
	if (!s->exhausted)
		space_want(s, (struct space_write){ .len = bytes, .grows = true });
	return false;
}

/* --- Old records --- */

/* The bytes of the log that a record keeps: its own segment and all later ones. */
static int64_t kept_bytes(const struct space *s, struct store_pos record)
{
	const struct store *store = storage_store(s->storage);

	return (int64_t)(store_log_bytes(store) - store_bytes_before(store, record));
}

int64_t space_kept_by_registers(const struct space *s, const struct registers_extent *registers)
{
	return kept_bytes(s, registers->oldest) - (int64_t)registers->bytes;
}

static int64_t bytes_since_pass(const struct space *s)
{
	return (int64_t)(storage_total_bytes(s->storage) - s->register_pass.log_bytes);
}

static bool pass_moves(const struct space *s, struct store_pos record)
{
	return kept_bytes(s, record) > bytes_since_pass(s);
}

static bool move_fits(const struct space *s, uint64_t bytes)
{
	return space_headroom(s) + s->measured.rewrite >= (int64_t)bytes;
}

/* While space is short, segments also end for other reasons.  Moving the same records each time would use it up. */
bool space_may_move_register(const struct space *s, struct store_pos record, size_t bytes)
{
	return move_fits(s, bytes) && (!(s->is_short || s->segment_end.pending) || pass_moves(s, record));
}

bool space_claim_register_move(struct space *s)
{
	bool awaits_move = s->register_pass.awaits_move;

	s->register_pass.awaits_move = false;
	return awaits_move;
}

bool space_is_moving_registers(const struct space *s)
{
	struct store_pos kept = consensus_oldest_record(s->consensus), oldest = consensus_registers(s->consensus).oldest;

	return kept.segment && kept.segment < oldest.segment && storage_records_durable(s->storage) < storage_records(s->storage);
}

bool space_must_move_registers(struct space *s, int64_t least)
{
	struct registers_extent registers = consensus_registers(s->consensus);
	int64_t bytes = (int64_t)registers.bytes;

	if (!bytes || apply_snapshot_status(s->apply).unsupported || !move_fits(s, registers.oldest_bytes))
		return false;
	s->register_pass.awaits_move = pass_moves(s, registers.oldest);
	if (s->register_pass.awaits_move)
		return true;
	/* A new pass has to free enough to be worth its cost. */
	if (!s->low)
		least = MAX(least, bytes / 16);
	if (MIN(space_kept_by_registers(s, &registers), bytes_since_pass(s) - s->register_pass.moved_bytes) < least)
		return false;
	s->register_pass = (struct register_pass){ .log_bytes = storage_total_bytes(s->storage), .moved_bytes = bytes };
	return true;
}
