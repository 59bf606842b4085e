/*
 * configs: which configurations a search keeps.
 *
 * A configuration covers another of the same state if the same changing operations have happened in both, at least the
 * same observing ones have happened, and no more of any pool is spent.  The state and the changing operations are the
 * hash.
 *
 * Where many operations are in flight or of unknown outcome, nearly all configurations have used operations sooner than
 * necessary.  So a narrow search prefers those that have spent and used least.
 */
#include "cmd/lincheck/core/object/inside.h"

/* Weights against 1 for a used operation, which had to happen anyway. */
enum {
	SPENT_WEIGHT = 8,
	UNSEEN_WEIGHT = 4,              /* an observing operation that has not yet seen its state */
};

static inline uint64_t hash(const void *search, const uint64_t *config)
{
	const struct object_search *s = search;
	uint64_t h = search_hash_state(config);

	for (uint32_t w = 0; w < s->shape.words; w++)
		h = search_hash_word(h, config[CONFIG_BODY + w] & ~s->sees[w]);
	return h;
}

static inline bool covers(const void *search, const uint64_t *a, const uint64_t *b)
{
	const struct object_search *s = search;

	for (uint32_t w = 0; w < s->shape.words; w++) {
		uint64_t a_done = a[CONFIG_BODY + w], b_done = b[CONFIG_BODY + w];

		if ((b_done & ~a_done) || (a_done & ~b_done & ~s->sees[w]))
			return false;
	}
	for (uint32_t w = 0; w < s->pools.words; w++)
		if (search_pools_excess(&s->pools, a + s->shape.pools, b + s->shape.pools, w))
			return false;
	return true;
}

bool object_configs_add(const struct object_search *s, struct search_set *set, const uint64_t *config)
{
	static const struct search_rule rule = { .hash = hash, .covers = covers };

	return search_set_add(set, &rule, s, config, nullptr);
}

uint64_t object_score(const void *search, const uint64_t *config)
{
	const struct object_search *s = search;
	uint64_t score = SPENT_WEIGHT * (uint64_t)config_spent(config);

	for (uint32_t w = 0; w < s->shape.words; w++) {
		for (uint64_t done = config[CONFIG_BODY + w] & ~s->sees[w]; done; done &= done - 1)
			score++;
		for (uint64_t unseen = s->sees[w] & ~config[CONFIG_BODY + w]; unseen; unseen &= unseen - 1)
			score += UNSEEN_WEIGHT;
	}
	return score;
}
