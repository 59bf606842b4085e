/*
 * registers: all state of the registers, which need no leader and use no slots.
 *
 * Each register is its own instance of Paxos.  The registers share only the voter and the files with the replicated log.
 * Each part below uses only those before it, and keeps pointers to them.  So the struct must not move.
 */
#ifndef NODE_PAXOS_REGISTERS_REGISTERS_H
#define NODE_PAXOS_REGISTERS_REGISTERS_H

#include "cmd/paxos-node/registers/collector.h"
#include "cmd/paxos-node/registers/proposer.h"

struct node_registers {
	struct register_store store;
	struct register_proposer proposer;
	struct register_sender sender;
	struct register_collector collector;
};

void registers_init(struct node_registers *, const struct voter *, const struct node_options *);
void registers_release(struct node_registers *);

static inline bool registers_own_message(const struct paxos_message *m)
{
	return m->instance || m->type == PAXOS_SYNC || m->type == PAXOS_SYNC_OK;
}

/* Call this for each received message that the registers own.  Returns true if the core should receive it too. */
bool registers_receive(struct node_registers *, const struct paxos_message *, const struct paxos_payload *);

#endif
