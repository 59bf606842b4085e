/*
 * cluster: the table of peers, which follows the latest configuration, and the majorities of its voters.
 *
 * Invariant: the peers are the other members of the latest configuration.  A leader also keeps the servers that it has
 * removed, until they know of their removal.  Those are not voters.
 */
#ifndef RAFT_STATE_CLUSTER_H
#define RAFT_STATE_CLUSTER_H

#include "lib/core/raft/state/server.h"

/* Updates the peers and this server's status.  Call it after any change of the latest configuration or the identity. */
void raft_cluster_configure(struct raft_server *);

/* Returns nullptr if there is no such peer. */
struct raft_peer *raft_peer_find(struct raft_server *, const char *name);
/* The last peer takes the place of this one, so a loop that drops peers runs backwards. */
void raft_peer_drop(struct raft_server *, struct raft_peer *);
/* Drops the peers that are not members. */
void raft_cluster_drop_removed(struct raft_server *);

/* Returns the greatest value that a majority of the voters has reached.  A voter whose replies do not count has 0. */
uint64_t raft_majority_value(const struct raft_server *, uint64_t own, uint64_t (*value_of)(const struct raft_peer *));

/* True if this server may start an election. */
bool raft_may_campaign(const struct raft_server *);

static inline bool raft_is_sole_voter(const struct raft_server *s)
{
	return s->self.is_voter && s->voter_count == 1;
}

#endif
