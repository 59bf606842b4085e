/*
 * capacity: this node's room, which is the smaller one of the disk and of the memory.  It decides when both are measured.
 *
 * Invariants: the room is never negative.  A low node has none for the state, and a stalled node has none at all.
 */
#ifndef NODE_SPACE_CAPACITY_H
#define NODE_SPACE_CAPACITY_H

#include "lib/node/space/disk.h"
#include "lib/node/space/memory.h"
#include "lib/node/space/stall.h"

#define FRESH_NS (10 * MS)              /* a measurement is good for this long */
#define IDLE_NS (250 * MS)              /* between measurements without writes */

struct capacity {
	struct space_context ctx;
	struct disk *disk;
	struct memory_account *memory;
	struct stall *stall;
	uint64_t measured_ns;           /* 0: the measurement is out of date */
	int64_t plenty;                 /* while less than this is in flight, every write fits */
	bool is_low;                    /* on disk space, or stalled */
	bool is_exhausted;
	struct { bool of_disk, of_memory; } warned;
	uint64_t applied_bytes;         /* the log up to this size is applied */
	uint64_t mark_bytes, mark_index;        /* its next value, once that index is applied */
};

void capacity_measure(struct capacity *);
void capacity_measure_if_older(struct capacity *, uint64_t ns);
void capacity_expire_measurement(struct capacity *);
/* Call once per turn, after the attempt to free disk space.  Logs when the node becomes low, and when it has room again. */
void capacity_update_low(struct capacity *, bool is_exhausted);

struct room capacity_room(const struct capacity *);
/* The most room that one client has to leave for the others.  0 unless the rights name several writers. */
int64_t capacity_shared_room(const struct capacity *);
/* The largest snapshot that this node could receive now, and then replace by one of its own. */
int64_t capacity_largest_snapshot(const struct capacity *);
/* Bytes that are proposed, or about to be, and that may yet grow the state. */
int64_t capacity_in_flight(const struct capacity *, struct space_batch);
/* True if memory, and not the disk, limits the room.  The other two functions blame a low node's state accordingly. */
bool capacity_memory_is_scarcer(const struct capacity *);
bool capacity_is_low_on_memory(const struct capacity *);
bool capacity_is_low_on_disk(const struct capacity *);

#endif
