/*
 * deletions: when keys were last deleted, for the condition ["absent",KEY,INDEX].
 *
 * Keys share a fixed number of buckets, under a hash that is the same on all nodes.  A bucket has the index of the last
 * deletion of any of its keys.  So a collision can fail a condition that holds, but never pass one that does not.
 *
 * A snapshot lists the buckets above the floor, in ascending order, in lines like this:
 *
 *     {"deleted":[[17,1042],[40961,977]]}
 */
#ifndef KEYS_DELETIONS_H
#define KEYS_DELETIONS_H

#include "lib/base/json/wire.h"
#include "lib/core/kit/knob.h"

#define KV_DELETION_BUCKETS KNOB(KV_DELETION_BUCKETS, 65536)

/* All zero is empty. */
struct deletions {
	uint64_t floor;                 /* nothing is known about the deletions up to this index */
	uint64_t *index;                /* by bucket; 0: the floor.  nullptr until a bucket is used. */
	size_t used;                    /* the number of buckets above the floor */
};

/* Sets all buckets to this index, and frees their memory. */
void deletions_reset(struct deletions *, uint64_t floor);

/* Keys are in canonical form. */
void deletions_record(struct deletions *, struct wire_text key, uint64_t index);
/* Returns an index after which the key has not been deleted. */
uint64_t deletions_last(const struct deletions *, struct wire_text key);

/* About how many bytes the buckets take in a snapshot of the state at this index. */
uint64_t deletions_bytes(const struct deletions *, uint64_t index);
void deletions_write(const struct deletions *, struct buf *lines);
/* Loads the array of a line, and sets *newest to its greatest index.  False: it is invalid, and nothing has changed. */
[[nodiscard]]
bool deletions_load(struct deletions *, const struct wire_value *array, uint64_t *newest);

#endif
