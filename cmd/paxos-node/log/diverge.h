/*
 * diverge: keeps a message from the core if its sender's log contradicts the chosen values.
 *
 * Any node can pass values to another, so each message that does carries the sender's lineage (consensus/lineage.h).  The
 * lineage reveals a contradiction in the first message, unless a leader was rolled back together with its memory.  That
 * leader keeps its lineage, because it needs no new election.  So the values of an accept are compared as well.
 *
 * The comparison relies on P2b of "Paxos Made Simple".  In the promised ballot or a higher one, a proposal for a chosen slot
 * has the chosen value, however late it arrives.
 */
#ifndef NODE_PAXOS_LOG_DIVERGE_H
#define NODE_PAXOS_LOG_DIVERGE_H

#include "cmd/paxos-node/codec/payload.h"
#include "lib/node/protocol.h"

/* Appends the lineage to a message of the log, if its receiver may not have checked the lineage. */
void diverge_write_lineage(struct node *, const struct paxos *core, struct buf *, const struct paxos_message *);
/* Returns false if this message of the log must be dropped. */
bool diverge_sender_agrees(struct node *, const struct paxos *core, const struct wire_line *, const struct paxos_message *,
			   const struct paxos_payload *);

#endif
