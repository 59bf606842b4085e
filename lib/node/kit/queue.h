/* queue: requests that wait for an entry, a batch of reads, a leader or a number, each with its reply address. */
#ifndef NODE_QUEUE_H
#define NODE_QUEUE_H

#include "lib/base/buf.h"
#include "lib/base/json/wire.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct node;

/* The recipient of a reply: a client, or the node that forwarded the client's request. */
struct origin {
	struct wire_text src;
	struct wire_text msg_id;        /* the client's, verbatim */
	uint64_t forward;               /* the forwarding node's number for the request, or 0 */
	uint64_t process;               /* identifies that node's process; 0: not stated */
	uint64_t deadline_ns;           /* when the request times out */
	bool sent;                      /* already sent to an earlier leader, which may have proposed it */
	bool admin;                     /* not a read or write of data: left out of the latency histogram */
};

/*
 * A waiting request: this struct, followed by src, msg_id and body.  Requests are queued in order of arrival.  All have
 * the same timeout, so deadlines increase from front to back.
 */
struct waiting {
	uint64_t key;                   /* the index, batch or number that it waits for; increasing */
	uint64_t deadline_ns;
	uint64_t forward, process;
	uint32_t src_len, msg_id_len, body_len;
	bool sent, admin;               /* see struct origin */
	bool done;                      /* answered or moved; stays queued until it reaches the front */
};

struct queue {
	struct buf bytes;
	size_t count;
	uint64_t popped;                /* total bytes of the removed requests */
};

void queue_push(struct queue *, uint64_t key, const struct origin *, struct wire_text body);
/* The first request, which stays queued until queue_pop, and the next one.  NULL at the end of the queue. */
struct waiting *queue_front(struct queue *);
struct waiting *queue_next(struct queue *, struct waiting *);
void queue_pop(struct queue *);
void queue_pop_done(struct queue *);
/* Pops requests that are done or timed out.  The latter get the error, with code 0 if they were `sent`. */
void queue_expire(struct node *, struct queue *, enum wire_code, const char *text);
struct origin waiting_origin(struct waiting *);
struct wire_text waiting_body(struct waiting *);
/* Both send the reply and mark the request as done. */
void waiting_answer(struct node *, struct waiting *, struct wire_text inside);
void waiting_refuse(struct node *, struct waiting *, enum wire_code, const char *text);
/* Returns the first request that has this key and is not done, or NULL. */
struct waiting *queue_find(struct queue *, uint64_t key);
void queue_release(struct queue *);
/* The deadline of the oldest request in nanoseconds, or UINT64_MAX. */
uint64_t queue_deadline(struct queue *);

#endif
