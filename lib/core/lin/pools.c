/*
 * pools: how many operations of unknown outcome a configuration has spent, and when one has left all that another has.
 *
 * A write stands in for a swap to the same value, because a swap is a write with a condition.  An operation that must
 * happen is as good as an equivalent one from a pool: the configuration that used the former may still have the latter.
 */
#include "lib/core/lin/inside.h"

bool lin_pools_init(struct lin_shape *s, const struct lin_plan *p, struct memory *m)
{
	s->pools = &p->pooled;
	s->pool_words = p->pooled.words;
	if (!MEMORY_NEW(m, s->stand_in, p->pools_count) || !MEMORY_NEW(m, s->strict, s->pool_words) ||
	    !MEMORY_NEW(m, s->padded, s->pool_words) || !MEMORY_NEW(m, s->guarded, s->pool_words * (size_t)64))
		return false;
	for (uint32_t k = 0; k < p->pools_count; k++) {
		const struct search_pool *field = &p->pooled.pool[k];
		struct lin_deed write = { .role = LIN_WRITES, .value = p->pools[k].value };
		uint64_t guard = (field->mask + 1) << field->shift;

		s->stand_in[k] = p->pools[k].role == LIN_SWAPS ? lin_plan_pool(p, &write) : LIN_NO_POOL;
		if (s->stand_in[k] == LIN_NO_POOL)
			s->strict[field->word] |= guard;
		s->guarded[bits_first(field->word, guard)] = k;
	}
	return true;
}

/* What a used and b did not it takes from the pools, to be even with b. */
static bool pad(const struct lin_shape *s, const uint64_t *a, const uint64_t *b)
{
	for (uint32_t w = 0; w < s->words; w++)
		for (uint64_t more = a[lin_used_at(s) + w] & ~b[lin_used_at(s) + w]; more; more &= more - 1) {
			uint32_t k = s->pool_of[bits_first(w, more)];
			const struct search_pool *f = k == LIN_NO_POOL ? NULL : &s->pools->pool[k];

			if (!f || search_pool_spent(f, s->padded) == f->mask)
				return false;
			s->padded[f->word] += UINT64_C(1) << f->shift;
		}
	return true;
}

/* Where a spent more than b, it takes what stands in. */
static bool replace(const struct lin_shape *s, const uint64_t *b, uint32_t w, uint64_t over)
{
	for (; over; over &= over - 1) {
		uint32_t k = s->guarded[bits_first(w, over)];
		const struct search_pool *f = &s->pools->pool[k], *other = &s->pools->pool[s->stand_in[k]];
		uint64_t lacks = search_pool_spent(f, s->padded) - search_pool_spent(f, b);

		if (search_pool_spent(other, s->padded) + lacks > search_pool_spent(other, b))
			return false;
		s->padded[other->word] += lacks << other->shift;
	}
	return true;
}

bool lin_pools_cover(const struct lin_shape *s, const uint64_t *a, const uint64_t *b, bool more)
{
	const uint64_t *a_pools = a + lin_pools_at(s), *b_pools = b + lin_pools_at(s);
	uint64_t exceeds = 0;

	for (uint32_t w = 0; w < s->pool_words; w++) {
		uint64_t over = search_pools_excess(s->pools, a_pools, b_pools, w);

		if (over & s->strict[w])
			return false;
		exceeds |= over;
	}
	if (!exceeds && !more)
		return true;
	memcpy(s->padded, a_pools, s->pool_words * sizeof(*s->padded));
	if (more && !pad(s, a, b))
		return false;
	/* Padding may have gone too far in a strict one. */
	for (uint32_t w = 0; w < s->pool_words; w++) {
		uint64_t over = search_pools_excess(s->pools, s->padded, b_pools, w);

		if ((over & s->strict[w]) || (over && !replace(s, b_pools, w, over)))
			return false;
	}
	return true;
}
