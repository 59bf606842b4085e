/*
 * transfer: the system calls that send and receive, in all their forms.
 *
 * Each form becomes one or several messages (lib/simtime/message.h), which stream.c or udp.c handles one at a time.
 */
#ifndef SIMTIME_INET_TRANSFER_H
#define SIMTIME_INET_TRANSFER_H

#include "lib/simtime/inet/sock.h"

/* These return the result of the thread's call, or SOCK_NO_RESULT. */
long sock_sendmsg(struct sock *, struct thread *);
long sock_recvmsg(struct sock *, struct thread *);

#endif
