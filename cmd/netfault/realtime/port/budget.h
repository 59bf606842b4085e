/*
 * budget: limits the memory of the ports' buffers in real time, and leaves the rest of the process's limit to the nodes.
 *
 * Clients and the cluster have separate limits, so neither pays for the other.  reclaim.h enforces the clients' limit.
 * At the cluster's limit, the longest queues lose new lines.
 *
 * Invariant: `used` is the sum of the ports' `charged`.  budget_update follows each change of a port's buffers.
 */
#ifndef NETFAULT_REALTIME_BUDGET_H
#define NETFAULT_REALTIME_BUDGET_H

#include "lib/base/buf.h"
#include "cmd/netfault/rights/access.h"

struct port;
struct ports;
struct router_end;

#define BUDGET_LINE_ROOM (WIRE_LINE_BYTES_MAX + 2 * PORT_READ_BYTES)    /* suffices for any one line */

enum budget_use {
	BUDGET_CLIENTS,                 /* the capacity of both buffers of the clients' connections, and their hashed names */
	BUDGET_PEER_LINES,              /* the capacity for the incomplete lines of other hosts */
	BUDGET_BACKLOG,                 /* the bytes for nodes, peers and stdout, without each queue's longest line */
	BUDGET_UNFINISHED,              /* by --queue: the capacity for the incomplete lines of all connections */
	BUDGET_UNREAD,                  /* by --queue: the bytes for all accepted connections */
	BUDGET_USES,
};

/* A named client with all its connections, or else all connections of one listener. */
struct budget_holder {
	size_t bytes, connections;      /* valid only while a connection is being chosen */
	uint64_t closed, warn_ms;       /* connections closed so far; the earliest time for the next warning */
};

/* The part of a port that belongs to this module. */
struct budget_account {
	struct budget_holder *holder;   /* nullptr: the port is never closed for memory */
	size_t charged[BUDGET_USES];
	size_t extra_bytes;             /* that the port's kind holds for the open connection */
	size_t longest;                 /* of the additions since the queue was last empty */
};

struct budget {
	size_t used[BUDGET_USES], limit[BUDGET_USES];
	size_t clients_bytes_max;       /* their limit while the host has headroom */
	size_t in_flight_bytes;         /* for delayed lines, or for the bytes of proxies */
	size_t crowd_bytes;             /* clients are held back while more is in flight */
	uint64_t node_bytes;            /* FAULTLINE_MEMORY_PART of each local node */
	struct budget_holder peers;
	const struct buf *growing;      /* is charged with `growing_room` before it has that capacity */
	size_t growing_room;
};

/* Sets these limits, and those of the traffic. */
void budget_open(struct ports *);
/* Call before a client's buffer grows.  Without headroom, the clients' limit is what they use, except for an operator. */
void budget_follow_headroom(struct budget *, enum access, size_t growth);
void budget_update(struct port *);
/* False if a further line for this port is to be dropped.  The sender may be nullptr. */
bool budget_admits(const struct port *to, const struct router_end *from);

#endif
