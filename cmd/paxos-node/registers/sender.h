/*
 * register_sender: sends the messages about registers, and adds the values, which the core does not hold.
 *
 * A message that can carry a value waits in a lane, and any other message is urgent.
 *
 * Invariant: a page of several registers has at most a quarter of the size limit (state/outgoing.h).  A shortened page is
 * marked with `more`, so that its receiver requests the rest.
 */
#ifndef NODE_PAXOS_REGISTERS_SENDER_H
#define NODE_PAXOS_REGISTERS_SENDER_H

#include "cmd/paxos-node/registers/proposals.h"
#include "cmd/paxos-node/registers/table.h"
#include "cmd/paxos-node/state/voter.h"

struct register_sender {
	struct node *node;
	const struct voter *voter;
	const struct register_table *table;
	const struct proposals *proposals;
	struct buf page;                /* the registers of a sync_ok, without the brackets */
};

void register_sender_init(struct register_sender *, const struct voter *, const struct register_table *, const struct proposals *);
void register_sender_release(struct register_sender *);
void register_sender_send(struct register_sender *, const struct paxos_message *);

#endif
