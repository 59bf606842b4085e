/*
 * phase1: a candidate collects promises, and finds the values that it must propose ("Paxos Made Simple", section 2.2).
 *
 * Section 3: a new leader runs phase 1 once, for all slots that it does not know as chosen.  All those slots share one ballot, so
 * one small prepare request per acceptor covers them.
 *
 * The candidate is an acceptor too, and collects the reported proposals in its own log, each with its original ballot.  That is
 * not a vote, because the proposer of that ballot gets no reply.  The server may report such a proposal in a later promise.  The
 * proof in acceptor.h allows that: a copy has the ballot and the value of its original, and a slot's ballot never falls.
 *
 * Invariant: for each slot after chosen_upto, the candidate's log has a proposal at least as high as that of each acceptor
 * whose promise it counts.
 */
#ifndef PAXOS_RULES_PHASE1_H
#define PAXOS_RULES_PHASE1_H

#include "lib/core/paxos/state/server.h"

/* `predecessor` is the ballot of a leader that has handed over to this server, or nullptr. */
void paxos_start_phase1(struct paxos_server *, const struct paxos_ballot *predecessor);
/* Returns true if the promise, or this part of it, was recorded.  The caller then calls paxos_try_to_lead. */
bool paxos_receive_promise(struct paxos_server *, struct paxos_peer *, const struct paxos_message *);
/* More of this acceptor's long promise has arrived. */
void paxos_promise_has_advanced(struct paxos_server *, struct paxos_peer *);
bool paxos_quorum_has_promised(const struct paxos_server *);

/* Stores the proposal of this ballot, whose value is values[at] of the step's input, if the slot has only a lower one or none. */
void paxos_adopt_if_higher(struct paxos_server *, paxos_slot, const struct paxos_ballot *, const struct paxos_value *values,
			   uint32_t at);
/* Returns a prepare request for all slots from this one on. */
struct paxos_message *paxos_send_prepare(struct paxos_server *, const struct paxos_peer *, paxos_slot from);

#endif
