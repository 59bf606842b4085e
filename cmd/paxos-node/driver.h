/*
 * driver: connects the Paxos core (lib/core/paxos) to the runtime of paxos-node.
 *
 * The driver turns events into inputs of the core, and the core's outputs into records, messages and replies.  It also holds
 * the values, which the core never sees.  This is its only public header.  lib/node/README.md lists its modules.
 */
#ifndef NODE_PAXOS_DRIVER_H
#define NODE_PAXOS_DRIVER_H

#include "lib/core/paxos/paxos.h"
#include "lib/node/protocol.h"

/* node_options.own points to these options, which only Paxos has. */
struct paxos_own {
	struct paxos_quorums quorums;
	unsigned roles;                 /* enum paxos_roles */
	bool founding;                  /* no node of this name has ever run, so a new directory votes immediately */
};

extern const struct protocol paxos_protocol;

#endif
