/*
 * slot_sender: sends the messages of the replicated log, and adds the values, which the core does not hold.
 *
 * An accept that exceeds the size limit (state/outgoing.h) is sent as several messages.  Any other list is shortened, and
 * its receiver requests the rest.  The last list is cached, because the next acceptor usually gets the same values.
 *
 * Invariant: the cache has the current values of its slots.
 */
#ifndef NODE_PAXOS_LOG_SLOT_SENDER_H
#define NODE_PAXOS_LOG_SLOT_SENDER_H

#include "cmd/paxos-node/log/rollback.h"
#include "cmd/paxos-node/log/slot_store.h"
#include "cmd/paxos-node/state/voter.h"

struct slot_sender {
	struct node *node;
	const struct paxos *core;
	const struct voter *voter;
	const struct slot_store *store;
	struct rollback *rollback;
	struct buf list;                /* the items of the last list, without the brackets */
	paxos_slot cached_slot;         /* the first slot in the list, or 0 if the list cannot be reused */
	uint32_t cached_count;
};

void slot_sender_init(struct slot_sender *, const struct voter *, const struct slot_store *, struct rollback *);
void slot_sender_release(struct slot_sender *);

void slot_sender_send(struct slot_sender *, const struct paxos_message *);
/* Call this when the value of this slot or of a later one may have changed. */
void slot_sender_invalidate(struct slot_sender *, paxos_slot from);

#endif
