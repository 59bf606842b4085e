/*
 * events: turns each event of the runtime into steps of the core.
 *
 * Invariant: the core receives a message only if it is well-formed, comes from this cluster, agrees with the chosen values,
 * and has room on the disk.  Dropping any other message is safe, because Paxos tolerates loss.
 */
#ifndef NODE_PAXOS_EVENTS_H
#define NODE_PAXOS_EVENTS_H

#include "lib/node/protocol.h"

/* Implements `event` of protocol.h. */
void paxos_driver_event(void *driver, const struct event *, struct outcome *);

#endif
