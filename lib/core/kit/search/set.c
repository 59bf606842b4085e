/* search/set: see set.h */
#include "lib/core/kit/search/set.h"

enum {
	BUCKETS_MIN = 16,
	GRADES = 256,                   /* scores further than this from the best count as equal */
};

/* A search clears its sets at each return, so the table shrinks to what the last return needed. */
void search_set_clear(struct search_set *set)
{
	while (set->buckets > BUCKETS_MIN && set->buckets > 4 * (uint64_t)set->count)
		set->buckets /= 2;
	if (set->buckets)
		memset(set->bucket, 0, set->buckets * sizeof(*set->bucket));
	set->count = set->live = 0;
}

bool search_set_reserve(struct search_set *set, uint32_t count)
{
	return MEMORY_RESERVE_SIZE(set->memory, set->configs, set->room, count, set->stride * sizeof(*set->configs));
}

bool search_set_grow(struct search_set *set, const struct search_rule *rule, const void *context)
{
	uint32_t buckets = set->buckets ? 2 * set->buckets : BUCKETS_MIN;
	const uint64_t *config;

	if (!MEMORY_RESERVE(set->memory, set->next, set->next_room, set->count + (size_t)1) ||
	    !search_set_reserve(set, set->count + 1))
		return false;
	if (set->live < set->buckets)
		return true;
	if (!buckets || !MEMORY_RESERVE(set->memory, set->bucket, set->bucket_room, buckets))
		return false;
	set->buckets = buckets;
	memset(set->bucket, 0, buckets * sizeof(*set->bucket));
	for (uint32_t i = 0; (config = search_set_next(set, &i)); ) {
		uint32_t *head = &set->bucket[rule->hash(context, config) >> 32 & (buckets - 1)];

		set->next[i - 1] = *head;
		*head = i;
	}
	return true;
}

bool search_set_copy(struct search_set *to, const struct search_set *from)
{
	const uint64_t *config;
	uint32_t count = 0;

	if (!search_set_reserve(to, from->live))
		return false;
	for (uint32_t i = 0; (config = search_set_next(from, &i)); )
		memcpy(search_set_at(to, count++), config, from->stride * sizeof(*config));
	to->count = to->live = count;
	return true;
}

bool search_set_narrow(struct search_set *set, uint32_t width, search_score *score, const void *context)
{
	uint32_t *grade = set->next, of_grade[GRADES], worst = 0, left = width;
	uint64_t best = UINT64_MAX, *config;

	if (!width || set->live <= width)
		return false;
	memset(of_grade, 0, sizeof(of_grade));
	for (uint32_t i = 0; (config = search_set_next(set, &i)); ) {
		uint64_t points = score(context, config);

		best = points < best ? points : best;
	}
	for (uint32_t i = 0; (config = search_set_next(set, &i)); ) {
		uint64_t behind = score(context, config) - best;

		grade[i - 1] = behind < GRADES ? (uint32_t)behind : GRADES - 1;
		of_grade[grade[i - 1]]++;
	}
	/* All that are better than `worst` stay, and the first `left` of that grade. */
	while (of_grade[worst] <= left)
		left -= of_grade[worst++];
	for (uint32_t i = 0; (config = search_set_next(set, &i)); ) {
		if (grade[i - 1] == worst && left)
			left--;
		else if (grade[i - 1] >= worst)
			config[CONFIG_HEADER] |= CONFIG_DROPPED;
	}
	set->live = width;
	return true;
}
