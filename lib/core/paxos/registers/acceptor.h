/*
 * acceptor: phases 1b and 2b for one register, and the learner of a write-once register ("Paxos Made Simple", 2.2 and 2.3).
 *
 * Invariants: a promise or an acceptance is on stable storage before its reply leaves.  A server votes only in its present epoch,
 * and only once it has the registers of the earlier ones (epoch.h).
 */
#ifndef PAXOS_REGISTERS_ACCEPTOR_H
#define PAXOS_REGISTERS_ACCEPTOR_H

#include "lib/core/paxos/registers/registers.h"

void paxos_register_receive_prepare(struct paxos_registers *, const struct paxos_message *);
void paxos_register_receive_accept(struct paxos_registers *, const struct paxos_message *);
void paxos_register_receive_chosen(struct paxos_registers *, const struct paxos_message *);

#endif
