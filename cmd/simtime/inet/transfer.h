/*
 * transfer: the system calls that send and receive, in all their forms.
 *
 */
#ifndef SIMTIME_INET_TRANSFER_H
#define SIMTIME_INET_TRANSFER_H

#include "cmd/simtime/inet/sock.h"

/* These return the result of the thread's call, or SOCK_NO_RESULT. */
long sock_sendmsg(struct sock *, struct thread *);
long sock_recvmsg(struct sock *, struct thread *);

#endif
