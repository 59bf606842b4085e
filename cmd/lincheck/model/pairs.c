/* pairs: see pairs.h */
#include "cmd/lincheck/model/pairs.h"

#include <assert.h>
#include <string.h>

enum { HEIGHT_MAX = 32 };

static uint64_t hash_of(uint32_t a, uint32_t b)
{
	return splitmix_mix((uint64_t)a << 32 | b);
}

uint32_t pair_of(struct pairs *p, uint32_t a, uint32_t b)
{
	uint32_t i;

	if (!a && !b)
		return 0;
	if (a == PAIRS_FULL || b == PAIRS_FULL)
		return PAIRS_FULL;
	for (struct index_probe probe = index_probe(&p->index, hash_of(a, b)); index_next(&probe, &i); )
		if (p->pair[i].a == a && p->pair[i].b == b)
			return PAIR + i;
	i = p->free ? p->free - 1 : p->count;
	if (i == PAIR - 2 || !MEMORY_RESERVE(p->memory, p->pair, p->room, i + 1) ||
	    !index_add(&p->index, p->memory, hash_of(a, b), i))
		return PAIRS_FULL;
	if (p->free)
		p->free = p->pair[i].a;
	else
		p->count++;
	p->pair[i] = (struct pair){ a, b };
	return PAIR + i;
}

/* --- Garbage collection --- */

/* Marks the pairs that the root reaches.  `ahead` is a stack with room for all pairs and two more. */
static void mark(const struct pairs *p, uint64_t *marked, uint32_t *ahead, uint32_t root)
{
	uint32_t n = 0;

	ahead[n++] = root;
	while (n) {
		uint32_t number = ahead[--n], i = number - PAIR;

		if (number < PAIR || marked[i / 64] >> (i % 64) & 1)
			continue;
		marked[i / 64] |= UINT64_C(1) << (i % 64);
		ahead[n++] = p->pair[i].a;
		ahead[n++] = p->pair[i].b;
	}
}

/* Frees the pairs that are not marked.  The index is refilled in place, so it needs no memory. */
static void sweep(struct pairs *p, const uint64_t *marked)
{
	memset(p->index.slots, 0, p->index.room * sizeof(*p->index.slots));
	p->index.count = p->free = 0;
	for (uint32_t i = 0; i < p->count; i++) {
		if (marked[i / 64] >> (i % 64) & 1) {
			bool added = index_add(&p->index, p->memory, hash_of(p->pair[i].a, p->pair[i].b), i);

			assert(added);
			continue;
		}
		p->pair[i].a = p->free;
		p->free = i + 1;
	}
}

void pairs_keep(struct pairs *p, const uint32_t *roots, uint32_t count)
{
	struct memory scratch = { .parent = p->memory };
	uint64_t *marked;
	uint32_t *ahead;

	if (p->count && MEMORY_NEW(&scratch, marked, p->count / 64 + 1) && MEMORY_NEW(&scratch, ahead, p->count + 2)) {
		for (uint32_t i = 0; i < count; i++)
			mark(p, marked, ahead, roots[i]);
		sweep(p, marked);
	}
	memory_release(&scratch);
}

/* --- Persistent arrays --- */

uint32_t parray_get(const struct pairs *p, uint32_t array, unsigned height, uint32_t i)
{
	while (height-- && array) {
		struct pair pair = pair_at(p, array);

		array = i >> height & 1 ? pair.b : pair.a;
	}
	return array;
}

uint32_t parray_put(struct pairs *p, uint32_t array, unsigned height, uint32_t i, uint32_t element)
{
	uint32_t beside[HEIGHT_MAX];

	assert(height <= HEIGHT_MAX);
	for (unsigned h = height; h--; ) {
		struct pair pair = pair_at(p, array);

		beside[h] = i >> h & 1 ? pair.a : pair.b;
		array = i >> h & 1 ? pair.b : pair.a;
	}
	for (unsigned h = 0; h < height; h++)
		element = i >> h & 1 ? pair_of(p, beside[h], element) : pair_of(p, element, beside[h]);
	return element;
}

uint32_t parray_difference(const struct pairs *p, uint32_t a, uint32_t b, unsigned height, bool last)
{
	uint32_t place = 0;

	while (height--) {
		struct pair in_a = pair_at(p, a), in_b = pair_at(p, b);
		bool right = last ? in_a.b != in_b.b : in_a.a == in_b.a;

		place |= (uint32_t)right << height;
		a = right ? in_a.b : in_a.a;
		b = right ? in_b.b : in_b.a;
	}
	return place;
}

uint32_t parray_end(const struct pairs *p, uint32_t array, unsigned height, bool last)
{
	uint32_t place = 0;

	while (height--) {
		struct pair pair = pair_at(p, array);
		bool right = last ? pair.b : !pair.a;

		place |= (uint32_t)right << height;
		array = right ? pair.b : pair.a;
	}
	return place;
}
