/* snapshot_gate: see snapshot_gate.h. */
#include "lib/node/space/snapshot_gate.h"
#include "lib/base/err.h"
#include "lib/node/keys/memory.h"

#include <sys/param.h>

#define RETRY_LEAST_NS (1000 * MS)
#define RETRY_MOST_NS (30000 * MS)

/* After an abandoned snapshot, the next attempt waits for this time, and then up to `wait_ns` for this room. */
struct snapshot_retry {
	uint64_t earliest_ns, wait_ns;
	int64_t room;
};

struct snapshot_gate {
	struct space_context ctx;
	struct capacity *capacity;
	struct disk *disk;
	const struct reports *reports;
	struct snapshot_retry take, receive;
	uint64_t offered_index, chunk_ns;       /* of the last chunk that was let through */
};

struct snapshot_gate *snapshot_gate_new(struct capacity *capacity, const struct reports *reports)
{
	struct snapshot_gate *g = must_calloc(1, sizeof(*g));

	*g = (struct snapshot_gate){ .ctx = capacity->ctx, .capacity = capacity, .disk = capacity->disk, .reports = reports };
	return g;
}

/* A retry waits for the room that was lacking.  That wait doubles with each failure. */
static bool may_retry(const struct snapshot_gate *g, const struct snapshot_retry *retry, int64_t room)
{
	uint64_t now_ns = g->ctx.env->now_ns;

	return now_ns >= retry->earliest_ns && (disk_snapshot_room(g->disk) >= room || now_ns >= retry->earliest_ns + retry->wait_ns);
}

/* A stalled node leaves its room to the snapshot that it is receiving, which cannot exceed its memory budget. */
static bool yields_to_received_snapshot(const struct snapshot_gate *g)
{
	int64_t budget = (int64_t)g->ctx.env->options->memory.bytes;

	if (budget && apply_keys(g->ctx.apply) && disk_snapshot_room(g->disk) - g->disk->needed > budget)
		return false;
	return stall_is_active(g->capacity->stall) && g->chunk_ns && g->ctx.env->now_ns - g->chunk_ns < RETRY_LEAST_NS;
}

/* The keys may have shrunk since the failure. */
static bool may_take(const struct snapshot_gate *g)
{
	int64_t room = g->take.room;

	if (yields_to_received_snapshot(g))
		return false;
	return may_retry(g, &g->take, apply_keys(g->ctx.apply) ? MIN(room, g->disk->needed + g->disk->margin / 4) : room);
}

bool snapshot_gate_awaits_retry(const struct snapshot_gate *g)
{
	return g->receive.earliest_ns;
}

/* Another snapshot than the abandoned one may be smaller. */
bool snapshot_gate_may_receive(struct snapshot_gate *g, uint64_t index)
{
	if (g->capacity->stall->too_large_index && index == g->capacity->stall->too_large_index)
		return false;
	if (!may_retry(g, &g->receive, index == g->offered_index ? g->receive.room : 0))
		return false;
	g->receive.earliest_ns = 0;
	g->receive.room = 0;
	g->offered_index = index;
	g->chunk_ns = g->ctx.env->now_ns;
	return true;
}

bool snapshot_gate_fits(const struct snapshot_gate *g)
{
	/* The estimate for a program is an upper bound, so the attempt is worthwhile with less. */
	int64_t needed = apply_keys(g->ctx.apply) ? g->disk->needed : (int64_t)apply_snapshot_status(g->ctx.apply).bytes;

	return disk_snapshot_room(g->disk) >= needed && may_take(g);
}

/*
 * A flush pads each segment that it opens, and the padding is trimmed only afterwards.  A snapshot that is written meanwhile
 * could fail although it fits.  Two consecutive segments hold more than the size of one.
 */
