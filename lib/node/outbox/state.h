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

/* The flow control of all peers: see link.c. */
struct links {
	struct flow flow;
	struct link *link;              /* nullptr before the first is needed */
	size_t count;
	uint64_t deadline_ns;
	bool have_more;                 /* the last run has stopped at its limit */
	bool leads;                     /* each fragment states this */
	struct buf data;                /* of the fragment that was received last */
};

struct outbox {
	const struct node_env *env;
	const struct outbox_hooks *hooks;
	const struct storage *storage;

	struct held_lines next_flush, running_flush;
	struct buf ready;

	struct buf *line_buffer;        /* holds the line that is being written; nullptr: none is */
	size_t line_start;              /* that line's offset in the buffer */
	size_t fields_start;            /* the offset of its body's first field */
	const char *line_dest;          /* its destination, if that is a peer */

	struct forward_batch requests, replies;
	uint64_t reply_batches;         /* counts them, for their labels */
	struct links links;
};

/* outbox.c: adds a message, given without its newline, to the ready lines. */
void outbox_add_message(struct outbox *, struct wire_text line);
void outbox_add_reply(struct outbox *, const struct origin *client, struct wire_text fields);

/* link.c: returns true if the line may stay in its buffer.  `is_held`: that buffer waits for a flush. */
bool links_pass(struct outbox *, const char *peer, const struct shipment *, struct wire_text line, bool is_held);
/* Returns true if the peer's link delays the notice. */
bool links_delay_notice(struct outbox *, const char *peer, struct wire_text fields);
/* Makes a delayed notice leave at the end of the turn. */
void links_hurry_notice(struct outbox *, const char *peer);
void links_release(struct links *);

#endif
