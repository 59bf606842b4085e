/*
 * disk: divides the measured free space between the next snapshot, the registers, the log and the floor.
 *
 * The directory holds a snapshot and the log after it.  Only the next snapshot frees that log, so the node keeps space for one.
 *
 * Invariants: no field is negative.  Whatever the log has appended since the measurement counts as used.
 */
#ifndef NODE_SPACE_DISK_H
#define NODE_SPACE_DISK_H

#include "lib/node/space/context.h"

/* The last measurement, and the quantities that follow from it. */
struct disk {
	struct space_context ctx;
	struct store_space measured;
	int64_t margin;                 /* also the full size of the reserve file */
	int64_t needed;                 /* for the next snapshot, or the rest of the current one */
	int64_t rewrite;                /* for moving the registers out of the oldest segment, and for one promise */
	int64_t largest_register;       /* a read of that register logs this twice */
	int64_t gain;                   /* what a snapshot would free */
	int64_t freeable;               /* the same after a pass has moved the registers */
	int64_t excess;                 /* by how much the last snapshot was larger than estimated */
	bool taking;                    /* a snapshot is being written to the disk */
};

/* Read the snapshot's status before the space, so that the bytes that a worker writes meanwhile are not missed. */
void disk_update(struct disk *, const struct snapshot_status *, const struct store_space *);
/* A snapshot of the keys had this many bytes. */
void disk_correct_estimate(struct disk *, uint64_t estimate, uint64_t bytes);
/* The expected size of a snapshot of the present state. */
int64_t disk_snapshot_bytes(const struct disk *);

int64_t disk_free_bytes(const struct disk *);
/* The blocks that the log's files have beyond their records. */
int64_t disk_preallocated(const struct disk *);
int64_t disk_headroom(const struct disk *);
int64_t disk_floor(const struct disk *);
/* The log can grow by this much before it reaches the floor. */
int64_t disk_above_floor(const struct disk *);
int64_t disk_snapshot_room(const struct disk *);
/* The space that would be free without the log and the newest snapshot. */
int64_t disk_volume(const struct disk *);
/* For messages: the free space, but at least 0; and the free space below which the node becomes low. */
int64_t disk_shown_free_bytes(const struct disk *);
int64_t disk_least_free_bytes(const struct disk *);
/* The bytes of the log that a record keeps: its own segment and all later ones. */
int64_t disk_kept_by_record(const struct disk *, struct store_pos record);
/* The bytes of other records that the records of the registers keep in the log. */
int64_t disk_kept_by_registers(const struct disk *, const struct registers_extent *);

/* The room that a node must report in order to accept the write. */
struct room disk_needed_room(const struct disk *, struct space_write);
/* For a write that grows the state. */
int64_t disk_needed_headroom(const struct disk *, struct space_write);
/* True if an internal entry or record of this size fits.  It may use half of the floor. */
bool disk_log_fits(const struct disk *, size_t bytes);

#endif
