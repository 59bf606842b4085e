/*
 * replay: matches the faults of a replayed trace to the clients' requests that caused them.
 *
 * All faults of the trace form the replay's plan, so a repeated request has no effect of its own.  It must still precede
 * its fault, as in the recorded run, so the planned faults of that time wait for it.
 *
 * Invariant: both cursors only advance, so each order of the trace matches at most one request.
 */
#ifndef NETFAULT_LOCKSTEP_REPLAY_H
#define NETFAULT_LOCKSTEP_REPLAY_H

#include "cmd/netfault/cluster/cluster.h"

struct replay {
	struct cluster *cluster;
	uint64_t *requested_ns;         /* the times of those requests, in order */
	size_t count, next;
	size_t next_order;              /* the first fault of the trace that a request can still match */
};

/* Call after the nodes are registered. */
void replay_open(struct replay *, struct cluster *);
void replay_close(struct replay *);
/* True if the faults of this time wait for a request.  The times of the calls must not decrease. */
bool replay_waits(struct replay *, uint64_t at_ns);
/* The engine's `find_replayed`. */
bool replay_find(struct replay *, enum fault_kind, uint64_t *id);

#endif
