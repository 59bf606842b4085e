/*
 * acceptor: phases 1b and 2b ("Paxos Made Simple", section 2.2).
 *
 * The paper decides one value.  The log runs one instance of that algorithm per slot (section 3).  A proposal is a ballot (the
 * paper's proposal number) and a value.  It is chosen once a quorum has accepted it.  A quorum is a majority by default, and
 * each quorum of phase 1 intersects each quorum of phase 2.
 *
 * Why a chosen value never changes.  Suppose that a quorum accepts the value v in ballot m.  Let n be a higher ballot that
 * proposes in the same slot, and assume that all ballots from m to below n have proposed v, if anything.
 *
 * 1. The proposer of n has promises from a quorum (paxos_try_to_lead in phase2.c).  One acceptor is in both quorums.
 * 2. That acceptor accepted m before it promised n, because afterwards it would have refused (P1a, paxos_receive_accept).
 * 3. So its promise reports a ballot of at least m (send_promise), even if it has restarted since.
 * 4. The proposer adopts the value of the highest reported ballot (P2c, paxos_adopt_if_higher in phase1.c).  That ballot is at
 *    least m.  Ballot n has not proposed yet, and an acceptor with a higher one refuses n.  So by the assumption, the value is v.
 * 5. The proposer proposes only that value in the slot (propose_recovered_slots in phase2.c).
 *
 * By induction, every ballot above m proposes v (P2b), so no other value can be chosen (P2).
 *
 * The code departs from steps 3 and 4 in four ways, and each keeps the result:
 * - A promise omits the proposals that the proposer already has (skip_shared_proposals).
 * - A promise cannot report the slots in a snapshot.  A proposer that needs them gives up (paxos_receive_promise in phase1.c).
 * - A proposer skips both phases for the slots that it knows as chosen.
 * - A log also contains values that its server has adopted (phase1.h) or fetched (fetch.h).  With a ballot of at least m, they are v.
 *
 * The proof assumes fixed acceptors that keep their disks.  state/config.h and state/identity.h remove these assumptions.
 *
 * Invariants:
 * - A promise or an acceptance is on stable storage before its reply leaves (section 2.5).  The shell, which is the program
 *   around the core, holds back a message with after_persist until then.
 * - Only a higher ballot in the same slot replaces an acceptance.  None is deleted before a snapshot includes its slot,
 *   because any acceptance may belong to the quorum that chose its value.
 */
#ifndef PAXOS_RULES_ACCEPTOR_H
#define PAXOS_RULES_ACCEPTOR_H

#include "lib/core/paxos/state/server.h"

void paxos_receive_prepare(struct paxos_server *, const struct paxos_message *);
void paxos_receive_accept(struct paxos_server *, const struct paxos_message *);
/* A `chosen` message.  Returns the reply, or nullptr after a nack. */
struct paxos_message *paxos_receive_heartbeat(struct paxos_server *, const struct paxos_message *);

/* Refuses a request, and changes nothing. */
struct paxos_message *paxos_send_nack(struct paxos_server *, const struct paxos_message *request);

#endif
