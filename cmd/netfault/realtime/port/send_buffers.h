/*
 * send_buffers: bounds the kernel's memory for output that clients do not read, which a cgroup counts too.
 *
 * Closing a Unix socket does not free that memory, so it must never be allocated.  Under a low memory limit, each client
 * starts with a small send buffer.  A client that has filled its buffer and then read it gets one of a few large ones.
 * That client loses the large buffer to another one once the buffer is empty.
 *
 * Invariant: a socket with more unread output than a small buffer takes has a slot, even after its port is closed.
 */
#ifndef NETFAULT_REALTIME_SEND_BUFFERS_H
#define NETFAULT_REALTIME_SEND_BUFFERS_H

#include <stddef.h>
#include <stdint.h>

struct port;

enum { SEND_BUFFER_SLOTS_MAX = 128 };

/* All zero leaves the buffers to the kernel. */
struct send_buffers {
	struct send_buffer_slot {
		struct port *port;      /* nullptr: it is closed, and `fd` belongs to the slot */
		int fd;                 /* 0: the slot is free */
	} slot[SEND_BUFFER_SLOTS_MAX];
	size_t slots, hand;             /* the next slot to examine */
	size_t descriptors;             /* that belong to slots */
};

void send_buffers_open(struct send_buffers *, uint64_t memory_bytes);
/* For each port that was opened. */
void send_buffers_attach(struct port *);
/* Call before a client becomes the node of a hub, which keeps a large buffer. */
void send_buffers_lift(struct port *);
void send_buffers_before_write(struct port *, size_t len);
/* The port's full socket has become writable. */
void send_buffers_enlarge(struct port *);
/* Call this before the port's descriptors are closed. */
void send_buffers_detach(struct port *);

#endif
