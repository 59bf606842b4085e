/* measure: measures the disk, and derives how much of it each purpose may use.  memory.c adds the memory. */
#include "lib/node/space/state.h"

#include <sys/param.h>

#define DISK_MARGIN_BYTES KNOB(DISK_MARGIN_BYTES, 4 << 20)

enum {
	MARGINS_PER_DISK = 32,          /* a small disk has a smaller margin */
	FLOOR_BYTES = 16 << 10,         /* half of it for entries, half for votes and restarts */
};

int64_t space_floor(const struct space *s)
{
	return MIN(FLOOR_BYTES, s->measured.margin / 4);
}

/* Negative if the log has outgrown its files since the measurement. */
int64_t space_preallocated(const struct space *s)
{
	return (int64_t)(s->measured.disk.allocated - storage_total_bytes(s->storage));
}

/* A quota can deny space that the file system reports as free. */
int64_t space_free_bytes(const struct space *s)
{
	const struct store_space *disk = &s->measured.disk;
	int64_t preallocated;

	if (!disk->total)
		return ROOM_UNLIMITED;
	preallocated = space_preallocated(s);
	return (disk->denied ? 0 : (int64_t)MIN(disk->free, ROOM_UNLIMITED)) + MIN(preallocated, 0);
}

int64_t space_headroom(const struct space *s)
{
	return space_free_bytes(s) - s->measured.needed - s->measured.rewrite;
}

int64_t space_above_floor(const struct space *s)
{
	int64_t preallocated = space_preallocated(s);

	return space_free_bytes(s) + MAX(preallocated, 0) + (int64_t)s->measured.disk.reserve - space_floor(s);
}

/* A snapshot may use half of the reserve.  The log keeps the other half. */
int64_t space_snapshot_room(const struct space *s)
{
	const struct measurement *m = &s->measured;

	return space_free_bytes(s) + MIN((int64_t)m->disk.reserve - m->margin / 2, m->margin / 2);
}

bool space_is_stalled(const struct space *s)
{
	return s->dropping || s->lacks_snapshot;
}

static int64_t disk_state_room(const struct space *s)
{
	return space_headroom(s) - s->measured.margin + (s->exhausted ? 0 : s->measured.freeable);
}

struct room space_own_room(const struct space *s)
{
	int64_t disk = disk_state_room(s), memory = space_memory_room(s), log = space_above_floor(s);

	if (space_is_stalled(s))
		return (struct room){ 0 };
	return (struct room){ .state = s->low ? 0 : MIN(MAX(disk, 1), memory), .log = MAX(log, 0) };
}

bool space_memory_is_scarcer(const struct space *s)
{
	if (space_files_use_memory(s) || s->too_large_index)
		return true;
	return !s->lacks_snapshot && s->env->options->memory.bytes && space_memory_room(s) <= disk_state_room(s);
}

int64_t space_volume(const struct space *s)
{
	uint64_t replaced = store_log_bytes(storage_store(s->storage)) + apply_snapshot_status(s->apply).bytes;
	int64_t registers = (int64_t)consensus_registers(s->consensus).bytes + s->measured.rewrite;

	return space_free_bytes(s) + space_preallocated(s) + (int64_t)replaced - registers;
}

int64_t space_largest_snapshot(const struct space *s)
{
	int64_t disk = MIN(space_snapshot_room(s) - space_floor(s), (space_volume(s) - s->measured.margin) / 2);
	int64_t memory = space_memory_largest_snapshot(s);

	return MIN(disk, memory);
}

int64_t space_log_room(const struct space *s)
{
	return space_own_room(s).log;
}

bool space_log_fits(const struct space *s, size_t bytes)
{
	return space_above_floor(s) + space_floor(s) / 2 >= (int64_t)bytes;
}

uint64_t space_logged_bytes(const struct space *s)
{
	return storage_total_bytes(s->storage) + storage_saved_records(s->storage) * RECORD_BYTES;
}

/* Entries have no byte offsets here.  So the bytes in flight count from a mark, which advances once its entry is applied. */
static void advance_mark(struct space *s)
{
	struct measurement *m = &s->measured;
	uint64_t applied = apply_index(s->apply), last = storage_last_index(s->storage);

	if (applied >= last)
		m->mark_bytes = space_logged_bytes(s);
	if (applied >= MIN(m->mark_index, last)) {
		m->applied_bytes = m->mark_bytes;
		m->mark_bytes = space_logged_bytes(s);
		m->mark_index = last;
	}
}

void space_measure(struct space *s)
{
	struct measurement *m = &s->measured;
	struct store *store = storage_store(s->storage);
	struct snapshot_status snapshot = apply_snapshot_status(s->apply);
	struct registers_extent registers = consensus_registers(s->consensus);
	int64_t state = (int64_t)apply_state_bytes(s->apply) + s->excess;

	store_measure(store, &m->disk);
	space_measure_memory(s);
	space_update_memory_low(s);
	if (space_files_use_memory(s))
		space_measure_memory_as_disk(s, &m->disk);
	m->at_ns = s->env->now_ns;
	m->taking = snapshot.taking_to_disk;
	m->margin = (int64_t)MIN(DISK_MARGIN_BYTES, m->disk.total / MARGINS_PER_DISK);
	m->needed = m->rewrite = m->gain = m->largest_register = 0;
	if (!snapshot.unsupported) {
		m->largest_register = (int64_t)MIN(registers.largest_bytes, registers.bytes);
		m->rewrite = (int64_t)MIN(registers.bytes, MAX(store_segment_bytes(store), registers.largest_bytes)) + m->largest_register;
		m->needed = MAX(MAX(state, (int64_t)snapshot.estimate) - (int64_t)snapshot.written, 0);
		m->gain = (int64_t)store_bytes_before(store, consensus_oldest_record(s->consensus));
		if (apply_keys(s->apply))
			m->gain += (int64_t)snapshot.bytes - state;
	}
	/* A snapshot of small keys is larger than the log that it replaces.  The one after it has to fit too. */
	m->needed -= MIN(m->gain, 0);
	m->freeable = MAX(m->gain + (m->rewrite ? space_kept_by_registers(s, &registers) : 0), 0);
	m->gain = MAX(m->gain, 0);
	/* Otherwise the rest of the turn would refuse writes, and blame the memory. */
	s->low &= space_is_stalled(s) || space_headroom(s) < m->margin;
	s->env->counters->memory.is_scarcer = space_memory_is_scarcer(s);
	m->plenty = MIN((space_headroom(s) - m->margin - space_shared_room(s)) / 8, space_memory_plenty(s));
	advance_mark(s);
}

void space_measure_if_older(struct space *s, uint64_t ns)
{
	if (!s->measured.at_ns || s->env->now_ns - s->measured.at_ns >= ns)
		space_measure(s);
}
