/* cache: see cache.h */
#include "lib/kv/redis/script/cache.h"
#include "lib/base/err.h"
#include "lib/kv/redis/keyed_hash.h"

#include <stdlib.h>

void cache_init(struct script_cache *cache)
{
	TAILQ_INIT(&cache->by_use);
}

static size_t bucket_of(const struct digest *digest)
{
	return keyed_hash((struct wire_text){ digest->hex, DIGEST_DIGITS }) % CACHE_BUCKETS;
}

struct cached_program *cache_find(struct script_cache *cache, const struct digest *digest)
{
	struct cached_program *entry;

	LIST_FOREACH(entry, &cache->buckets[bucket_of(digest)], bucket_link) {
		if (strcmp(entry->program.digest.hex, digest->hex))
			continue;
		TAILQ_REMOVE(&cache->by_use, entry, use_link);
		TAILQ_INSERT_TAIL(&cache->by_use, entry, use_link);
		return entry;
	}
	return NULL;
}

static void evict(struct script_cache *cache, struct cached_program *entry)
{
	TAILQ_REMOVE(&cache->by_use, entry, use_link);
	LIST_REMOVE(entry, bucket_link);
	if (entry->draft_generation)
		LIST_REMOVE(entry, draft_link);
	cache->bytes -= entry->program.image->bytes;
	free(entry->program.image);
	free(entry);
}

struct cached_program *cache_add(struct script_cache *cache, const struct program *program)
{
	struct cached_program *entry = must_calloc(1, sizeof(*entry)), *oldest = TAILQ_FIRST(&cache->by_use);

	entry->program = *program;
	cache->bytes += program->image->bytes;
	while (oldest && cache->bytes > REDIS_SCRIPT_CACHE_BYTES_MAX) {
		struct cached_program *next = TAILQ_NEXT(oldest, use_link);

		evict(cache, oldest);
		oldest = next;
	}
	TAILQ_INSERT_TAIL(&cache->by_use, entry, use_link);
	LIST_INSERT_HEAD(&cache->buckets[bucket_of(&program->digest)], entry, bucket_link);
	return entry;
}

/* --- Generations --- */

bool cache_is_known(const struct cached_program *entry, uint64_t generation)
{
	return entry && generation && (entry->generation == generation || entry->draft_generation == generation);
}

void cache_make_known(struct script_cache *cache, struct cached_program *entry, uint64_t generation)
{
	if (!entry->draft_generation)
		LIST_INSERT_HEAD(&cache->drafts, entry, draft_link);
	entry->draft_generation = generation;
}

void cache_discard(struct script_cache *cache)
{
	struct cached_program *entry;

	LIST_FOREACH(entry, &cache->drafts, draft_link)
		entry->draft_generation = 0;
	LIST_INIT(&cache->drafts);
}

void cache_accept(struct script_cache *cache)
{
	struct cached_program *entry;

	LIST_FOREACH(entry, &cache->drafts, draft_link)
		entry->generation = entry->draft_generation;
	cache_discard(cache);
}
