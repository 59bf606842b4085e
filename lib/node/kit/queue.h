/*
 * queue: a FIFO of waiting requests, each with a copy of its origin and body.
 *
 * The requests lie back to back in one buffer, so any call that adds one invalidates the pointers to the others.
 * A request's position is the number of bytes that were pushed before it.  It does not change when others are popped.
 *
 * Deadlines usually increase from front to back, so the front expires first.  A request is a straggler if one before it
 * has a later deadline: it was queued a second time, or has a shorter timeout.  A straggler expires in place.  So every
 * user of a queue must skip the requests that are done.  A request that is postponed becomes a straggler too.
 */
#ifndef NODE_KIT_QUEUE_H
#define NODE_KIT_QUEUE_H

#include "lib/base/buf.h"
#include "lib/base/clock.h"
#include "lib/node/kit/ledger.h"
#include "lib/node/kit/origin.h"

/* A waiting request: this struct, followed by src, msg_id and body. */
struct waiting {
	uint64_t key;                   /* chosen by the queue's owner, such as the index that it waits for */
	uint64_t deadline_ns, postponed_ns, arrival;
	uint64_t forward, process;
	uint32_t msg_id_len, body_len;
	uint16_t src_len;
	uint16_t account;               /* in the queue's ledger, which counts the request until it is removed */
	bool sent : 1, admin : 1, keep : 1, is_for_any_node : 1;        /* see struct origin */
	bool done : 1;                  /* answered or moved; stays queued until it reaches the front */
	uint8_t version;
	uint16_t part;                  /* tells apart requests with the same key; 0 unless the queue's owner sets it */
};

/* All zeros is an empty queue. */
struct queue {
	struct buf bytes;
	size_t count;
	struct ledger *ledger;          /* may be shared with other queues; nullptr: none */
	uint64_t popped;                /* the position of the front */
	uint64_t examined;              /* a position; the requests before it are done or postponed */
	uint64_t latest_ns;             /* no deadline is later */
	struct straggler *straggler;    /* a min-heap by deadline; it may still list some that are done or popped */
	size_t stragglers, straggler_room;
	uint64_t *index;                /* for queue_find: increasing positions of some requests, which may be popped */
	size_t indexed, index_room;
};

static inline bool origin_is_named(const struct origin *o)
{
	return o->account || (o->src.len && *o->src.p == '@');
}

/* Returns the account of the request's client. */
static inline uint16_t origin_account(const struct origin *o, struct ledger *ledger)
{
	return o->account ? o->account : ledger_account(ledger, client_id_of(o->src));
}

void queue_push(struct queue *, uint64_t key, const struct origin *, struct wire_text body);
/* The first request, which stays queued until queue_pop, and the next one.  nullptr at the end of the queue. */
struct waiting *queue_front(const struct queue *);
struct waiting *queue_next(const struct queue *, struct waiting *);
/*
 * Returns the first request that has this key and is not done, or nullptr, in amortized logarithmic time.  The keys must not
 * decrease, except that the last ones may still be 0.
 */
struct waiting *queue_find(struct queue *, uint64_t key);
/* No request times out before this.  UINT64_MAX for an empty queue. */
uint64_t queue_deadline(const struct queue *);
/* Calls `expire` for each request that is due by now_ns.  That call must mark it as done, or postpone it. */
void queue_expire(struct queue *, uint64_t now_ns, void (*expire)(void *ctx, struct waiting *), void *ctx);
/* Makes the request time out at this time, unless it is due later already. */
void queue_postpone(struct queue *, struct waiting *, uint64_t until_ns);
/* Returns all `count` requests in their order of arrival.  The caller frees the array. */
struct waiting **queue_by_arrival(const struct queue *);
void queue_pop(struct queue *);
void queue_pop_done(struct queue *);
/* If the queue is empty, frees its memory beyond `keep` bytes. */
void queue_shrink(struct queue *, size_t keep);
/* Leaves an empty queue with the same ledger. */
void queue_release(struct queue *);

/* The position of a request.  For nullptr, the position of the next one to be pushed. */
uint64_t queue_position(const struct queue *, const struct waiting *);
/* The request at a position, or nullptr if that was popped or is the end of the queue. */
struct waiting *queue_at(const struct queue *, uint64_t position);
/* Removes the request at a position and all later ones. */
void queue_truncate(struct queue *, uint64_t position);

static inline struct origin waiting_origin(const struct waiting *w)
{
	const char *p = (const char *)(w + 1);

	return (struct origin){
		.src = { p, w->src_len },
		.msg_id = { w->msg_id_len ? p + w->src_len : nullptr, w->msg_id_len },
		.forward = w->forward, .process = w->process, .deadline_ns = w->deadline_ns, .sent = w->sent,
		.admin = w->admin, .keep = w->keep, .arrival = w->arrival, .postponed_ns = w->postponed_ns,
		.version = w->version, .account = w->account, .is_for_any_node = w->is_for_any_node,
	};
}

/* When the request times out. */
static inline uint64_t waiting_due_ns(const struct waiting *w)
{
	return later(w->deadline_ns, w->postponed_ns);
}

static inline struct wire_text waiting_body(const struct waiting *w)
{
	return (struct wire_text){ (const char *)(w + 1) + w->src_len + w->msg_id_len, w->body_len };
}

#endif
