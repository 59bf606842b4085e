/*
 * port: splits a port's input into lines, and gathers its output for one write.
 *
 * Invariant: `queue` exceeds --queue by at most one read or one line.  A failed write only sets `broken`, and the port's
 * kind reacts at the end of the turn.
 */
#ifndef NETFAULT_REALTIME_PORT_PORT_H
#define NETFAULT_REALTIME_PORT_PORT_H

#include "cmd/netfault/realtime/port/ports.h"

/* The arguments are as for channel_open. */
void port_open(struct port *, struct socket, int out);
/* Drops both buffers.  The port may be closed already, and may be opened again. */
void port_close(struct port *);
/* The end must be that of a port. */
struct port *port_of(struct router_end *);

/* The `put` of every port, and the `throttle` of every client. */
enum router_loss port_put(struct router_end *to, struct router_end *from, const char *lines, size_t len);
void port_throttle(struct router_end *sender, struct router_end *receiver);
/* As port_put, without the kind's filter. */
enum router_loss port_send(struct port *to, struct router_end *from, const char *lines, size_t len);
/* Writes as much of the queue as possible.  With `wait`, it blocks until all is written. */
void port_flush(struct port *, bool wait);
/* Routes the input that a process has left in its pipe. */
void port_read_rest(struct port *);
/* Flushes each dirty port, and calls its `turn_ended`. */
void ports_end_turn(struct ports *);

#endif
