/*
 * cache: the programs that this process has compiled, and which of them EVALSHA may run without the store's copy.
 *
 * A program is known from its EVAL until the next SCRIPT FLUSH of any process.  The store counts those flushes, and that
 * count is the generation.  A run of a round can be discarded, so what a run makes known is a draft until cache_accept.
 */
#ifndef KV_REDIS_SCRIPT_CACHE_H
#define KV_REDIS_SCRIPT_CACHE_H

#include "lib/kv/redis/script/program.h"

#include <sys/queue.h>

enum { CACHE_BUCKETS = 1024 };

struct cached_program {
	struct program program;
	uint64_t generation, draft_generation;  /* 0: none */
	TAILQ_ENTRY(cached_program) use_link;
	LIST_ENTRY(cached_program) bucket_link, draft_link;
};

struct script_cache {
	TAILQ_HEAD(, cached_program) by_use;    /* the least recently used comes first */
	LIST_HEAD(, cached_program) buckets[CACHE_BUCKETS], drafts;
	size_t bytes;
};

/* The cache must be zeroed. */
void cache_init(struct script_cache *);

/* Returns NULL if the cache lacks the program.  An entry is valid until the next cache_add. */
struct cached_program *cache_find(struct script_cache *, const struct digest *);
/* Takes the program's image, and evicts the least recently used programs beyond the limit. */
struct cached_program *cache_add(struct script_cache *, const struct program *);

/* The entry may be NULL.  No program is known in generation 0. */
bool cache_is_known(const struct cached_program *, uint64_t generation);
void cache_make_known(struct script_cache *, struct cached_program *, uint64_t generation);
void cache_discard(struct script_cache *);
void cache_accept(struct script_cache *);

#endif
