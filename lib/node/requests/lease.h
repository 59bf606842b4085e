/* lease: the runtime's lease timers and `keep` requests. lease.c explains why no lease expires early. */
#ifndef NODE_LEASE_H
#define NODE_LEASE_H

#include "lib/node/kit/queue.h"

/* The leader's state for timing leases. */
struct lease_time {
	uint64_t epoch;                 /* the last epoch in which this node timed leases */
	uint64_t begun, begins;         /* the epoch of its last takeover; that entry's index, or 0 without leases */
	uint64_t due_ns;                /* when the next lease may expire */
	struct queue keeps;
	uint64_t asked, token;          /* how many keeps wait for a batch of reads; that batch's number */
	uint64_t after;                 /* those keeps also wait until this entry is applied */
	uint64_t ask_ns;                /* the earliest time for the next batch */
};

/* Queues a `keep` request.  Call it only at the leader. */
void lease_keep(struct node *, const struct origin *, struct wire_text body);
void lease_turn(struct node *);
void lease_expire(struct node *);
/* The time of the next expiry or batch of keeps.  Request timeouts are not included. */
uint64_t lease_deadline(const struct node *);

#endif
