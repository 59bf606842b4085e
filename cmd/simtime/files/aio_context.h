/* aio_context: the contexts of Linux AIO, their rings of events, and their requests in flight. */
#ifndef SIMTIME_AIO_CONTEXT_H
#define SIMTIME_AIO_CONTEXT_H

#include "cmd/simtime/files/disk.h"

#include <linux/aio_abi.h>

struct aio_context {
	struct aio_context *next;
	struct process *process;
	uint64_t id;                    /* the address of the ring in the process */
	size_t ring_bytes;
	uint32_t max_reqs;              /* as passed to io_setup */
	uint32_t slots;                 /* of the ring; one always stays empty */
	uint32_t tail;
};

/* The outcome of a request whose data has been transferred. */
struct aio_completion {
	struct io_event event;
	uint64_t due_ns;
	int resfd;                      /* the eventfd to notify, or -1 */
	int flushed_fd;                 /* the descriptor whose flush can fail at due_ns, or -1 */
	bool flushes;                   /* `flush` goes into the journal at due_ns */
	struct flush flush;
	struct point flush_point;
};

/* True if the descriptor can be the `resfd` of a request. */
bool aio_is_eventfd(const struct process *, int fd);

/* Maps a ring into the thread's process.  Returns the id of the new context, or a negative error. */
long aio_context_create(struct thread *, uint32_t max_reqs);
/* Returns nullptr if the process has no such context, or has unmapped its ring. */
struct aio_context *aio_context_find(const struct process *, uint64_t id);
/* Unmaps the ring, and frees the context. */
void aio_context_destroy(struct thread *, struct aio_context *);

/* True if the ring has room for the event of another request. */
bool aio_context_has_room(const struct aio_context *);
/* Returns the time at which its last request completes, or 0 if none is in flight. */
uint64_t aio_context_busy_until(const struct aio_context *);
/* Makes the requests of all contexts complete by this time. */
void aio_limit_due(uint64_t latest_ns);
/* Adds a request, which completes immediately if it is due. */
void aio_context_add(struct aio_context *, const struct aio_completion *);
/* Moves up to `count` events to the array `to` of the thread.  Returns their number, or -EFAULT. */
long aio_context_reap(struct aio_context *, const struct thread *, uint64_t to, uint64_t count);

#endif
