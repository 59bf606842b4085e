/*
 * ports: which socket holds which port, by the rules of ip(7) and socket(7).
 *
 * A socket holds local.port while it is `bound`.  Streams and datagrams have separate ports.
 */
#ifndef SIMTIME_INET_PORTS_H
#define SIMTIME_INET_PORTS_H

#include "cmd/simtime/inet/sock.h"

enum { PORT_EPHEMERAL_MIN = 32768 };

/* What remains of a connection in TIME_WAIT.  It only keeps its address from being bound. */
struct port_time_wait {
	int family;
	struct endpoint local, remote;
	uint64_t cookie, end_ns;
	bool reuses_address, reuses_port;
};

int port_bind(struct sock *, struct endpoint);
/* Binds the socket to an ephemeral port unless it has a port. */
int port_autobind(struct sock *);
void port_release(struct sock *);
/* Reserves the address of a connection that has closed first. */
void port_enter_time_wait(const struct sock *);
/* Returns the connections in TIME_WAIT, oldest first.  They are valid until the next call of this module. */
const struct port_time_wait *port_time_waits(size_t *count);

/* True if the socket may not share the address with its present holders. */
bool port_conflicts(const struct sock *, const struct endpoint *);
/* True if a socket of the same type has ever held the port in this run. */
bool port_was_used(const struct sock *, uint16_t port);
/* Returns the listener or datagram socket that receives the packet, or nullptr. */
struct sock *port_lookup(const struct packet *);

#endif
