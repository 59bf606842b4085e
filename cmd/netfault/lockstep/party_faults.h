/* party_faults: applies crashes, kills, restarts, pauses, skews and disk faults to a node in virtual time. */
#ifndef NETFAULT_LOCKSTEP_PARTY_FAULTS_H
#define NETFAULT_LOCKSTEP_PARTY_FAULTS_H

#include "cmd/netfault/lockstep/party.h"

/* The `apply_fault` and the `refuse` of every party. */
void party_apply_fault(struct router_end *, const struct fault_order *);
const char *party_refuse(struct router_end *, enum fault_kind);

#endif
