/*
 * cluster: the table of peers.
 *
 * Only the log bounds the size of the table.  During a restart, all configurations since the snapshot are pending together.
 *
 * Invariant: the table has each other member of the configuration in force and of the pending ones.  A leader also keeps a
 * removed server until that server knows of its removal.
 */
#ifndef PAXOS_STATE_CLUSTER_H
#define PAXOS_STATE_CLUSTER_H

#include "lib/core/paxos/state/server.h"

/* nullptr for this server, and for an unknown name. */
struct paxos_peer *paxos_peer_find(const struct paxos_server *, const char *name);
/* Only for a server that is not a member.  The last peer moves into its place. */
void paxos_peer_drop(struct paxos_server *, struct paxos_peer *);

/* Restores the invariant after a change of the configurations. */
void paxos_cluster_update(struct paxos_server *);
void paxos_cluster_init(struct paxos_server *);
void paxos_cluster_release(struct paxos_server *);

/* The peer of a member of the configuration in force or of a pending one.  nullptr: the member is this server. */
static inline const struct paxos_peer *paxos_peer_of(const struct paxos_server *s, const struct paxos_config_entry *entry,
						     uint32_t position)
{
	return entry->peer_of[position] == PAXOS_SELF ? nullptr : &s->peer[entry->peer_of[position]];
}

#endif
