/*
 * handshake: sends each node init {node_id, node_ids}, and consumes the reply.
 *
 * With --maelstrom, clients' requests are held until the nodes have replied, and a node that does not reply fails the run.
 *
 * Invariant: `unready` counts the running nodes that are not ready.  The router's `may_hold` and `has_held_requests`
 * mirror `unready` and `held`.
 */
#ifndef NETFAULT_CLUSTER_HANDSHAKE_H
#define NETFAULT_CLUSTER_HANDSHAKE_H

#include "cmd/netfault/cluster/advice.h"

struct handshake {
	struct run *run;
	struct router *router;
	const struct members *members;
	struct advice *advice;
	const char *src;                /* of init */
	size_t unready;                 /* always 0 without --maelstrom */
	bool all_ready;                 /* all nodes were ready at some point */
	struct buf held;                /* requests, with their newlines */
	size_t held_bytes_max;
};

void handshake_open(struct handshake *, const struct members *, struct advice *);
void handshake_close(struct handshake *);

/* Call when a node's process has started, and when it has exited.  `is_fatal`: nobody requested that, or restarts it. */
void handshake_start(struct handshake *, struct member *);
void handshake_exit(struct handshake *, struct member *, bool is_fatal);
/* Handles a node's line for `net` or for `src`. */
void handshake_receive(struct handshake *, struct member *, struct wire_text line);
/* Holds back a client's request for a node or a group.  Returns false if the line need not wait. */
bool handshake_hold(struct handshake *, const struct router_end *from, struct router_end *to, struct wire_text line);

/* Suspends the timeout of a paused node, or starts it again. */
void handshake_set_paused(struct member *, bool is_paused);
/* Returns the earliest deadline for a reply, or FAULT_NEVER. */
uint64_t handshake_deadline(const struct handshake *);
/* Ends the run if a node has missed its deadline. */
void handshake_check_deadlines(struct handshake *);

#endif
