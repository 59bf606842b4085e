/*
 * cache: the programs that this process has compiled, and which of them EVALSHA may run without the store's copy.
 *
 * A program is known from its EVAL until the next SCRIPT FLUSH of any process.  The store counts those flushes, and that
 * count is the generation.  A run of a round can be discarded, so what a run makes known is a draft until cache_accept.
 */
#ifndef KV_REDIS_SCRIPT_CACHE_H
#define KV_REDIS_SCRIPT_CACHE_H

#include "lib/core/kit/linked.h"
#include "cmd/kv-redis/commands/script/program.h"

enum { CACHE_BUCKETS = 1024 };

struct cached_program {
	struct program program;
	uint64_t generation, draft_generation;  /* 0: none */
	struct linked_node use_link;
	struct linked_node bucket_link, draft_link;
};

/* All zero is an empty cache. */
struct script_cache {
	struct linked_queue by_use;     /* the least recently used comes first */
	struct linked_list buckets[CACHE_BUCKETS], drafts;
	size_t bytes;
};

/* Returns nullptr if the cache lacks the program.  An entry is valid until the next cache_add. */
struct cached_program *cache_find(struct script_cache *, const struct digest *);
/* Takes the program's image, and evicts the least recently used programs beyond the limit. */
struct cached_program *cache_add(struct script_cache *, const struct program *);

/* The entry may be nullptr.  No program is known in generation 0. */
bool cache_is_known(const struct cached_program *, uint64_t generation);
void cache_make_known(struct script_cache *, struct cached_program *, uint64_t generation);
void cache_discard(struct script_cache *);
void cache_accept(struct script_cache *);

#endif
