/*
 * shrink: returns the store's unused memory to the kernel, in steps of about a millisecond.
 *
 * A round purges the pool's empty slabs, moves the records and their indexes out of sparse slabs, and compresses the
 * history of changes.  It changes no reply, snapshot or checksum, so each node runs its rounds when it likes.  Commands
 * may be applied between any two steps.  Like a command, a step invalidates all pointers into the store.
 */
#ifndef KEYS_SHRINK_H
#define KEYS_SHRINK_H

#include "lib/base/buf.h"

struct kv;

/* False if a round would have nothing to do. */
bool kv_can_shrink(const struct kv *);
/* Starts a round.  Call it about once per second: the history is compressed only if it grew little since the last call. */
void kv_shrink_begin(struct kv *);
/* Does one step of the round.  False: there was nothing to do, and the round has ended. */
bool kv_shrink_step(struct kv *);

/* The resident size of the slabs and of the history, for tests. */
size_t kv_slab_bytes(const struct kv *);
size_t kv_history_bytes(const struct kv *);

/* --- Inside the kv module --- */

/* The progress of a round.  An evacuation visits the table's segments, and then the records. */
struct shrink {
	bool purging;                   /* this round returns the empty slabs */
	uint64_t hash;                  /* of the next segment */
	bool table_done;
	struct buf key;                 /* of the last record, or empty */
};

#endif
