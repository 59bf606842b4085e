/* status: describes the node's role, log and members for the runtime.  It has no state, and changes none. */
#ifndef NODE_PAXOS_CLUSTER_STATUS_H
#define NODE_PAXOS_CLUSTER_STATUS_H

#include "cmd/paxos-node/state/voter.h"

/* Implements `standing` of protocol.h.  The caller owns the JSON objects in the result. */
void cluster_status(const struct voter *, size_t register_count, struct standing *);

#endif
