/*
 * checksum: detects replicas that have applied different entries, whatever the cause.  comparison.h covers the resulting state.
 *
 * The checksum at an index is the sum of the hashes of all entries after `base`, up to that index.  A snapshot's header
 * stores it.  About once a second, each node adds its checksum to the next message for each peer:
 *
 *     {"type":"append_entries",...,"checksum":{"index":90,"base":0,"sum":4611686018427387}}
 *
 * The receiver compares it with its own checksum at that index, which it may have to reach first.  A mismatch is
 * reported in the status until the two agree at that index or a later one.  No node stops, and outvoted.h finds the majority.
 *
 * A snapshot of an older release or of a restore has no checksum, and its index becomes the base.  Sums with different
 * bases are not compared.  The node with the later base adopts the other's base and sum instead.
 */
#ifndef NODE_APPLY_CHECKSUM_H
#define NODE_APPLY_CHECKSUM_H

#include "lib/node/apply/comparison.h"
#include "lib/node/apply/outvoted.h"

#define CHECKSUM_EVERY_NS UINT64_C(1000000000)
#define CHECKSUM_MASK ((UINT64_C(1) << 53) - 1)         /* every JSON parser keeps such numbers exact */
#define CHECKSUM_ADVICE "back up both with `kv --to NODE backup --stale`, and give the wrong one an empty directory"

enum { CHECKSUM_HISTORY = 1024 };       /* indexes; a power of two */

struct checksum_at { uint64_t index, base, sum; };

struct checksum_peer {
	char name[WIRE_NAME_BYTES_MAX + 1];
	uint64_t sent_ns;
	struct checksum_at pending;     /* its checksum at an index that this node has not reached; index 0: none */
	uint64_t differs;               /* the first index at which a mismatch was seen, or 0 */
	struct comparison_peer state;
	struct difference difference[DIFFERENCE_KINDS];
};

struct checksum {
	uint64_t base, first, last;     /* `sum` has the checksums at the indexes from `first` to `last` */
	uint64_t sum[CHECKSUM_HISTORY];
	uint64_t next_pending;          /* the lowest pending index, or 0 */
	struct checksum_peer peer[MEMBERS_MAX];
	size_t peers;
};

/* Call for each entry that is submitted to the state machine.  An index may be submitted again. */
void checksum_add(struct apply *, uint64_t index, struct wire_text entry);
/* The state is that of the snapshot with this header, or empty for index 0. */
void checksum_load(struct apply *, uint64_t index, struct wire_text header);
/* Adds the field to the header of the snapshot at this index. */
void checksum_put_header(const struct apply *, uint64_t index, struct buf *);
/* The next message to each peer gets the field. */
void checksum_send_soon(struct apply *);
/* True if the status would list a mismatch with this peer. */
bool checksum_reports_peer(const struct apply *, const struct checksum_peer *);

#endif
