/*
 * quorum: which sets of acceptors are enough for each phase.  The default is the paper's majority.
 *
 * The proof needs only that each phase 1 quorum intersects each phase 2 quorum (Howard, Malkhi and Spiegelman, "Flexible
 * Paxos", 2016).  Sizes with q1 + q2 > n ensure that.  So does a grid, where phase 1 needs a whole row, and phase 2 one
 * acceptor of every row.
 */
#ifndef PAXOS_STATE_QUORUM_H
#define PAXOS_STATE_QUORUM_H

#include "lib/core/paxos/state/config.h"

enum paxos_phase { PAXOS_PHASE_1 = 1, PAXOS_PHASE_2 = 2 };

/* --- Definitions --- */

static inline const struct paxos_quorums *paxos_quorums_of(const struct paxos_server *s, const struct paxos_config *config)
{
	return config->stated ? &config->quorums : &s->configs.base;
}

static inline const struct paxos_quorums *paxos_quorums_in_force(const struct paxos_server *s)
{
	return paxos_quorums_of(s, paxos_config_in_force(s));
}

uint32_t paxos_voter_count(const struct paxos_config *);
uint32_t paxos_quorum_size(const struct paxos_quorums *, uint32_t voters, enum paxos_phase);
/* Too few voters pass this test, because the missing ones act like voters that never reply. */
bool paxos_quorums_intersect(const struct paxos_quorums *, const struct paxos_config *);
/* Replaces `least` by the size that it means for so many voters. */
struct paxos_quorums paxos_quorums_complete(struct paxos_quorums, uint32_t voters);

/* --- Counting --- */

/* A voter's progress, such as a slot, a time, or 1 for yes.  A null peer is this server. */
typedef uint64_t paxos_voter_value(const struct paxos_server *, const struct paxos_peer *);

/* The highest value that a quorum of the configuration in force has reached, or 0.  It ignores votes that do not count. */
uint64_t paxos_quorum_value(const struct paxos_server *, enum paxos_phase, paxos_voter_value *);
/* The same, but a quorum of each pending configuration must have reached the value too. */
uint64_t paxos_joint_quorum_value(const struct paxos_server *, enum paxos_phase, paxos_voter_value *);

bool paxos_is_quorum(const struct paxos_server *, const struct paxos_config *, enum paxos_phase, paxos_member_set);
bool paxos_is_quorum_of_both_phases(const struct paxos_server *, const struct paxos_config *, paxos_member_set);
/* True if each quorum of either phase has a member of the set. */
bool paxos_intersects_all_quorums(const struct paxos_server *, const struct paxos_config *, paxos_member_set);
bool paxos_is_sole_voter(const struct paxos_server *);

#endif
