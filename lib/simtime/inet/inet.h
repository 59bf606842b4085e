/*
 * inet: TCP and UDP in virtual time.  The tracer is the program's network stack.
 *
 * The kernel's own stack chooses random ports and has real timers, so the program does not get its sockets.  Each
 * socket is one end of a Unix socket pair instead, and the tracer has the other.  The kernel thus still provides poll,
 * epoll, dup, fork and the reading of streams.  The tracer emulates the other calls.
 *
 * Packets between hosts are netfault's lines.  Packets within a host, or within a run without --hosts, arrive at once.
 * Without --hosts, the tracer also opens the real ports, so that peers outside the run stay reachable.
 */
#ifndef SIMTIME_INET_H
#define SIMTIME_INET_H

#include "lib/base/buf.h"
#include "lib/simtime/inside.h"

extern const struct handler inet_calls[];

bool inet_has(uint64_t inode);          /* is this Unix socket an emulated one? */
/* True if the descriptor's socket has had a peer outside the run. */
bool inet_is_outside(const struct thread *, int fd);
/* Returns a descriptor that is readable when inet_pump has work, or -1. */
int inet_descriptor(void);
/* Sends what the thread has written to a KIND_OPEN socket without a stop. */
void inet_write(struct thread *, int fd, const void *data, size_t n);

/* Handles what happened outside the handlers: closes, reads that made room, and outside peers.  May set sim.changed. */
void inet_pump(void);
void inet_ring(void);                   /* runs the timers that are due */
/* Returns the earlier of `wake_ns` and the next timer.  A host sends the acknowledgments that would wake it before. */
uint64_t inet_rest(uint64_t wake_ns);

/* Processes the packets that netfault has announced. */
void inet_receive(void);
/* Writes the packets for other hosts to stdout, and sets sim.spoke if there were any. */
void inet_flush(void);
/* True if a connection has data that its peer has not acknowledged. */
bool inet_is_sending(void);
/* Closes all sockets, as the death of their processes does. */
void inet_close_all(void);

/* Writes the text of a host's /proc/net/if_inet6. */
void interfaces_list(struct buf *);

#endif
