/*
 * stores: finds out which cluster each raft-node and paxos-node belongs to, so that one address serves one cluster.
 *
 * Such a node gets a *query*, which is a `status` request from `net`.  A user's own node never gets one:
 *
 *     the node of a hub    when it connects, if its first lines show a store
 *     a local node         when it has started with data, because empty local nodes get one list of members
 *
 * If a reply shows another cluster, all stores of the group are queried, and tenure.h then decides.  The nodes that must not get
 * requests are barred (router/any.h).  A node without an id is queried repeatedly, because it may get one at any time.
 *
 * Virtual time and --maelstrom have no queries, because they show what separate hosts would do.
 */
#ifndef NETFAULT_CLUSTER_STORES_H
#define NETFAULT_CLUSTER_STORES_H

#include "cmd/netfault/cluster/member.h"

struct stores {
	struct run *run;
	const struct members *members;
	struct store **store;
	size_t count, room;
	uint64_t due_ns;                /* the time of the next stores_turn, or FAULT_NEVER */
};

void stores_open(struct stores *, const struct members *);
void stores_close(struct stores *);

/* True if only raft-node or paxos-node sends this line. */
bool stores_is_sign(const struct wire_line *);
/* Call when the node of a hub has connected. */
void stores_connected(struct stores *, struct router_end *, bool has_shown_sign);
/* Call when a local node's process has started. */
void stores_started(struct stores *, struct router_end *);
/* Call when a node has gone down. */
void stores_down(struct stores *, const struct router_end *);
/* Call before a node that is down is freed. */
void stores_forget(struct stores *, const struct router_end *);
/* Examines a line for `net`.  Returns true if it is the reply to a query. */
bool stores_receive(struct stores *, struct router_end *from, struct wire_text line);
void stores_turn(struct stores *);
/* Appends the field other_clusters, if nodes that are up are barred because of their cluster id. */
void stores_put_strangers(const struct stores *, struct buf *line);

#endif
