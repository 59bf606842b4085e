/* cache: see cache.h */
#include "cmd/kv-redis/commands/script/cache.h"
#include "lib/base/err.h"
#include "cmd/kv-redis/data/keyed_hash.h"
#include "lib/base/os/headroom.h"

#include <stdlib.h>

enum { ASSURED_BYTES = 1 << 20 };       /* even without headroom */

static size_t bucket_of(const struct digest *digest)
{
	return keyed_hash((struct wire_text){ digest->hex, DIGEST_DIGITS }) % CACHE_BUCKETS;
}

struct cached_program *cache_find(struct script_cache *cache, const struct digest *digest)
{
	struct cached_program *entry;

	LINKED_EACH(entry, &cache->buckets[bucket_of(digest)], bucket_link) {
		if (strcmp(entry->program.digest.hex, digest->hex))
			continue;
		linked_queue_remove(&cache->by_use, &entry->use_link);
		linked_queue_append(&cache->by_use, &entry->use_link);
		return entry;
	}
	return nullptr;
}

static void evict(struct script_cache *cache, struct cached_program *entry)
{
	size_t bytes = entry->program.image->bytes;

	linked_queue_remove(&cache->by_use, &entry->use_link);
	linked_list_remove(&entry->bucket_link);
	if (entry->draft_generation)
		linked_list_remove(&entry->draft_link);
	cache->bytes -= bytes;
	free(entry->program.image);
	free(entry);
	headroom_note_freed(bytes);
}

struct cached_program *cache_add(struct script_cache *cache, const struct program *program)
{
	struct cached_program *entry = must_calloc(1, sizeof(*entry));
	struct cached_program *oldest = LINKED_FIRST(&cache->by_use, struct cached_program, use_link);
	size_t limit = headroom_admits(HEADROOM_CONNECTION, program->image->bytes) ? REDIS_SCRIPT_CACHE_BYTES_MAX : ASSURED_BYTES;

	entry->program = *program;
	cache->bytes += program->image->bytes;
	while (oldest && cache->bytes > limit) {
		struct cached_program *next = LINKED_NEXT(oldest, use_link);

		evict(cache, oldest);
		oldest = next;
	}
	linked_queue_append(&cache->by_use, &entry->use_link);
	linked_list_prepend(&cache->buckets[bucket_of(&program->digest)], &entry->bucket_link);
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
		linked_list_prepend(&cache->drafts, &entry->draft_link);
	entry->draft_generation = generation;
}

void cache_discard(struct script_cache *cache)
{
	struct cached_program *entry;

	LINKED_EACH(entry, &cache->drafts, draft_link)
		entry->draft_generation = 0;
	cache->drafts = (struct linked_list){};
}

void cache_accept(struct script_cache *cache)
{
	struct cached_program *entry;

	LINKED_EACH(entry, &cache->drafts, draft_link)
		entry->generation = entry->draft_generation;
	cache_discard(cache);
}
