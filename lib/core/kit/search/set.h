/*
 * search/set: configurations, and sets of them that omit the redundant ones.
 *
 * A configuration summarizes one order of the operations so far.  It is an array of 64-bit words:
 *
 *     [CONFIG_STATE]       the state of the object
 *     [CONFIG_HEADER]      bits 0-31: its end in the trail; 32-61: its spent operations of unknown outcome; two flags
 *     [CONFIG_BODY ...]    words that the checker defines
 *
 * Configuration a covers configuration b if every continuation of b is also one of a.  The checker supplies that rule.
 *
 * Invariants:
 * - A set rejects a configuration only if one of its members covers it, and drops a member only for one that covers it.
 *   So a set loses no order, except in search_set_narrow.
 * - A configuration keeps its index until the set is cleared.  A dropped one stays in place and is flagged, so a loop
 *   may add to the set over which it runs.  Adding can move the array, unless search_set_reserve has made room.
 * - Indexes follow the order of insertion.
 */
#ifndef KIT_SEARCH_SET_H
#define KIT_SEARCH_SET_H

#include "lib/core/kit/memory.h"
#include "lib/core/kit/splitmix.h"

#include <string.h>

enum { CONFIG_STATE, CONFIG_HEADER, CONFIG_BODY };
#define CONFIG_SPENT_ONE (UINT64_C(1) << 32)
#define CONFIG_SPENT_MAX ((UINT32_C(1) << 30) - 1)
#define CONFIG_VISITED (UINT64_C(1) << 62)      /* a flag for the checker's own use */
#define CONFIG_DROPPED (UINT64_C(1) << 63)

static inline bool config_dropped(const uint64_t *config)
{
	return config[CONFIG_HEADER] & CONFIG_DROPPED;
}

static inline uint32_t config_spent(const uint64_t *config)
{
	return config[CONFIG_HEADER] >> 32 & CONFIG_SPENT_MAX;
}

/* A set with only `memory` and `stride` filled in is empty. */
struct search_set {
	struct memory *memory;
	uint32_t stride;                /* words per configuration */
	uint32_t limit;                 /* the maximum of `count`; 0: none */
	uint32_t count, live;           /* with and without the dropped configurations */
	uint64_t *configs;
	uint32_t *bucket, *next;        /* hash chains of indexes + 1 */
	uint32_t buckets, room, bucket_room, next_room;
};

/* The rule of covering.  Declare it `static const`: the compiler then inlines its functions. */
struct search_rule {
	/* Must be equal for two configurations of which one covers the other.  The set uses the high half. */
	uint64_t (*hash)(const void *context, const uint64_t *config);
	/* True if a covers b.  The set calls it only for equal states. */
	bool (*covers)(const void *context, const uint64_t *a, const uint64_t *b);
	bool never_drops;               /* members stay even if a later configuration covers them */
};

/* A hash starts from the state, and takes in further words one by one. */
static inline uint64_t search_hash_state(const uint64_t *config)
{
	return (config[CONFIG_STATE] + 1) * SPLITMIX_GAMMA;
}

static inline uint64_t search_hash_word(uint64_t hash, uint64_t word)
{
	return (hash ^ (word + (hash >> 31))) * UINT64_C(0xbf58476d1ce4e5b9);
}

/* Subtracts a cost from a budget of steps, down to 0: work that has started is always finished. */
static inline void search_spend(uint64_t *steps, uint64_t cost)
{
	*steps -= cost < *steps ? cost : *steps;
}

static inline uint64_t *search_set_at(const struct search_set *set, uint32_t i)
{
	return set->configs + (size_t)i * set->stride;
}

/* Returns the first live configuration from index *i on and moves *i past it, or returns nullptr. */
static inline uint64_t *search_set_next(const struct search_set *set, uint32_t *i)
{
	while (*i < set->count)
		if (!config_dropped(search_set_at(set, (*i)++)))
			return search_set_at(set, *i - 1);
	return nullptr;
}

void search_set_clear(struct search_set *);
/* Makes room for `count` configurations.  Returns false if memory runs out, as do the next two functions. */
[[nodiscard]]
bool search_set_reserve(struct search_set *, uint32_t count);
/* Prepares the set for one more configuration; for search_set_add. */
[[nodiscard]]
bool search_set_grow(struct search_set *, const struct search_rule *, const void *context);
/* Replaces the contents of `to` with the live configurations of `from`.  Clear `to` before adding to it. */
[[nodiscard]]
bool search_set_copy(struct search_set *to, const struct search_set *from);

/* Lower scores are better. */
typedef uint64_t search_score(const void *context, const uint64_t *config);
/*
 * Drops all but the `width` best configurations (0: keeps all); among equals the earlier ones stay.  Returns true if it
 * dropped any.  Clear the set before adding to it.
 */
bool search_set_narrow(struct search_set *, uint32_t width, search_score *, const void *context);

/*
 * Adds a copy of `config` unless a member covers it, and drops the members that it covers.  Returns the copy or the
 * covering member, or nullptr if memory or `limit` is exhausted.  Comparisons are charged to `steps` unless that is nullptr.
 * `config` may be a draft that the caller has built in reserved room, at index `count`.
 */
[[gnu::always_inline, nodiscard]]
static inline uint64_t *search_set_add(struct search_set *set, const struct search_rule *rule, const void *context,
				       const uint64_t *config, uint64_t *steps)
{
	uint64_t comparisons = 0, *copy;
	uint32_t *link;

	if ((set->count >= set->room || set->count >= set->next_room || set->live >= set->buckets) &&
	    !search_set_grow(set, rule, context))
		return nullptr;
	for (link = &set->bucket[rule->hash(context, config) >> 32 & (set->buckets - 1)]; *link; ) {
		uint64_t *member = search_set_at(set, *link - 1);

		comparisons++;
		if (member[CONFIG_STATE] == config[CONFIG_STATE]) {
			if (rule->covers(context, member, config))
				break;
			if (!rule->never_drops && rule->covers(context, config, member)) {
				member[CONFIG_HEADER] |= CONFIG_DROPPED;
				set->live--;
				*link = set->next[*link - 1];
				continue;
			}
		}
		link = &set->next[*link - 1];
	}
	if (steps)
		search_spend(steps, comparisons / 8);
	if (*link)
		return search_set_at(set, *link - 1);
	if (set->limit && set->count == set->limit)
		return nullptr;
	copy = search_set_at(set, set->count);
	set->next[set->count] = 0;
	*link = ++set->count;
	set->live++;
	return copy == config ? copy : memcpy(copy, config, set->stride * sizeof(*config));
}

#endif
