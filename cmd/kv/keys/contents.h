/*
 * contents: counts the records of a backup, and checks that they fit together (faultline-log(5)).
 *
 * Each record has its own checksum, so the checksums miss a line that was moved, or replaced with a copy of another.
 * A node refuses such a state when it loads it.  This module applies the node's rules of order and uniqueness.  It
 * keeps only a hash of each name, and trusts the fields of a record whose checksum matches.
 */
#ifndef KV_CONTENTS_H
#define KV_CONTENTS_H

#include "lib/base/json/wire.h"
#include "lib/core/kit/index.h"

/* All zero is the contents of an empty store. */
struct contents {
	bool program;                   /* set by the caller: the state is that of a --machine program */
	uint64_t keys;                  /* includes held locks, as `kv list` does */
	uint64_t registers;
	uint64_t offset;                /* clients see log indexes plus this number */

	unsigned rank;                  /* of the last record, in the order of kinds */
	uint64_t lease_index;           /* of the last lease */
	struct buf hashes;              /* of the names so far */
	struct index by_hash;
	struct memory memory;
};

/* Adds the next record after the header.  Returns nullptr, or why the record cannot be there. */
const char *contents_add(struct contents *, struct wire_text record);
void contents_release(struct contents *);

#endif
