/*
 * election: decides which server tries to lead, and when ("Paxos Made Simple", section 2.4).
 *
 * Two proposers can outbid each other for ever.  Progress is certain only while a single server proposes: the paper's
 * distinguished proposer.  Electing it is impossible without a clock or a random source, and this module uses both.  A follower
 * starts phase 1 when it has had no message from a leader for a random timeout.  The server that completes phase 1 is the leader.
 *
 * An election that yields two leaders or none only delays decisions.  A slot still gets at most one chosen value.
 *
 * The quiet period follows each message from a leader.  During it, a follower supports no rival (extensions/check_quorum.h).
 * Every server is a learner in the paper's sense.  The field is_learner marks a member that is not also a voter (an acceptor).
 */
#ifndef PAXOS_RULES_ELECTION_H
#define PAXOS_RULES_ELECTION_H

#include "lib/core/paxos/state/server.h"

/* --- Changes of state --- */

/* The server then knows no leader. */
void paxos_become_follower(struct paxos_server *);
/* Makes the server a candidate or a pre-candidate that has no replies yet. */
void paxos_start_campaign(struct paxos_server *, enum paxos_state);
void paxos_become_leader(struct paxos_server *);

bool paxos_may_campaign(const struct paxos_server *);

static inline bool paxos_awaits_promise(const struct paxos_server *s, const struct paxos_peer *p)
{
	return s->state == PAXOS_CANDIDATE && p->prepared_from > 0 && !p->has_promised;
}

/* --- Other proposers.  Call the first two before the acceptor's rule, unless that will refuse the message. --- */

void paxos_yield_to_candidate(struct paxos_server *, const struct paxos_message *prepare);
void paxos_follow_leader(struct paxos_server *, const struct paxos_message *);
/* `has_successor`: this leader has asked another server to take over. */
void paxos_receive_nack(struct paxos_server *, const struct paxos_message *, bool has_successor);

/* --- The timer --- */

/* Returns true, and forgets the leader, if the timeout has elapsed.  The caller then campaigns or skips this election. */
bool paxos_election_timeout_elapses(struct paxos_server *);
void paxos_skip_election(struct paxos_server *);
/* The timeout of a server that has not seen a leader since it started. */
void paxos_start_first_timeout(struct paxos_server *);
/* The leader has shown that it is running. */
void paxos_postpone_election(struct paxos_server *);
/* Makes the timeout elapse soon, but not together with that of other servers that have the same reason. */
void paxos_expedite_election(struct paxos_server *);

#endif
