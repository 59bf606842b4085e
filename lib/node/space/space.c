/* space: frees space in each turn, as far as that is needed and possible. */
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/space/state.h"

#include <stdlib.h>
#include <sys/param.h>

enum { SHARED_ROOM_FRACTION = 8 };      /* remains after three more clients have taken half each */
#define IDLE_NS (250 * MS)              /* between measurements without writes */

struct space *space_new(const struct node_env *env, struct storage *storage, const struct outbox *outbox, struct consensus *consensus,
			struct apply *apply)
{
	struct space *s = must_calloc(1, sizeof(*s));

	s->env = env;
	s->storage = storage;
	s->outbox = outbox;
	s->consensus = consensus;
	s->apply = apply;
	s->memory.stored_index = UINT64_MAX;
	s->quorum = (struct room){ ROOM_UNLIMITED, ROOM_UNLIMITED };
	return s;
}

void space_free(struct space *s)
{
	free(s);
}

void space_start(struct space *s)
{
	s->memory.stored_index = storage_last_index(s->storage);
	space_measure(s);
}

/* --- Freeing space --- */

static bool end_segment(struct space *s)
{
	storage_end_segment(s->storage);
	s->segment_end.pending = true;
	s->segment_end.records = 0;
	return true;
}

/* The first records of the new segment are appended after this turn.  It has begun once they are durable. */
static void poll_segment_end(struct space *s)
{
	struct segment_end *end = &s->segment_end;

	if (!end->pending)
		return;
	if (!end->records) {
		end->records = storage_records(s->storage);
		end->log_bytes = storage_total_bytes(s->storage);
	}
	end->pending = storage_records_durable(s->storage) < end->records;
}

/* A segment that ends early returns its preallocated blocks.  The next one may have such blocks too. */
static bool release_preallocated(struct space *s)
{
	int64_t room = space_snapshot_room(s), unused = space_preallocated(s) - NEW_SEGMENT_BYTES;

	return room < s->measured.needed && room + unused >= s->measured.needed && end_segment(s);
}

/*
 * A received snapshot frees the old log only if no later entry shares its last segment.  That segment therefore ends when
 * the node stalls, or else when the snapshot has arrived.
 */
static bool separate_old_log(struct space *s)
{
	uint64_t last = storage_last_index(s->storage);

	if (last == s->separated_index || (!space_is_stalled(s) && last != apply_snapshot_status(s->apply).index))
		return false;
	if ((int64_t)(storage_total_bytes(s->storage) - s->segment_end.log_bytes) < s->measured.margin / 4 ||
	    space_free_bytes(s) < NEW_SEGMENT_BYTES)
		return false;
	s->separated_index = last;
	return end_segment(s);
}

static bool wants_disk(const struct space *s)
{
	return s->wanted.len && !s->wants_no_disk;
}

static bool is_tight(const struct space *s)
{
	const struct measurement *m = &s->measured;

	/* A dropped message comes again in a later turn, and must then find the node exhausted still. */
	return space_headroom(s) < MAX(2 * m->margin + m->largest_register + m->freeable / 2, 2 * (int64_t)s->dropped_bytes);
}

/* The room that is left for the other clients may be a fraction of the shared room.  Their log must not use it up. */
static int64_t useful_gain(const struct space *s)
{
	return s->measured.needed / STATE_PER_USEFUL_GAIN / (space_shared_room(s) && is_tight(s) ? SHARED_ROOM_FRACTION : 1);
}

/* True while something is in progress that will free space.  A snapshot has to free enough to be worth its cost. */
static bool make_room(struct space *s)
{
	const struct measurement *m = &s->measured;
	int64_t least = space_headroom(s) < m->margin / 2 || wants_disk(s) ? m->margin / 4 : m->margin / 2;
	bool trimming = space_trim_log(s, wants_disk(s) || space_headroom(s) < m->margin);

	if (space_headroom(s) >= m->margin / 2)
		least = MAX(least, useful_gain(s));
	if (space_headroom(s) >= m->margin && !wants_disk(s))
		least = MAX(least, m->rewrite / 4);
	space_measure(s);
	if (trimming || m->disk.deleting || m->taking || apply_snapshot_status(s->apply).receiving || s->segment_end.pending)
		return true;
	if (m->gain >= least && (space_snapshot_fits(s) ? apply_hurry_snapshot(s->apply) : release_preallocated(s)))
		return true;
	return space_is_moving_registers(s) || (space_must_move_registers(s, least) && end_segment(s)) || separate_old_log(s);
}

/* The log of a low node is about to use the room for a snapshot, so even a small gain is worth one. */
static void snapshot_while_it_fits(struct space *s)
{
	const struct measurement *m = &s->measured;

	if (s->low && !m->taking && space_snapshot_room(s) - m->needed < m->margin / 4 && m->gain >= m->margin / 8 &&
	    space_snapshot_fits(s))
		apply_hurry_snapshot(s->apply);
}

/* --- A turn --- */

/* A simulated run makes many directories, and needs no reserve in them. */
static void refill_reserve(struct space *s)
{
	const struct measurement *m = &s->measured;
	int64_t size = s->env->options->lockstep ? 0 : m->margin, missing = size - (int64_t)m->disk.reserve;
	int64_t spare;

	if (s->env->options->is_volatile || s->env->now_ns < s->refill_ns || (missing <= 0 && !m->disk.denied))
		return;
	spare = (int64_t)MIN(m->disk.free, ROOM_UNLIMITED) + MIN(space_preallocated(s), 0) - m->needed - m->rewrite;
	if (spare < missing || apply_snapshot_status(s->apply).taking)
		return;
	s->refill_ns = s->env->now_ns + IDLE_NS;
	store_reserve_grow(storage_store(s->storage), (uint64_t)size);
	space_measure(s);
}

void space_turn(struct space *s)
{
	const struct measurement *m = &s->measured;
	struct store *store = storage_store(s->storage);
	bool waited = s->wanted.len;

	space_release_claims(s);
	snapshot_while_it_fits(s);
	if (s->wanted.len || (s->memory.is_low && apply_index(s->apply) != s->memory.applied))
		space_measure(s);
	else
		space_measure_if_older(s, storage_pending_bytes(s->storage) || apply_is_behind(s->apply) ? FRESH_NS : IDLE_NS);
	poll_segment_end(s);
	refill_reserve(s);
	store_allow_spare(store, space_headroom(s) > 2 * m->margin + 4 * (int64_t)store_segment_bytes(store));
	s->is_short = wants_disk(s) || is_tight(s);
	s->exhausted = s->is_short && !make_room(s);
	s->lacks_snapshot &= apply_index(s->apply) == s->lacks_since && !consensus_view(s->consensus)->leads;
	if (!s->lacks_snapshot)
		s->too_large_index = 0;
	s->dropping = s->dropping && (!space_entries_fit(s, s->dropped_bytes) || space_follower_avoids_peak(s, s->dropped_peak));
	s->low = space_is_stalled(s) || (space_headroom(s) < m->margin && (s->low || s->exhausted));
	space_log_shortage(s);
	space_note_commit(s);
	space_update_quorum(s, space_needed_room(s, (struct space_write){ .grows = true }));
	space_update_clients(s);
	space_help_stalled_followers(s);
	if (waited && !space_claim_must_wait(s, s->claims.wanted) &&
	    space_verdict(s, (struct space_batch){ 0 }, s->wanted) != SPACE_WAIT) {
		s->wanted.len = 0;
		env_repeat_turn(s->env);
	}
}
