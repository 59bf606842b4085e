/*
 * initial_members: keeps nodes whose lists of initial members differ from forming one cluster.
 *
 * The initial configuration is not an entry of the log, and the quorums of two different lists need not intersect.  So a node
 * states its list in each message until its cluster has an id, and in each hello_ok after that:
 *
 *     {"type":"hello",...,"initial":["n1","n2","n3"]}
 *     {"type":"other_members","initial":[...]}       the reply to a hello that is dropped for its list
 *
 * A joiner and a node without a directory state no list, and are never refused.
 *
 * Invariants:
 * - Two nodes without an id exchange no message if their lists differ.  Neither records the other's directory, so the node with
 *   the wrong list can start again with an empty one.
 * - The reply of a running cluster's member with another list does not make a node a voter.  The node needs re-admission, whose
 *   entries name all members.  That is also the normal way for a node that replaces its directory after a membership change.
 */
#ifndef NODE_CONSENSUS_INITIAL_MEMBERS_H
#define NODE_CONSENSUS_INITIAL_MEMBERS_H

#include "lib/node/consensus/consensus.h"

struct initial_members {
	struct members own;             /* empty if this node states no list */
	/* The last peer that has stated another list to this node, before this node had an id */
	char peer[WIRE_NAME_BYTES_MAX + 1];
	struct members theirs;
	bool peer_has_cluster;
	bool has_met_cluster;           /* some such peer had an id */
	uint64_t request_ns;            /* the earliest time for the next request of a re-admission */
};

void initial_members_open(struct consensus *, const struct members *);
/* Appends the field `initial`. */
void initial_members_put(const struct consensus *, struct buf *message);
/* Returns false if the message must be dropped for its list. */
bool initial_members_admit(struct consensus *, const struct wire_line *);
void initial_members_turn(struct consensus *);
/* True if the message states another list, which is then stored. */
bool initial_members_differ(struct consensus *, const struct wire_line *);
/* Appends the stored list and this node's. */
void initial_members_explain(const struct consensus *, struct buf *text);

#endif
