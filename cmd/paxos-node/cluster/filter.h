/*
 * cluster_filter: keeps the messages of other clusters from the core.
 *
 * The runtime compares cluster ids (consensus/identity.h).  This module covers the time in which a node has no id, or may
 * still change it.  A node is *blank* if it has accepted nothing and does not vote.  A blank node may join any cluster.
 *
 * Invariant: a blank node stores no slot until it receives the start of a log or a snapshot.  It cannot distinguish a late
 * message of a former cluster from a message of the cluster that it will join.
 */
#ifndef NODE_PAXOS_CLUSTER_FILTER_H
#define NODE_PAXOS_CLUSTER_FILTER_H

#include "cmd/paxos-node/log/gaps.h"
#include "cmd/paxos-node/registers/table.h"
#include "cmd/paxos-node/state/voter.h"

struct cluster_filter {
	struct node *node;
	const struct paxos *core;
	const struct voter *voter;
	const struct gaps *gaps;
	const struct register_table *registers;
	bool is_installing;             /* the last chunk of a snapshot has arrived, so the node is not blank */
	uint64_t next_hello_ns;
	const struct paxos_message *message;    /* set only during cluster_filter_admit, for the runtime's callback */
};

void cluster_filter_init(struct cluster_filter *, const struct voter *, const struct gaps *, const struct register_table *);
void cluster_filter_set_installing(struct cluster_filter *, bool is_installing);

/* Returns false if the message must be dropped.  At a blank node, it may remove parts of the message. */
bool cluster_filter_admit(struct cluster_filter *, const struct wire_line *, struct paxos_message *);
/* Implements `same_cluster` of protocol.h. */
bool cluster_filter_may_adopt_id(struct cluster_filter *, bool from_member, bool from_leader);

#endif
