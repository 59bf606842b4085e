/*
 * real: without --hosts, peers outside the run use the kernel's sockets.
 *
 * The tracer binds a kernel socket to the address of each emulated one.  A TCP connection with an outside peer is
 * handed to the program, and is not emulated at all.  The tracer forwards datagrams in both directions.
 * On a host, no socket has a real_fd and no peer is outside.
 */
#ifndef SIMTIME_INET_REAL_H
#define SIMTIME_INET_REAL_H

#include "cmd/simtime/inet/sock.h"

/* These two mirror the socket's address and its listening on the machine. */
int real_bind(struct sock *, const struct endpoint *);
int real_listen(struct sock *);
void real_close(struct sock *);
/* Fills in the source address for a destination.  Returns true if the destination is this machine. */
bool real_route(const struct endpoint *to, struct endpoint *from);

/* Makes the kernel's socket a descriptor of the program.  The arguments and the result are those of pair_open. */
long real_pass_to_program(const struct sock *, struct thread *, int at, int flags);
/* Replaces the thread's socket with the kernel's if the peer is outside the run.  False: it is not. */
bool real_connect(struct sock *, struct thread *, bool local);

/* True if the datagram's receiver is outside the run.  `local`: the destination is this machine. */
bool real_is_receiver(const struct sock *, const struct packet *, bool local);
int real_send(struct sock *, const struct packet *, const char *data);
/* Call this when the kernel's socket is readable. */
void real_input(struct sock *);

#endif
