/*
 * rewrite: repairs the damaged files of a running node from its memory.  It needs no peer and no election.
 *
 * The newest snapshot is taken again (snapshot_take.c), and an older one is dropped (snapshot_compact.c).
 * A damaged segment is made unnecessary, and then dropped:
 *
 *  1. The current segment ends, so that a later one has the term, the vote and the promises.
 *  2. The Paxos registers in the damaged segments are appended again.
 *  3. Once their entries are applied, a snapshot covers them.
 *  4. The log up to that snapshot is dropped, even if a follower still needs it.  That follower gets the snapshot.
 *
 * These are ordinary snapshots and compactions, so no vote and no entry is forgotten.  A crash before the last step leaves
 * damage that the next start finds.  If an entry is unreadable before it is applied, the node exits (startup/rejoin.h).
 */
#ifndef NODE_APPLY_REWRITE_H
#define NODE_APPLY_REWRITE_H

#include "lib/node/apply/apply.h"

struct rewrite {
	uint32_t segment;               /* the newest damaged segment that still exists, or 0 */
	uint64_t old_snapshot;          /* a damaged one that waits for the repair of a newer one, or 0 */
	bool is_pending;                /* damage was found, and its repair is not logged yet */
	bool logged_unsupported;
	struct store_report finding;    /* the latest */
};

void rewrite_turn(struct apply *);

#endif
