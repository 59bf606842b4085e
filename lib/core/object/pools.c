/* pools: operations of unknown outcome that are alike, of which it only matters how many have happened. */
#include "lib/core/object/inside.h"

#include <assert.h>

static uint32_t *find(const struct object_search *s, uint32_t what)
{
	uint32_t i = (uint32_t)((what * UINT64_C(0x9e3779b97f4a7c15)) >> 32) & (s->pool_slots - 1);

	while (s->pool_slot[i] && s->pools[s->pool_slot[i] - 1].what != what)
		i = (i + 1) & (s->pool_slots - 1);
	return &s->pool_slot[i];
}

const struct object_pool *object_pool_find(const struct object_search *s, uint32_t what)
{
	uint32_t found = s->pool_slots ? *find(s, what) : 0;

	return found ? &s->pools[found - 1] : NULL;
}

static bool is_pooled(const struct object_op *op)
{
	return op->maybe && op->what != OBJECT_IDLE && !op->sees;
}

static bool gather(struct object_search *s)
{
	for (uint32_t i = 0; i < s->count; i++) {
		uint32_t *at;

		if (!is_pooled(&s->ops[i]))
			continue;
		at = find(s, s->ops[i].what);
		if (!*at) {
			if (!OBJECT_ROOM(s->memory, s->pools, s->pools_count, s->pools_room))
				return false;
			s->pools[s->pools_count] = (struct object_pool){ .what = s->ops[i].what };
			*at = ++s->pools_count;
		}
		s->pools[*at - 1].count++;
		s->pool_of[i] = *at - 1;
	}
	return true;
}

/* Fields do not go over the end of a word. */
static void lay_out_fields(struct object_search *s)
{
	uint32_t bit = 64, words = 0, first = 0;

	for (uint32_t k = 0; k < s->pools_count; k++) {
		struct object_pool *p = &s->pools[k];
		uint32_t bits = 1;

		while (p->count >> bits)
			bits++;
		if (bit + bits + 1 > 64) {
			words++;
			bit = 0;
		}
		p->word = words - 1;
		p->shift = bit;
		p->mask = (UINT64_C(1) << bits) - 1;
		p->first = first;
		first += p->count;
		bit += bits + 1;
	}
	s->shape.pool_words = words;
}

static void place(struct object_search *s)
{
	for (uint32_t k = 0; k < s->pools_count; k++) {
		const struct object_pool *p = &s->pools[k];

		s->shape.over[p->word] |= (p->mask + 1) << p->shift;
	}
	for (uint32_t i = 0; i < s->count; i++) {
		struct object_pool *p = &s->pools[s->pool_of[i]];

		if (is_pooled(&s->ops[i]))
			s->pool_ops[p->first + p->called++] = i;
	}
	for (uint32_t k = 0; k < s->pools_count; k++)
		s->pools[k].called = 0;
}

bool object_pools_init(struct object_search *s)
{
	uint32_t pooled = 0, slots = 2;

	for (uint32_t i = 0; i < s->count; i++)
		pooled += is_pooled(&s->ops[i]);
	s->pooled = pooled;
	if (!pooled)
		return true;
	while (slots < 2 * pooled)
		slots *= 2;
	s->pool_slot = object_zeros(s->memory, slots, sizeof(*s->pool_slot));
	s->pool_slots = slots;
	s->pool_of = object_zeros(s->memory, s->count, sizeof(*s->pool_of));
	s->pool_ops = object_zeros(s->memory, pooled, sizeof(*s->pool_ops));
	if (!s->pool_slot || !s->pool_of || !s->pool_ops || !gather(s))
		return false;
	lay_out_fields(s);
	s->shape.over = object_zeros(s->memory, s->shape.pool_words, sizeof(*s->shape.over));
	if (s->shape.over)
		place(s);
	return s->shape.over;
}
