/*
 * queue: requests that wait for an entry, a batch of reads, a leader or a number, each with whom its answer goes to.
 */
#ifndef NODE_QUEUE_H
#define NODE_QUEUE_H

#include "lib/base/buf.h"
#include "lib/base/json/wire.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct node;

/* Whom an answer goes to: a client, or the node that forwarded its request. */
struct origin {
	struct wire_text src;
	struct wire_text msg_id;        /* as it stood; of a client */
	uint64_t forward;               /* the forwarding node's number, or 0 */
	uint64_t process;               /* and who it was then, or 0: it does not say */
	uint64_t deadline_ns;           /* when it is told that no answer came */
	bool sent;                      /* to a leader before, who may have proposed it */
};

/*
 * Requests that wait, in the order they came: fixed part, then src, msg_id and body.  Deadlines
 * grow from front to back, as all have the same time to live.
 */
struct waiting {
	uint64_t key;                   /* index, batch or number: what it waits for; grows */
	uint64_t deadline_ns;
	uint64_t forward, process;
	uint32_t src_len, msg_id_len, body_len;
	bool sent;                      /* see struct origin */
	bool done;                      /* answered, or waits elsewhere now: stays until those before it went */
};

struct queue {
	struct buf bytes;
	size_t count;
	uint64_t popped;                /* bytes of those that are gone */
};

void queue_push(struct queue *, uint64_t key, const struct origin *, struct wire_text body);
/* The front, which stays until queue_pop; the next; NULL: no more. */
struct waiting *queue_front(struct queue *);
struct waiting *queue_next(struct queue *, struct waiting *);
void queue_pop(struct queue *);
void queue_pop_done(struct queue *);
/* Those at the front that are done go, and those whose deadline has come, with an error: code 0 if they were sent. */
void queue_expire(struct node *, struct queue *, enum wire_code, const char *text);
struct origin waiting_origin(struct waiting *);
struct wire_text waiting_body(struct waiting *);
/* It is done then. */
void waiting_answer(struct node *, struct waiting *, struct wire_text inside);
void waiting_refuse(struct node *, struct waiting *, enum wire_code, const char *text);
/* The first that is not done and has this key; NULL: there is none. */
struct waiting *queue_find(struct queue *, uint64_t key);
void queue_release(struct queue *);
/* Nanoseconds of the oldest one's deadline, or UINT64_MAX. */
uint64_t queue_deadline(struct queue *);

#endif
