/*
 * outvoted: the list of the members that are known to differ from an agreeing majority of the voters.
 *
 * Only a leader compares itself with every member, so it maintains the list.  It judges the entries (checksum.h) and the
 * states (comparison.h) separately.  A member stays listed until it agrees with a majority.  Two majorities intersect, so
 * some voter is not listed.  If all voters are listed nevertheless, they are released, or the cluster could never serve.
 *
 * A listed node accepts a list without itself only after it has agreed with the leader.  Otherwise it adds itself again.
 *
 * An outvoted node sends no snapshot, and lets the others start an election first.  requests/handover.h and
 * requests/local_state.h have the consequences for clients.
 *
 * Every node passes the list on, with a serial number that each change increments:
 *
 *     {"type":"append_entries",...,"outvoted":[3,5177310042]}
 *
 * An item is the CRC-32C of a name, times two, plus the kind.  A list with items is in every message.  So a member that has
 * restarted receives it before it can win an election or confirm a read.  Every node stores the list (mismatch_file.h).
 */
#ifndef NODE_APPLY_OUTVOTED_H
#define NODE_APPLY_OUTVOTED_H

#include "lib/node/apply/apply.h"
#include "lib/node/kit/mismatch_record.h"

/* The result of the last comparison with a peer.  Two peers agree if their offsets are equal. */
struct difference {
	uint64_t epoch, index;          /* of the comparison; index 0: there was none */
	uint64_t offset;                /* its sum minus this node's */
};

struct outvoted {
	struct outvoted_list list;
	uint64_t serial;                /* 0: no member was ever listed */
	bool has_self;
	bool has_news;                  /* a sum was compared since the last turn */
};

/* Records a comparison of the sums at this index. */
void outvoted_note_sums(struct apply *, struct difference *, uint64_t index, uint64_t theirs, uint64_t own);
void outvoted_turn(struct apply *);
/* True if a member is listed for its state, so that only another round can clear it. */
bool outvoted_needs_round(const struct apply *);
/* Appends the field.  An empty list accompanies only a checksum. */
void outvoted_put_field(const struct apply *, bool has_checksum, struct buf *message);
void outvoted_load(struct apply *, const struct mismatch_record *);
/* In place of a stored list that is lost: lists this node, so that it has to be compared again. */
void outvoted_suspect_self(struct apply *);

#endif
