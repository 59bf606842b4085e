/* compaction: see compaction.h. */
#include "lib/node/space/compaction.h"
#include "lib/base/err.h"

#include <sys/param.h>

enum { SHARED_ROOM_FRACTION = 8 };      /* remains after three more clients have taken half each */

/* The current segment was ended early to free space. */
struct segment_end {
	bool pending;                   /* the next segment is not durable yet */
	uint64_t records;               /* the records of the log once the next one has begun; 0: not known yet */
	uint64_t log_bytes;             /* storage_total_bytes at that time */
};

struct compaction {
	struct space_context ctx;
	struct capacity *capacity;
	const struct disk *disk;
	const struct admit *admit;
	const struct snapshot_gate *gate;
	struct followers *followers;
	struct register_pass *register_pass;
	bool is_short;
	struct segment_end segment_end;
	uint64_t separated_index;       /* the last index of the log when separate_old_log ended a segment */
	uint64_t refill_ns;             /* the earliest time for the next attempt to enlarge the reserve file */
};

struct compaction *compaction_new(struct capacity *capacity, const struct admit *admit, const struct snapshot_gate *gate,
				  struct followers *followers, struct register_pass *register_pass)
{
	struct compaction *c = must_calloc(1, sizeof(*c));

	*c = (struct compaction){
		.ctx = capacity->ctx, .capacity = capacity, .disk = capacity->disk, .admit = admit, .gate = gate,
		.followers = followers, .register_pass = register_pass,
	};
	return c;
}

bool compaction_is_short(const struct compaction *c)
{
	return c->is_short;
}

bool compaction_is_active(const struct compaction *c)
{
	return c->is_short || c->segment_end.pending;
}

/* --- Freeing space --- */

static bool end_segment(struct compaction *c)
{
	storage_end_segment(c->ctx.storage);
	c->segment_end.pending = true;
	c->segment_end.records = 0;
	return true;
}

/* The first records of the new segment are appended after this turn.  It has begun once they are durable. */
static void poll_segment_end(struct compaction *c)
{
	struct segment_end *end = &c->segment_end;

	if (!end->pending)
		return;
	if (!end->records) {
		end->records = storage_records(c->ctx.storage);
		end->log_bytes = storage_total_bytes(c->ctx.storage);
	}
	end->pending = storage_records_durable(c->ctx.storage) < end->records;
}

/* A segment that ends early returns its preallocated blocks.  The next one may have such blocks too. */
static bool release_preallocated(struct compaction *c)
{
	int64_t room = disk_snapshot_room(c->disk), unused = disk_preallocated(c->disk) - NEW_SEGMENT_BYTES;

	return room < c->disk->needed && room + unused >= c->disk->needed && end_segment(c);
}

/*
 * A received snapshot frees the old log only if no later entry shares its last segment.  That segment therefore ends when
 * the node stalls, or else when the snapshot has arrived.
 */
static bool separate_old_log(struct compaction *c)
{
	uint64_t last = storage_last_index(c->ctx.storage);

	if (last == c->separated_index || (!stall_is_active(c->capacity->stall) && last != apply_snapshot_status(c->ctx.apply).index))
		return false;
	if ((int64_t)(storage_total_bytes(c->ctx.storage) - c->segment_end.log_bytes) < c->disk->margin / 4 ||
	    disk_free_bytes(c->disk) < NEW_SEGMENT_BYTES)
		return false;
	c->separated_index = last;
	return end_segment(c);
}

static bool is_tight(const struct compaction *c)
{
	const struct disk *disk = c->disk;
	int64_t dropped = (int64_t)c->capacity->stall->dropped.bytes;

	/* A dropped message comes again in a later turn, and must then find the node exhausted still. */
	return disk_headroom(disk) < MAX(2 * disk->margin + disk->largest_register + disk->freeable / 2, 2 * dropped);
}

/* The room that is left for the other clients may be a fraction of the shared room.  Their log must not use it up. */
static int64_t useful_gain(const struct compaction *c)
{
	return c->disk->needed / STATE_PER_USEFUL_GAIN / (capacity_shared_room(c->capacity) && is_tight(c) ? SHARED_ROOM_FRACTION : 1);
}

/* True while something is in progress that will free space.  A snapshot has to free enough to be worth its cost. */
static bool make_room(struct compaction *c)
{
	const struct disk *disk = c->disk;
	int64_t least = disk_headroom(disk) < disk->margin / 2 || admit_is_waiting_for_disk(c->admit) ? disk->margin / 4 : disk->margin / 2;
	bool trimming = followers_trim_log(c->followers, admit_is_waiting_for_disk(c->admit) || disk_headroom(disk) < disk->margin);

	if (disk_headroom(disk) >= disk->margin / 2)
		least = MAX(least, useful_gain(c));
	if (disk_headroom(disk) >= disk->margin && !admit_is_waiting_for_disk(c->admit))
		least = MAX(least, disk->rewrite / 4);
	capacity_measure(c->capacity);
	if (trimming || disk->measured.deleting || disk->taking || apply_snapshot_status(c->ctx.apply).receiving || c->segment_end.pending)
		return true;
	if (disk->gain >= least && (snapshot_gate_fits(c->gate) ? apply_hurry_snapshot(c->ctx.apply) : release_preallocated(c)))
		return true;
	return register_pass_is_moving(c->register_pass) || (register_pass_must_move(c->register_pass, least) && end_segment(c)) ||
	       separate_old_log(c);
}

/* The log of a low node is about to use the room for a snapshot, so even a small gain is worth one. */
void compaction_snapshot_while_it_fits(struct compaction *c)
{
	const struct disk *disk = c->disk;

	if (c->capacity->is_low && !disk->taking && disk_snapshot_room(disk) - disk->needed < disk->margin / 4 &&
	    disk->gain >= disk->margin / 8 && snapshot_gate_fits(c->gate))
		apply_hurry_snapshot(c->ctx.apply);
}

/* --- A turn --- */

/* A simulated run makes many directories, and needs no reserve file in them. */
static void refill_reserve(struct compaction *c)
{
	const struct disk *disk = c->disk;
	int64_t size = c->ctx.env->options->lockstep ? 0 : disk->margin, missing = size - (int64_t)disk->measured.reserve;
	int64_t spare;

	if (c->ctx.env->options->is_volatile || c->ctx.env->now_ns < c->refill_ns || (missing <= 0 && !disk->measured.denied))
		return;
	spare = (int64_t)MIN(disk->measured.free, ROOM_UNLIMITED) + MIN(disk_preallocated(disk), 0) - disk->needed - disk->rewrite;
	if (spare < missing || apply_snapshot_status(c->ctx.apply).taking)
		return;
	c->refill_ns = c->ctx.env->now_ns + IDLE_NS;
	store_reserve_grow(storage_store(c->ctx.storage), (uint64_t)size);
	capacity_measure(c->capacity);
}

bool compaction_turn(struct compaction *c)
{
	struct store *store = storage_store(c->ctx.storage);

	poll_segment_end(c);
	refill_reserve(c);
	store_allow_spare(store, disk_headroom(c->disk) > 2 * c->disk->margin + 4 * (int64_t)store_segment_bytes(store));
	c->is_short = admit_is_waiting_for_disk(c->admit) || is_tight(c);
	return !c->is_short || make_room(c);
}
