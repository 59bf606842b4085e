/*
 * configs: which configurations a search keeps.
 *
 * If one configuration covers another, both have the same state and the same swaps and deletes have happened: that is
 * the hash.
 *
 * Where many operations are in flight or of unknown outcome, nearly all configurations have used operations sooner than
 * necessary.  So a narrow search prefers those that have spent and used least.
 */
#include "lib/core/lin/inside.h"

enum { SPENT_WEIGHT = 8 };              /* against 1 for a used operation, which had to happen anyway */

static inline uint64_t hash(const void *shape, const uint64_t *config)
{
	const struct lin_shape *s = shape;
	uint64_t h = search_hash_state(config);

	for (uint32_t w = 0; w < s->words; w++)
		h = search_hash_word(h, config[lin_used_at(s) + w] & s->hard[w]);
	return h;
}

static inline bool covers(const void *shape, const uint64_t *a, const uint64_t *b)
{
	const struct lin_shape *s = shape;
	uint64_t unsettled = 0, more = 0;

	for (size_t w = CONFIG_BODY; w < lin_used_at(s); w++) {
		unsettled |= b[w] & ~a[w];
		more |= a[w + s->words] & ~b[w + s->words];
	}
	if (unsettled || (more && !s->pool_words))
		return false;
	return !s->pool_words || lin_pools_cover(s, a, b, more);
}

bool lin_configs_add(const struct lin_shape *s, struct search_set *set, const uint64_t *config, uint64_t *steps)
{
	static const struct search_rule rule = { .hash = hash, .covers = covers };

	return search_set_add(set, &rule, s, config, steps);
}

uint64_t lin_score(const void *shape, const uint64_t *config)
{
	const struct lin_shape *s = shape;
	uint64_t score = SPENT_WEIGHT * (uint64_t)config_spent(config);

	for (uint32_t w = 0; w < s->words; w++)
		for (uint64_t used = config[lin_used_at(s) + w]; used; used &= used - 1)
			score++;
	return score;
}
