/*
 * roles: how the roles and the quorum options of single servers become part of the configuration.
 *
 * Quorums.  Servers that use different quorums can choose different values, so a server never decides by its options alone.
 * A configuration can state its quorums.  If it does not, a server uses its base: the options with which its directory was
 * created.  The initial members verify that their bases are equal before they vote (readmission.h).  The leader states the
 * quorums as soon as the options of the members differ, and in each change unless all use majorities.
 *
 * The options of a server are only a request.  When all members request the same quorums, the leader changes the
 * configuration.  That is safe like any other change (state/config.h), and it starts an epoch.
 *
 * Roles.  The initial configuration lists all initial members as voters, since their roles are not known.  A voter without the
 * acceptor role abstains.  The leader makes such voters learners if that makes a quorum smaller.  The acceptors alone may be too
 * few to choose that change.  Then the abstaining voters stand in: they act as acceptors.  Standing in is always safe, because
 * every server stores its promises and acceptances whatever its roles.
 */
#ifndef PAXOS_EXTENSIONS_ROLES_H
#define PAXOS_EXTENSIONS_ROLES_H

#include "lib/core/paxos/extensions/membership.h"
#include "lib/core/paxos/state/identity.h"

static inline bool paxos_roles_abstains(const struct paxos_server *s)
{
	return s->self.is_voter && !paxos_has_role(s, PAXOS_ACCEPTOR);
}

/* Recomputes self.requested_quorums and self.stands_in. */
void paxos_roles_update(struct paxos_server *);
/* Records the roles in an `accepted` or a `hello_ok`.  Returns true if paxos_roles_update must follow. */
bool paxos_roles_receive(struct paxos_peer *, const struct paxos_message *);
/* Repeats that this server abstains.  Voters do not persist each other's roles, and an election may fail without them. */
void paxos_roles_announce(struct paxos_server *);
/* On a leader: proposes the next change that the options or the roles call for. */
void paxos_roles_adjust(struct paxos_membership *);

/* 0 for a joiner. */
uint64_t paxos_roles_base_digest(const struct paxos_server *);
/* True for the digest of a cluster of any size that has no quorum options. */
bool paxos_roles_is_majority_digest(uint64_t digest);
bool paxos_roles_options_are_in_force(const struct paxos_server *);

#endif
