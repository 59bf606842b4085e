/* copies: polls, queries and replaces the program's descriptors from the tracer. */
#ifndef SIMTIME_COPIES_H
#define SIMTIME_COPIES_H

#include "lib/simtime/inside.h"

/* Polls the thread's descriptors with a timeout of 0. */
int descriptors_poll(struct thread *, struct pollfd *, size_t);
void descriptor_uncopy(struct process *);               /* closes polled_copy */
bool descriptor_ready(struct thread *, int fd, short events);
/* Returns the tracer's copy of a descriptor, or -1. */
int descriptor_copy(const struct process *, int fd);
/*
 * Runs a call whose first argument is a descriptor, and returns the result.  The call runs on a copy, or else in the
 * thread, which must be stopped before its own call.  `pointers` has a bit for each argument that is an offset into
 * `memory`.
 */
long descriptor_ask(struct thread *, struct call, unsigned pointers, void *memory, size_t bytes);
bool descriptor_blocks(struct thread *, int fd);
/* True if the descriptor is open for reading (POLLIN) or for writing (POLLOUT). */
bool descriptor_permits(struct thread *, int fd, short events);
/* Reads an option of SOL_SOCKET, which is zero if fd is not a socket. */
void descriptor_option(struct thread *, int fd, int name, void *to, size_t bytes);
/*
 * Passes a descriptor of the tracer to the program, and returns its number.  It replaces descriptor `at`, also in an
 * epoll instance, or is a new one with `flags` (O_CLOEXEC) if `at` is -1.  -EXDEV: another network namespace.
 */
long descriptor_give(struct thread *, int own, int at, int flags);
/* These add to an eventfd and reset it.  False: no thread of the process can make the write at present. */
bool counter_add(const struct process *, int fd, uint64_t count);
void counter_clear(struct thread *, int fd);

#endif
