/*
 * drain: continues a transfer of the leadership whose target needs longer than an election timeout to catch up.
 *
 * A core gives up after that time, because it proposes nothing during a transfer.  The leader then drains its backlog: it holds
 * clients' writes back, but serves reads and leases.  Once the target has the backlog, the core's transfer starts again.
 *
 * New writes would wait for the uncommitted entries anyway, so a drain lasts as long as those make progress.  After their commit,
 * it continues only while the target can be expected to catch up within a request timeout.
 *
 * If a client has named a target that lags further, the drain starts by throttling.  The leader then admits writes at a quarter of the
 * rate of the target's link, so that the target gains on it, and small writes continue.  That lasts at most twelve request timeouts.
 *
 * Invariant: a transfer has at most one drain.
 */
#ifndef NODE_CONSENSUS_DRAIN_H
#define NODE_CONSENSUS_DRAIN_H

#include "lib/node/consensus/consensus.h"

struct drain {
	char target[WIRE_NAME_BYTES_MAX + 1];   /* "": the best follower */
	bool is_allowed;                /* the running transfer has had no drain yet */
	bool is_requested;              /* by a client */
	uint64_t throttled_ns;          /* when that has started, or 0 */
	uint64_t write_rate;            /* the bytes per second for long writes, and as many for short ones */
	uint64_t paid_ns[2];            /* when the admitted writes of those two kinds will have used up that rate */
	uint64_t started_ns;            /* of the transfer, or the end of the throttling */
	uint64_t last;                  /* the leader's last index at that time */
	uint64_t committed_ns;          /* when that index was committed, or 0 */
	uint64_t behind_ns;             /* when the target last lacked that index */
	uint64_t longest;               /* of the messages that were seen in transit to the target */
	uint64_t delivered_before_snapshot;     /* the total of the target's link when it was first seen to need one, or 0 */
	uint64_t position, moved_ns;    /* a sum of indexes that grows with the target's progress, and when it last did */
};

/* The core has accepted a new transfer. */
void drain_note_transfer(struct consensus *, const char *target);
/* The core has given up on it, and still leads. */
void drain_note_failure(struct consensus *);

#endif