bool snapshot_gate_may_start(const struct snapshot_gate *g)
{
	int64_t segment = store_segment_bytes(storage_store(g->ctx.storage));
	int64_t padding = -2 * disk_preallocated(g->disk) / segment * MIN(segment, NEW_SEGMENT_BYTES);
	bool is_flushed = storage_records_durable(g->ctx.storage) >= storage_records(g->ctx.storage);

	return snapshot_gate_fits(g) && (is_flushed || padding <= 0 || disk_free_bytes(g->disk) - padding >= g->disk->needed);
}

bool snapshot_gate_is_blocked(const struct snapshot_gate *g)
{
	struct snapshot_status snapshot = apply_snapshot_status(g->ctx.apply);

	return !snapshot.taking_to_disk && !snapshot.checking && !snapshot_gate_fits(g) &&
	       (g->capacity->is_exhausted || !may_take(g));
}

/*
 * A snapshot of more than half the volume would leave no room for the next one, so the node would be stuck with it.
 * The received part is already subtracted from the volume.
 */
static bool is_too_large(const struct snapshot_gate *g, uint64_t received, size_t bytes)
{
	return reports_self_is_dispensable(g->reports) && (int64_t)(received + 2 * bytes) > disk_volume(g->disk);
}

static bool exceeds_memory(struct snapshot_gate *g, uint64_t bytes)
{
	uint64_t lines = store_snapshot_received_lines(storage_store(g->ctx.storage));
	struct snapshot_status snapshot = apply_snapshot_status(g->ctx.apply);
	struct memory_account *memory = g->capacity->memory;

	if (memory_fits_snapshot(memory, bytes, lines) &&
	    memory_lines_fit(memory, kv_memory_of_snapshot(bytes, lines), snapshot.offered_longest, reports_load_room(g->reports)))
		return false;
	g->offered_index = snapshot.offered_index;
	stall_note_too_large(g->capacity->stall, g->offered_index);
	g->ctx.env->counters->memory.is_scarcer = true;
	return true;
}

bool snapshot_gate_may_write(struct snapshot_gate *g, uint64_t received, size_t bytes)
{
	int64_t lacking;

	capacity_measure(g->capacity);
	if (received && (exceeds_memory(g, received + bytes) || is_too_large(g, received, bytes)))
		return false;
	/* With the reserve file spent, the snapshot's room is less than the free space.  Half a margin then suffices for the log. */
	if (disk_snapshot_room(g->disk) < (int64_t)bytes && disk_free_bytes(g->disk) < (int64_t)bytes + g->disk->margin / 2)
		return false;
	lacking = (int64_t)bytes + disk_floor(g->disk) - disk_free_bytes(g->disk);
	if (lacking > 0)
		store_reserve_release(storage_store(g->ctx.storage), (uint64_t)lacking);
	return true;
}

static void note_result(struct snapshot_gate *g, struct snapshot_retry *retry, uint64_t bytes, bool complete)
{
	if (complete) {
		*retry = (struct snapshot_retry){};
		return;
	}
	retry->earliest_ns = g->ctx.env->now_ns + RETRY_LEAST_NS;
	retry->wait_ns = MIN(MAX(2 * retry->wait_ns, RETRY_LEAST_NS), RETRY_MOST_NS);
	retry->room = (int64_t)bytes + g->disk->margin / 4;
}

void snapshot_gate_ended(struct snapshot_gate *g, uint64_t estimate, uint64_t bytes, bool complete)
{
	capacity_expire_measurement(g->capacity);
	if (estimate) {
		note_result(g, &g->take, bytes, complete);
		if (apply_keys(g->ctx.apply) && (complete || bytes > estimate))
			disk_correct_estimate(g->disk, estimate, bytes);
		return;
	}
	note_result(g, &g->receive, reports_self_is_dispensable(g->reports) ? 2 * bytes : bytes, complete);
	stall_note_snapshot(g->capacity->stall, g->offered_index, complete, apply_index(g->ctx.apply));
	g->chunk_ns = 0;
	if (!complete)
		return;
	/* The state is another one now. */
	g->take = (struct snapshot_retry){};
	memory_forget_offered_snapshot(g->capacity->memory);
}
