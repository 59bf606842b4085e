/* state: the private fields of the outbox.  See outbox.h. */
#ifndef NODE_OUTBOX_STATE_H
#define NODE_OUTBOX_STATE_H

#include "lib/node/outbox/outbox.h"

/* Lines that wait for a flush. */
struct held_lines {
	struct buf lines;
	uint64_t records;               /* all of the lines may be sent once this many records are durable */
};

/* The forwarded requests, or the replies to such requests, that a turn collects for one process of one peer. */
struct forward_batch {
	struct buf items;               /* JSON objects, separated by commas */
	char dest[WIRE_NAME_BYTES_MAX + 1];
	uint64_t process;               /* the process that forwards the requests; 0: not stated */
};

struct outbox {
	const struct node_env *env;
	const struct outbox_hooks *hooks;
	const struct storage *storage;

	struct held_lines next_flush, running_flush;
	struct buf ready;

	struct buf *line_buffer;        /* holds the line that is being written; NULL: none is */
	size_t line_start;              /* that line's offset in the buffer */
	const char *line_dest;          /* its destination, if that is a peer */

	struct forward_batch requests, replies;
};

#endif
