/*
 * inet: TCP and UDP in virtual time.  The tracer is the program's network stack.
 *
 * The kernel's own stack chooses random ports and has real timers, so the program does not get its sockets.  Each
 * socket is one end of a Unix socket pair instead, and the tracer has the other.  The kernel thus still provides poll,
 * epoll, dup, fork and the reading of streams.  The tracer emulates the other calls.
 *
 * Packets between hosts are netfault's lines.  Packets within a host, or within a run without --hosts, arrive at once.
 * Without --hosts, the tracer also opens the real ports, so that peers outside the run stay reachable.
 *
 * Code outside this directory includes only this header.  Inside it, from the program down to the network:
 *
 *     calls                              the entry points of the system calls
 *     connection  transfer  options      what these calls do; `stream` has the reads and writes of TCP
 *     tcp  udp  netlink                  the protocols
 *     diag  proc_net                     the lists of sockets for ss(8) and its relatives
 *     ports  route  packet  real         addressing and delivery
 *     sock  pair  endpoint               the sockets, the pairs that stand for them, and their addresses
 *
 * Functions that return int or long return -errno on failure.
 */
#ifndef SIMTIME_INET_H
#define SIMTIME_INET_H

#include "lib/base/buf.h"
#include "cmd/simtime/files/files.h"

/* --- Sockets --- */

bool inet_has(uint64_t inode);          /* is this Unix socket an emulated one? */
/* True if the descriptor's socket has had a peer outside the run. */
bool inet_is_outside(const struct thread *, int fd);
/* Sends what the thread has written to a KIND_QUEUED_STREAM socket without a stop. */
void inet_write(struct thread *, int fd, const void *data, size_t n);
/* True if a connection has data that its peer has not acknowledged. */
bool inet_is_sending(void);
/* Closes all sockets, as the death of their processes does. */
void inet_close_all(void);
/* Returns the whole text of a file in /proc/net for the thread's read, or nullptr if it is not a list of sockets. */
const struct buf *inet_proc_net(const struct thread *, const char *name, bool from_start);

/* --- Events and timers --- */

/* Returns a descriptor that is readable when inet_pump has work, or -1. */
int inet_descriptor(void);
/* Handles closes, reads that made room, and outside peers.  May set sched.fds_changed. */
void inet_pump(void);
/* Runs the timers that are due. */
void tcp_run_timers(void);
/* Returns the earlier of `wake_ns` and the next timer.  A host sends the acknowledgments that would wake it before. */
uint64_t tcp_next_deadline(uint64_t wake_ns);

/* --- Hosts --- */

/* Processes the packets that netfault has announced. */
void inet_receive(void);
/* Writes the packets for other hosts to stdout, and sets turn.wrote_stdout if there were any. */
void inet_flush(void);
/* Returns the bytes of data in all packets for other hosts so far. */
uint64_t inet_bytes_sent(void);
/* Writes the text of a host's /proc/net/if_inet6. */
void interfaces_list(struct buf *);

#endif
