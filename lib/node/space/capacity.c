/* capacity: see capacity.h. */
#include "lib/node/space/capacity.h"
#include "lib/base/err.h"

#include <inttypes.h>
#include <sys/param.h>

/* --- The room --- */

static int64_t state_room_on_disk(const struct capacity *c)
{
	return disk_headroom(c->disk) - c->disk->margin + (c->is_exhausted ? 0 : c->disk->freeable);
}

struct room capacity_room(const struct capacity *c)
{
	int64_t disk = state_room_on_disk(c), memory = memory_room(c->memory), log = disk_above_floor(c->disk);

	if (stall_is_active(c->stall))
		return (struct room){};
	return (struct room){ .state = c->is_low ? 0 : MIN(MAX(disk, 1), memory), .log = MAX(log, 0) };
}

/* On a disk, the others also need room for enough log to make a snapshot worth its cost. */
int64_t capacity_shared_room(const struct capacity *c)
{
	if (c->ctx.env->counters->rights_writers < 2)
		return 0;
	if (c->ctx.env->counters->memory.is_scarcer)
		return c->memory->margin;
	return c->disk->margin + (int64_t)apply_state_bytes(c->ctx.apply) / STATE_PER_USEFUL_GAIN;
}

int64_t capacity_largest_snapshot(const struct capacity *c)
{
	int64_t disk = MIN(disk_snapshot_room(c->disk) - disk_floor(c->disk), (disk_volume(c->disk) - c->disk->margin) / 2);
	int64_t memory = memory_largest_snapshot(c->memory);

	return MIN(disk, memory);
}

bool capacity_memory_is_scarcer(const struct capacity *c)
{
	if (memory_holds_files(c->memory) || stall_is_for_memory(c->stall))
		return true;
	return !c->stall->lacks_snapshot && c->ctx.env->options->memory.bytes && memory_room(c->memory) <= state_room_on_disk(c);
}

/* --- Being low --- */

bool capacity_is_low_on_memory(const struct capacity *c)
{
	return c->memory->is_low || (c->is_low && capacity_memory_is_scarcer(c));
}

bool capacity_is_low_on_disk(const struct capacity *c)
{
	return c->is_low && !capacity_memory_is_scarcer(c);
}

static const char *stall_cause(const struct stall *stall)
{
	if (stall->too_large_index)
		return "; it has stopped following the log, because a snapshot is too large for it";
	if (stall->holds_entry)
		return "; it has stopped following the log, because a command or its reply is too large for it";
	return stall->avoids_peak ? "; it has stopped following the log, because a write is too large for it" : "";
}

/* A store whose clients write as soon as a key is deleted is low again and again.  It logs that once. */
static void log_shortage(struct capacity *c)
{
	const struct memory_limit *budget = &c->ctx.env->options->memory;
	bool lacks_disk = capacity_is_low_on_disk(c), lacks_memory = capacity_is_low_on_memory(c);

	if (lacks_disk && !c->warned.of_disk)
		warn("node '%s' is low on disk space: %" PRId64 " bytes are free, and it needs %" PRId64
		     "; delete keys or add space", c->ctx.env->id, disk_shown_free_bytes(c->disk), disk_least_free_bytes(c->disk));
	else if (!lacks_disk && c->warned.of_disk)
		warn("node '%s' has enough disk space again", c->ctx.env->id);
	c->warned.of_disk = lacks_disk;
	if (lacks_memory && !c->warned.of_memory) {
		warn("node '%s' is low on memory: its budget is %" PRIu64 " MiB, set by %s; %s%s", c->ctx.env->id,
		     whole_mib(budget->bytes), budget->source, memory_remedy(c->memory), stall_cause(c->stall));
		c->warned.of_memory = true;
	} else if (!lacks_memory && c->warned.of_memory && capacity_room(c).state > c->memory->margin) {
		warn("node '%s' has enough memory again", c->ctx.env->id);
		c->warned.of_memory = false;
	}
}

void capacity_update_low(struct capacity *c, bool is_exhausted)
{
	c->is_exhausted = is_exhausted;
	c->is_low = stall_is_active(c->stall) || (disk_headroom(c->disk) < c->disk->margin && (c->is_low || is_exhausted));
	log_shortage(c);
}

/* --- Bytes in flight --- */

/* The log so far, as if it had no batches.  A packed write can be much shorter than its line in a snapshot. */
static uint64_t logged_bytes(const struct capacity *c)
{
	return storage_total_bytes(c->ctx.storage) + storage_saved_records(c->ctx.storage) * RECORD_BYTES;
}

/* Entries have no byte offsets here.  So the bytes in flight count from a mark, which advances once its entry is applied. */
static void advance_mark(struct capacity *c)
{
	uint64_t applied = apply_index(c->ctx.apply), last = storage_last_index(c->ctx.storage);

	if (applied >= last)
		c->mark_bytes = logged_bytes(c);
	if (applied >= MIN(c->mark_index, last)) {
		c->applied_bytes = c->mark_bytes;
		c->mark_bytes = logged_bytes(c);
		c->mark_index = last;
	}
}

int64_t capacity_in_flight(const struct capacity *c, struct space_batch batch)
{
	return (int64_t)(logged_bytes(c) - c->applied_bytes) + batch_cost(batch);
}

/* --- Measuring --- */

void capacity_measure(struct capacity *c)
{
	struct snapshot_status snapshot = apply_snapshot_status(c->ctx.apply);
	struct store_space space;
	int64_t above_margin, shared, memory;

	store_measure(storage_store(c->ctx.storage), &space);
	memory_measure(c->memory);
	memory_update_low(c->memory);
	if (memory_holds_files(c->memory))
		memory_measure_as_disk(c->memory, &space);
	disk_update(c->disk, &snapshot, &space);
	c->measured_ns = c->ctx.env->now_ns;
	above_margin = disk_headroom(c->disk) - c->disk->margin;
	/* Otherwise the rest of the turn would refuse writes, and blame the memory. */
	c->is_low &= stall_is_active(c->stall) || above_margin < 0;
	c->ctx.env->counters->memory.is_scarcer = capacity_memory_is_scarcer(c);
	shared = capacity_shared_room(c);
	memory = memory_plenty(c->memory, shared);
	c->plenty = MIN((above_margin - shared) / 8, memory);
	advance_mark(c);
}

void capacity_measure_if_older(struct capacity *c, uint64_t ns)
{
	if (!c->measured_ns || c->ctx.env->now_ns - c->measured_ns >= ns)
		capacity_measure(c);
}

void capacity_expire_measurement(struct capacity *c)
{
	c->measured_ns = 0;
}
