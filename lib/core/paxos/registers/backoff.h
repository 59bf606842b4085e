/*
 * backoff: how long an outbid proposer pauses before its next ballot.
 *
 * Registers have no leader, so two proposers can outbid each other for ever ("Paxos Made Simple", section 2.4).  A random pause
 * lets one of them finish.  Its unit is the measured duration of a phase, and its range doubles with each defeat.
 */
#ifndef PAXOS_REGISTERS_BACKOFF_H
#define PAXOS_REGISTERS_BACKOFF_H

#include "lib/core/paxos/registers/requests.h"

void paxos_backoff_start(struct paxos_registers *, struct paxos_request *);
/* A long message that may carry a rival's value has advanced. */
void paxos_backoff_extend(struct paxos_registers *);
/* The request has completed a phase. */
void paxos_backoff_measure(struct paxos_registers *, const struct paxos_request *);

#endif
