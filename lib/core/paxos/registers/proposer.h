/*
 * proposer: phases 1a and 2a for one register ("Paxos Made Simple" and "CASPaxos", both section 2.2).
 *
 * A quorum promises, the shell derives the new value from the adopted one, and a quorum accepts.  An outbid request pauses
 * (backoff.h), and then starts again with a higher ballot.
 *
 * A change must not be applied twice.  If an outbid request has already proposed a value, its next phase 1 finds one of these:
 *
 *     the proposal that it started from    its value was not chosen and never will be, so it applies the change again
 *     its own proposal                     it proposes that value unchanged
 *     any other proposal                   a rival may have built on its value, so the client gets an unknown outcome
 */
#ifndef PAXOS_REGISTERS_PROPOSER_H
#define PAXOS_REGISTERS_PROPOSER_H

#include "lib/core/paxos/registers/registers.h"

/* For the inputs PAXOS_REGISTER, PAXOS_REGISTER_VALUE and PAXOS_REGISTER_END. */
enum paxos_refusal paxos_register_start(struct paxos_registers *, const char *name, bool wants_mutable, uint64_t number);
void paxos_register_propose(struct paxos_registers *, uint64_t number, bool keeps_adopted);
void paxos_register_cancel(struct paxos_registers *, uint64_t number);

/* For a promise, an `accepted` or a nack. */
void paxos_register_receive_reply(struct paxos_registers *, const struct paxos_message *);
/* Call it after a flush, which can make this server's vote or that of a peer count. */
void paxos_registers_count_votes(struct paxos_registers *);
void paxos_registers_tick(struct paxos_registers *);

#endif
