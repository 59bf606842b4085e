/*
 * queue_senders: finds out whether a queue has a request of some sender.
 *
 * A request is indexed only when a search meets it, and then once.  So a queue that nobody searches costs nothing, and
 * many searches together cost no more than one scan.  The queue must not be truncated.
 */
#ifndef NODE_KIT_QUEUE_SENDERS_H
#define NODE_KIT_QUEUE_SENDERS_H

#include "lib/node/kit/queue.h"
#include "lib/node/kit/trie.h"

/* All zero is an empty index. */
struct queue_senders {
	struct trie names;              /* one reference per indexed request */
	struct trie_memory memory;
	struct buf requests;            /* the position and the name of each, in the queue's order */
	uint64_t end;                   /* the position of the first request that is not indexed */
};

/* Requests that are done count too, until they are popped. */
bool queue_senders_has(struct queue_senders *, const struct queue *, struct wire_text src);
/* Frees the memory for the requests that were popped. */
void queue_senders_trim(struct queue_senders *, const struct queue *);
void queue_senders_release(struct queue_senders *);

#endif
