/*
 * phase2: a leader proposes values, and records who has accepted them ("Paxos Made Simple", sections 2.2 and 3).
 *
 * Section 3 turns single decisions into a log.  Phase 1 has covered all future slots, so a stable leader needs only phase 2 for
 * each new command.  It proposes a value by accepting it in its own log, from where replication.h sends it to the others.
 *
 * Invariant: a ballot proposes at most one value per slot.  A leader fills each slot once, and no ballot leads twice, not even
 * after a restart (state/ballots.h).
 */
#ifndef PAXOS_RULES_PHASE2_H
#define PAXOS_RULES_PHASE2_H

#include "lib/core/paxos/state/server.h"

/* Makes this candidate the leader if it has completed phase 1. */
void paxos_try_to_lead(struct paxos_server *);

/* Both propose in the slots after the last. */
enum paxos_refusal paxos_propose_commands(struct paxos_server *, const struct paxos_value *, uint32_t count);
enum paxos_refusal paxos_propose_config(struct paxos_server *, const struct paxos_config *);

/* True if this `accepted` message is a reply to this leader.  Only then may it be passed to the next two functions. */
bool paxos_is_reply_to_leader(const struct paxos_server *, const struct paxos_message *);
/* Records that the peer is running, and what it knows as chosen. */
void paxos_record_reply(struct paxos_server *, struct paxos_peer *, const struct paxos_message *);
/* Records the accepted slots.  The caller then calls paxos_learn_from_acceptors. */
void paxos_receive_accepted(struct paxos_server *, struct paxos_peer *, const struct paxos_message *);

#endif
