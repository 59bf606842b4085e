/*
 * uncommitted: the sizes of the entries that a leader has proposed and not committed yet.
 *
 * A *part* is a run of consecutive entries that ends with the one that brings it to a few KiB.  Short entries thus need little
 * memory, and a size is too large by at most the committed entries of one part.
 */
#ifndef NODE_REQUESTS_UNCOMMITTED_H
#define NODE_REQUESTS_UNCOMMITTED_H

#include "lib/node/keys/batch.h"

enum { ENVELOPE_BYTES = 32 };           /* about what a message adds to each of its entries */

struct uncommitted_size {
	uint64_t bytes;
	uint64_t largest;               /* an estimate of the largest write: the bytes of a part, but of a long batch only one write */
};

/* All zeros is the empty state. */
struct uncommitted {
	struct uncommitted_part *part;  /* those from `first` on may be uncommitted */
	size_t first, count, room;
};

void uncommitted_add(struct uncommitted *, uint64_t first_index, const struct wire_text *entry, size_t count);
/* Forgets the parts that end at or before the commit index. */
void uncommitted_drop(struct uncommitted *, uint64_t commit);
/* Does that too, and returns the size of the rest. */
struct uncommitted_size uncommitted_size(struct uncommitted *, uint64_t commit);
void uncommitted_release(struct uncommitted *);

#endif
