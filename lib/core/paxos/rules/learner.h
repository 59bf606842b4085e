/*
 * learner: finds out which slots are chosen ("Paxos Made Simple", section 2.3).
 *
 * The leader is the paper's distinguished learner: the acceptors reply to it, and it informs the other servers.  Slots are
 * learned in order, so one number in a message, `upto`, is enough.  A server that lacks the values requests them (fetch.h).
 *
 * Invariant: a server that knows a slot as chosen has promised at least the lowest ballot that chose it.  It refuses all lower
 * ballots, so by P2b each leader that it replies to proposes the chosen value in that slot.
 */
#ifndef PAXOS_RULES_LEARNER_H
#define PAXOS_RULES_LEARNER_H

#include "lib/core/paxos/state/server.h"

/* On a leader.  `reported` is the chosen_upto in an acceptor's reply, or 0.  Returns true if more slots are now chosen. */
bool paxos_learn_from_acceptors(struct paxos_server *, paxos_slot reported);
/* For an accept request or a heartbeat, whose ballot is promised. */
void paxos_learn_from_leader(struct paxos_server *, const struct paxos_message *);
/* On a candidate, after it has adopted the proposals of this promise. */
void paxos_learn_from_promise(struct paxos_server *, const struct paxos_message *);

/* Keeps the invariant: call it with the sender's promise before learning from any other message. */
void paxos_inherit_promise(struct paxos_server *, const struct paxos_ballot *);

#endif
