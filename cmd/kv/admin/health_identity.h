/*
 * health_identity: the part of `kv health` that finds nodes of another cluster at the server's addresses.
 *
 * The probes reach one cluster, and its members.  A node of another cluster need not be among those, and may still get clients'
 * requests.  So the search also asks every node that a router lists, and reads which nodes netfault has barred for their cluster id.
 * Where there is no list, as on a socket for clients or behind a load balancer, the search opens connections until a node replies
 * for the second time.  It does all that at each address.
 */
#ifndef KV_ADMIN_HEALTH_IDENTITY_H
#define KV_ADMIN_HEALTH_IDENTITY_H

#include "cmd/kv/admin/census.h"

/* All zeros is a check that has found nothing. */
struct identity_check {
	const struct census_node *view; /* its cluster is the one that the probes have reached */
	bool has_rights;                /* a host has access rules, which would refuse any request to the router, and log that */
	json_t *strangers;              /* an object with the cluster id of each node of another cluster */
};

/* Compares the nodes that have replied with the view, which may be nullptr.  The view must outlive the check. */
void health_identity_compare(struct identity_check *, const struct census *, const struct census_node *view);
/* Then asks the other nodes, for at most CENSUS_PATIENCE_NS.  `connected` is the client that has reached the view. */
void health_identity_search(struct identity_check *, const struct command *, struct client *connected);
/* Returns true, and describes it, if a node belongs to another cluster. */
bool health_identity_find_defect(const struct identity_check *, struct buf *line);
void health_identity_report(const struct identity_check *, json_t *object);
void health_identity_release(struct identity_check *);

#endif
