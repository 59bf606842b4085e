/*
 * connection: the system calls that name, connect and disconnect an emulated socket.
 *
 * Each function runs the thread's call, whose first argument is the socket.  It returns the result, or SOCK_NO_RESULT.
 * A call that has waited runs again from its start.  Errors are checked in the same order as in Linux.
 */
#ifndef SIMTIME_INET_CONNECTION_H
#define SIMTIME_INET_CONNECTION_H

#include "cmd/simtime/inet/sock.h"

long sock_bind(struct sock *, struct thread *);
long sock_listen(struct sock *, struct thread *);
long sock_accept(struct sock *, struct thread *);
long sock_connect(struct sock *, struct thread *);
long sock_shutdown(struct sock *, struct thread *);
long sock_getsockname(struct sock *, struct thread *);
long sock_getpeername(struct sock *, struct thread *);

#endif
