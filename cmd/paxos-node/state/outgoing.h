/*
 * outgoing: what the messages of the log and those of the registers have in common.
 *
 * The core knows the sizes of slots only roughly, and those of registers not at all, so the driver enforces the size limit.
 * A message has fields of bounded size, and at most one value, chunk or list.
 *
 * The core repeats a message on a timer, and cannot know that the link is slow.  So messages with values have labels, and
 * the driver omits those that are still in transit.
 *
 * Invariant: no message leaves before the incarnation is durable.  Otherwise a crash could replace an incarnation that the
 * peers have counted, which would look like a lost disk.
 */
#ifndef NODE_PAXOS_STATE_OUTGOING_H
#define NODE_PAXOS_STATE_OUTGOING_H

#include "lib/core/kit/knob.h"
#include "cmd/paxos-node/state/voter.h"

/* A list of more than one item has at most this many bytes. */
#define PAXOS_TEXT_BYTES_MAX KNOB(PAXOS_TEXT_BYTES_MAX, 1 << 20)

/* Starts a line with the message's fields.  The caller appends the values, and calls node_send_end. */
struct buf *outgoing_begin(const struct voter *, const struct paxos_message *);
/* Sends a hello or a hello_ok. */
void outgoing_send_hello(const struct voter *, const struct paxos_message *);

/* Returns a label that is equal for all retries of a message.  Its subject has the top bit set. */
struct flow_label outgoing_label(const struct paxos_message *);
bool outgoing_is_in_transit(const struct node *, const char *peer, const struct shipment *);

#endif
