/*
 * pair: the Unix socket pair that shows the state of an emulated socket to read, poll and epoll.
 *
 * The program's end is
 * - readable when the tracer has written stream data, or a token for each queued connection or datagram.
 * - not writable when it has sent a plug, which the tracer leaves unread.
 * - in error when the tracer has closed its end with unread bytes.  One byte always stays unread for this purpose.
 * - hung up when the tracer has closed its end.
 *
 * A function with a thread and `fd` acts on the program's end.  The thread must be stopped before a call.
 */
#ifndef SIMTIME_INET_PAIR_H
#define SIMTIME_INET_PAIR_H

#include "cmd/simtime/inet/sock.h"

/* Creates the epoll instances, unless they exist. */
void pair_init(void);
/* Adds a descriptor of the tracer to the epoll instance inet_descriptor().  Its events carry the socket. */
void pair_watch(struct sock *, int fd, uint32_t events);
/* Sets pair.held in each socket. */
void pair_mark_held(void);

/* Creates the pair, and returns the program's descriptor.  That is `at`, or a new one with `flags` if `at` is -1. */
long pair_open(struct sock *, struct thread *, int at, int flags);
/* Closes the tracer's end.  The program's end is in error if the socket is. */
void pair_close(struct sock *);
/* Limits the data in the pair by SO_RCVBUF. */
void pair_resize(const struct sock *);
/* Makes room for at least `bytes` more than pair_resize allows. */
void pair_enlarge(const struct sock *, int bytes);

/* Selects whether inet_pump reacts when the program's reads make room. */
void pair_watch_for_room(struct sock *, bool awaits_room);
void pair_send_eof(struct sock *);
bool pair_has_unread(const struct sock *);
size_t pair_unread_bytes(struct thread *, int fd);
/* Runs recv without waiting, for at most `len` bytes but not always for all.  Appends the data to `to`, unless nullptr. */
long pair_recv(struct thread *, int fd, struct buf *to, size_t len, int flags);
/* False if the kernel's Unix sockets lack urgent data.  No socket of the run can then send any. */
bool pair_supports_urgent_data(void);
/* True if the next byte is the urgent one. */
bool pair_is_at_mark(struct thread *, int fd);
/* The same without a stopped thread.  Returns 0 if the system denies the tracer a copy of the descriptor. */
size_t pair_unread_bytes_of(const struct process *, int fd);

void pair_plug(struct sock *, struct thread *, int fd);
void pair_unplug(struct sock *);
void pair_add_token(struct sock *);
void pair_clear_tokens(struct thread *, int fd);
void pair_clear_error(struct thread *, int fd);

#endif
