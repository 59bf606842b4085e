/* held_read: confirmed reads that wait for a slow write of their own client, where they delay no other read. */
#ifndef NODE_REQUESTS_HELD_READ_H
#define NODE_REQUESTS_HELD_READ_H

#include "lib/node/requests/wait_class.h"

/* Copies a request from the read barrier's queue.  Its class resumes it once this index is applied. */
void held_read_push(struct requests *, const struct waiting *, uint64_t index);
/* Resumes the requests that are due, in order. */
void held_read_run(struct requests *);

#endif
