/*
 * configs: sets of configurations, of which none covers another.
 *
 * One covers another of the same state in which the same has happened that changes it, if at least the same has been seen and no
 * more of any pool is spent.  State and what changed it pick the bucket, so only those in it are looked at.
 */
#include "lib/core/object/inside.h"

#include <string.h>

enum { BUCKETS_LEAST = 16 };

void object_configs_release(struct object_configs *set)
{
	if (!set->memory)
		return;
	object_drop(set->memory, set->at, set->room, set->shape->stride * sizeof(*set->at));
	object_drop(set->memory, set->next, set->next_room, sizeof(*set->next));
	object_drop(set->memory, set->bucket, set->buckets, sizeof(*set->bucket));
	*set = (struct object_configs){ 0 };
}

/* Only the buckets that were used are emptied: there may be many more. */
void object_configs_clear(struct object_configs *set)
{
	if (set->count < set->buckets / 8) {
		object_drop(set->memory, set->bucket, set->buckets, sizeof(*set->bucket));
		set->bucket = NULL;
		set->buckets = 0;
	} else if (set->buckets) {
		memset(set->bucket, 0, set->buckets * sizeof(*set->bucket));
	}
	set->count = set->live = 0;
}

static uint32_t bucket_of(const struct object_configs *set, const uint64_t *config)
{
	const struct object_shape *s = set->shape;
	uint64_t hash = (config[OBJECT_STATE] + 1) * UINT64_C(0x9e3779b97f4a7c15);

	for (uint32_t w = 0; w < s->words; w++) {
		hash ^= (config[OBJECT_DONE + w] & ~s->sees[w]) + (hash >> 31);
		hash *= UINT64_C(0xbf58476d1ce4e5b9);
	}
	return (uint32_t)(hash >> 32) & (set->buckets - 1);
}

static void link(struct object_configs *set, uint32_t i)
{
	uint32_t b = bucket_of(set, object_config(set, i));

	set->next[i] = set->bucket[b];
	set->bucket[b] = i + 1;
}

static bool make_room(struct object_configs *set)
{
	uint32_t buckets = set->buckets ? 2 * set->buckets : BUCKETS_LEAST, *bucket;

	if (set->count == set->room &&
	    !object_more(set->memory, &set->at, &set->room, set->shape->stride * sizeof(*set->at)))
		return false;
	if (!OBJECT_ROOM(set->memory, set->next, set->count, set->next_room))
		return false;
	if (set->live < set->buckets)
		return true;
	bucket = object_zeros(set->memory, buckets, sizeof(*bucket));
	if (!bucket)
		return false;
	object_drop(set->memory, set->bucket, set->buckets, sizeof(*bucket));
	set->bucket = bucket;
	set->buckets = buckets;
	for (uint32_t i = 0; i < set->count; i++)
		if (!object_gone(object_config(set, i)))
			link(set, i);
	return true;
}

static bool covers(const struct object_shape *s, const uint64_t *a, const uint64_t *b)
{
	const uint64_t *a_pool = a + OBJECT_DONE + s->words, *b_pool = b + OBJECT_DONE + s->words;

	if (a[OBJECT_STATE] != b[OBJECT_STATE])
		return false;
	for (uint32_t w = 0; w < s->words; w++) {
		uint64_t a_done = a[OBJECT_DONE + w], b_done = b[OBJECT_DONE + w];

		if ((b_done & ~a_done) || (a_done & ~b_done & ~s->sees[w]))
			return false;
	}
	for (uint32_t w = 0; w < s->pool_words; w++)
		if (~((b_pool[w] | s->over[w]) - a_pool[w]) & s->over[w])
			return false;
	return true;
}

enum object_added object_configs_add(struct object_configs *set, const uint64_t *config)
{
	uint32_t *link_to;

	if (!make_room(set))
		return OBJECT_ADD_FAILED;
	link_to = &set->bucket[bucket_of(set, config)];
	while (*link_to) {
		uint64_t *other = object_config(set, *link_to - 1);

		if (covers(set->shape, other, config))
			return OBJECT_COVERED;
		if (covers(set->shape, config, other)) {
			other[OBJECT_END] |= OBJECT_GONE;
			set->live--;
			*link_to = set->next[*link_to - 1];
			continue;
		}
		link_to = &set->next[*link_to - 1];
	}
	memcpy(object_config(set, set->count), config, set->shape->stride * sizeof(*config));
	set->next[set->count] = 0;
	*link_to = ++set->count;
	set->live++;
	return OBJECT_ADDED;
}
