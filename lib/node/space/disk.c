/* disk: see disk.h. */
#include "lib/node/space/disk.h"

#include <assert.h>
#include <sys/param.h>

#define DISK_MARGIN_BYTES KNOB(DISK_MARGIN_BYTES, 4 << 20)

enum {
	MARGINS_PER_DISK = 32,          /* a small disk has a smaller margin */
	FLOOR_BYTES = 16 << 10,         /* half of it for entries, half for votes and restarts */
};

/* --- Measuring --- */

void disk_correct_estimate(struct disk *d, uint64_t estimate, uint64_t bytes)
{
	d->excess = MAX((int64_t)(bytes - estimate), 0);
}

int64_t disk_snapshot_bytes(const struct disk *d)
{
	return (int64_t)apply_state_bytes(d->ctx.apply) + d->excess;
}

int64_t disk_kept_by_record(const struct disk *d, struct store_pos record)
{
	const struct store *store = storage_store(d->ctx.storage);

	return (int64_t)(store_log_bytes(store) - store_bytes_before(store, record));
}

int64_t disk_kept_by_registers(const struct disk *d, const struct registers_extent *registers)
{
	return disk_kept_by_record(d, registers->oldest) - (int64_t)registers->bytes;
}

void disk_update(struct disk *d, const struct snapshot_status *snapshot, const struct store_space *measured)
{
	struct store *store = storage_store(d->ctx.storage);
	struct registers_extent registers = consensus_registers(d->ctx.consensus);
	int64_t state = disk_snapshot_bytes(d);

	d->measured = *measured;
	d->taking = snapshot->taking_to_disk;
	d->margin = (int64_t)MIN(DISK_MARGIN_BYTES, measured->total / MARGINS_PER_DISK);
	d->needed = d->rewrite = d->gain = d->largest_register = 0;
	if (!snapshot->unsupported) {
		d->largest_register = (int64_t)MIN(registers.largest_bytes, registers.bytes);
		d->rewrite = (int64_t)MIN(registers.bytes, MAX(store_segment_bytes(store), registers.largest_bytes)) + d->largest_register;
		d->needed = MAX(MAX(state, (int64_t)snapshot->estimate) - (int64_t)snapshot->written, 0);
		d->gain = (int64_t)store_bytes_before(store, consensus_oldest_record(d->ctx.consensus));
		if (apply_keys(d->ctx.apply))
			d->gain += (int64_t)snapshot->bytes - state;
	}
	/* A snapshot of small keys is larger than the log that it replaces.  The one after it has to fit too. */
	d->needed -= MIN(d->gain, 0);
	d->freeable = MAX(d->gain + (d->rewrite ? disk_kept_by_registers(d, &registers) : 0), 0);
	d->gain = MAX(d->gain, 0);
	assert(disk_headroom(d) <= disk_free_bytes(d));
}

/* --- Dividing the space --- */

int64_t disk_floor(const struct disk *d)
{
	return MIN(FLOOR_BYTES, d->margin / 4);
}

/* Negative if the log has outgrown its files since the measurement. */
int64_t disk_preallocated(const struct disk *d)
{
	return (int64_t)(d->measured.allocated - storage_total_bytes(d->ctx.storage));
}

/* A quota can deny space that the file system reports as free. */
int64_t disk_free_bytes(const struct disk *d)
{
	const struct store_space *measured = &d->measured;
	int64_t preallocated;

	if (!measured->total)
		return ROOM_UNLIMITED;
	preallocated = disk_preallocated(d);
	return (measured->denied ? 0 : (int64_t)MIN(measured->free, ROOM_UNLIMITED)) + MIN(preallocated, 0);
}

int64_t disk_headroom(const struct disk *d)
{
	return disk_free_bytes(d) - d->needed - d->rewrite;
}

int64_t disk_above_floor(const struct disk *d)
{
	int64_t preallocated = disk_preallocated(d);

	return disk_free_bytes(d) + MAX(preallocated, 0) + (int64_t)d->measured.reserve - disk_floor(d);
}

/* A snapshot may use half of the reserve file.  The log keeps the other half. */
int64_t disk_snapshot_room(const struct disk *d)
{
	return disk_free_bytes(d) + MIN((int64_t)d->measured.reserve - d->margin / 2, d->margin / 2);
}

int64_t disk_volume(const struct disk *d)
{
	uint64_t replaced = store_log_bytes(storage_store(d->ctx.storage)) + apply_snapshot_status(d->ctx.apply).bytes;
	int64_t registers = (int64_t)consensus_registers(d->ctx.consensus).bytes + d->rewrite;

	return disk_free_bytes(d) + disk_preallocated(d) + (int64_t)replaced - registers;
}

int64_t disk_shown_free_bytes(const struct disk *d)
{
	int64_t bytes = disk_free_bytes(d);

	return MAX(bytes, 0);
}

int64_t disk_least_free_bytes(const struct disk *d)
{
	return d->needed + d->rewrite + d->margin;
}

/* --- Writes --- */

/* A write may use up the margin, so that the node becomes low rather than refusing only the longer writes. */
struct room disk_needed_room(const struct disk *d, struct space_write w)
{
	int64_t state = write_cost(w.len, true) + (w.leaves ? w.leaves : -d->margin);

	return (struct room){ .state = w.grows ? MAX(state, 1) : 0, .log = write_cost(w.len, false) };
}

int64_t disk_needed_headroom(const struct disk *d, struct space_write w)
{
	int64_t cost = write_cost(w.len, true), margin = d->margin;

	return w.leaves ? margin + w.leaves + cost : MAX(margin, cost);
}

bool disk_log_fits(const struct disk *d, size_t bytes)
{
	return disk_above_floor(d) + disk_floor(d) / 2 >= (int64_t)bytes;
}
