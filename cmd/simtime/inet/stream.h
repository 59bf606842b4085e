/*
 * stream: the program's writes to a TCP socket, and its reads.
 *
 * The tracer copies what the program sends straight from its memory into snd_buf.  The kernel runs the reads, on the
 * pair.  A write that has to wait runs again later, and continues after the thread's `done` bytes.
 *
 * The functions return the result of the thread's call, or SOCK_NO_RESULT.
 */
#ifndef SIMTIME_INET_STREAM_H
#define SIMTIME_INET_STREAM_H

#include "cmd/simtime/inet/sock.h"

long stream_sendmsg(struct sock *, struct thread *, const struct message *);
long stream_recvmsg(struct sock *, struct thread *, const struct message *);
/* In both, the socket is the destination. */
long stream_sendfile(struct sock *, struct thread *);
long stream_splice(struct sock *, struct thread *);

#endif
