/*
 * feed: the watch with which a process receives the messages that any process publishes.
 *
 * Each commit writes its messages to WIRE_MESSAGES_KEY, so a batch of messages has one log index.  The watch shares the
 * backend's connection: its lines arrive during any wait, and its requests leave between rounds without waiting.
 *
 * Invariant: every batch from the first index up to `next` has been returned, once and in order.  A node numbers the
 * events from a watch's start, so a lost line shows as a gap.  After a gap or silence, a new watch starts at `next`.
 */
#ifndef KV_REDIS_PUBSUB_FEED_H
#define KV_REDIS_PUBSUB_FEED_H

#include "cmd/kv-redis/cluster/backend.h"

/* All zero is a feed that does not run. */
struct feed {
	uint64_t next, cluster_id;
	char failure[CLIENT_TEXT_BYTES];        /* not empty: the feed cannot continue without a gap */
	unsigned refusals, silences;    /* in a row */

	struct feed_watch {
		uint64_t id;            /* its msg_id; 0: there is none */
		char node[WIRE_NAME_BYTES_MAX + 1];     /* empty: any node */
		uint64_t start, events; /* as the node counts */
		uint64_t sent_ns;
		uint64_t silent_ns;     /* since when a request has had no sign of life; 0: none is outstanding */
		size_t bytes;           /* of the events since the last request */
		bool has_gap, is_refused;
	} watch;
};

/* Returns the batches from this index on.  It has no effect on a running feed. */
void feed_start(struct feed *, uint64_t index);
void feed_stop(struct feed *, struct backend *);
/* Starts, renews or replaces the watch.  Call this between rounds, and at least every 100 ms. */
void feed_maintain(struct feed *, struct backend *);
/* Waits until the batches up to this index have been returned.  It gives up at the timeout. */
void feed_await(struct feed *, struct backend *, uint64_t index);
/* Gets each line from the cluster.  Returns the index of the next batch, which it stores in *batch, or else 0. */
uint64_t feed_observe(struct feed *, const struct wire_line *, struct wire_text *batch);

#endif
