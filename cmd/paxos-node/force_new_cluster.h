/*
 * force_new_cluster: makes this acceptor the only one, and its accepted values chosen (--new-cluster-may-lose-writes).
 *
 * A configuration with the next version and epoch is appended, as if a leader had proposed it.  Then a record marks all
 * slots as chosen.  The local registers are kept.
 *
 * Invariant: no value after a missing slot survives, because the missing slot may have been chosen.
 */
#ifndef NODE_PAXOS_FORCE_NEW_CLUSTER_H
#define NODE_PAXOS_FORCE_NEW_CLUSTER_H

#include <stdint.h>

/* Implements `alone` of protocol.h. */
uint64_t paxos_driver_force_new_cluster(void *driver);

#endif
