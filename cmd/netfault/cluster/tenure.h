/*
 * tenure: decides which cluster gets the requests for "any node", if the nodes of one group belong to several.
 *
 * One cluster at a time *holds* the group.  It keeps it against a rival that is evidently a mistake, such as a node that was
 * started with its own --nodes in place of --join.  That rival is *rejected*, and does not take over while the holder's nodes are
 * down.  If no cluster prevails over all others, none gets a request.  stores.h supplies the facts, and applies the verdict.
 *
 * Invariant: within a group, the nodes that are marked as holders belong to one cluster.
 */
#ifndef NETFAULT_CLUSTER_TENURE_H
#define NETFAULT_CLUSTER_TENURE_H

#include "cmd/netfault/router/ends.h"

/* The last known state of a raft-node or paxos-node.  It is kept while the node is down. */
struct tenant {
	struct router_end *end;

	/* From its latest status: */
	bool is_current;                /* the node is up, and has sent that status since it started or connected */
	uint64_t cluster_id;            /* 0: none yet */
	bool is_restored;               /* its cluster was created from a backup or from a single survivor */
	bool has_restore_option;        /* its process was started with --restore */
	bool has_data;
	struct buf voters;              /* a JSON array */
	size_t voter_count;

	/* Written by tenure.c: */
	bool is_holder, is_rejected;
	bool has_served;                /* it is a holder, and some holder has got a request */
};

struct tenure_verdict {
	bool has_clusters;              /* false: no node that is up is known to belong to one */
	const struct tenant *winner;    /* a node of the cluster that gets the requests; nullptr: none does */
};

/* `all` has the tenants of one group.  Appends the cause to `refusal` if there are clusters, but no winner. */
struct tenure_verdict tenure_decide(struct tenant *const *all, size_t count, struct buf *refusal);
/* True if the node can belong to no other cluster than the winner's. */
bool tenure_admits(const struct tenant *winner, const struct tenant *);

#endif
