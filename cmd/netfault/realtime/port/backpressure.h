/*
 * backpressure: stops reading from a client that sends faster than a node reads, or that does not read its replies.
 *
 * Invariant: only clients are held back, because nodes that wait for each other would deadlock.  A node's line is dropped
 * at a full queue instead.
 */
#ifndef NETFAULT_REALTIME_PORT_BACKPRESSURE_H
#define NETFAULT_REALTIME_PORT_BACKPRESSURE_H

#include "cmd/netfault/realtime/port/ports.h"

/* From its next read on, the client waits until the receiver's queue is short. */
void backpressure_hold(struct port *client, struct port *receiver);
/* Call before a client is freed. */
void backpressure_forget(struct port *client);
/* Call before a client is read.  After false, the client is not watched until it is released. */
bool backpressure_may_read(struct port *client);
/* Releases the clients that wait for this port, if its queue is short. */
void backpressure_relax(struct port *);
/* Releases them because the port cannot read. */
void backpressure_release(struct port *);
/* Releases all clients once the congestion of the network has cleared. */
void backpressure_relax_crowd(struct ports *);

#endif
