/*
 * prefetch: reads the indexes of several watched keys in two round trips.
 *
 * A transaction returns no indexes, so each key needs a request of its own.  These requests are pipelined, and are not
 * retried.  WATCH reads a key without a result in the usual way, which handles all failures.
 *
 * Each reply includes the key's value, and many large replies at once would stall the leader.  So one transaction reads
 * all the keys first.  The store rejects it if the values exceed 4 MiB, and then no key gets a result.
 */
#ifndef KV_REDIS_PREFETCH_H
#define KV_REDIS_PREFETCH_H

#include "lib/kv/redis/backend.h"

enum { PREFETCH_KEYS_MAX = 128, PREFETCH_ROUND_TRIPS = 2 };

/* All zero is empty. */
struct prefetch {
	struct prefetched_key {
		struct buf key;         /* as JSON */
		uint64_t msg_id;        /* 0: no reply is expected */
		bool has_result;
		uint64_t index;         /* 0: the key is missing */
	} keys[PREFETCH_KEYS_MAX];
	size_t count, key_bytes;
};

/* Adds a key, given as JSON, unless it is present.  Returns false if it does not fit. */
bool prefetch_add(struct prefetch *, struct wire_text key);
void prefetch_run(struct prefetch *, struct backend *);
/* Returns false if the key has no result. */
bool prefetch_find(const struct prefetch *, struct wire_text key, uint64_t *index);
void prefetch_clear(struct prefetch *);

#endif
