/* distinct_memory: counted memory, a sort, and numbers for values. */
#include "lib/core/object/distinct_inside.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

enum { DIGIT_BITS = 11, DIGITS = 1 << DIGIT_BITS };

void *distinct_array(struct distinct_memory *m, size_t count, size_t each)
{
	struct distinct_block *b;
	size_t bytes;

	assert(each > 0 && count <= SIZE_MAX / 2 / each);
	bytes = sizeof(*b) + count * each;
	b = m->max && bytes > m->max - m->now ? NULL : calloc(1, bytes);
	if (!b)
		return NULL;
	m->now += bytes;
	b->next = m->blocks;
	m->blocks = b;
	return b + 1;
}

void distinct_memory_release(struct distinct_memory *m)
{
	while (m->blocks) {
		struct distinct_block *next = m->blocks->next;

		free(m->blocks);
		m->blocks = next;
	}
}

/* --- Sorting, by digits from the lowest --- */

static inline uint64_t key(const void *keys, size_t stride, uint32_t item)
{
	uint64_t k;

	memcpy(&k, (const char *)keys + item * stride, sizeof(k));
	return k;
}

bool distinct_sort(struct distinct_memory *m, const void *keys, size_t stride, uint32_t *items, uint32_t count)
{
	uint32_t *from = items, *to = distinct_array(m, count, sizeof(*to)), *turn;
	uint64_t differ = 0;

	if (!to)
		return false;
	for (uint32_t i = 1; i < count; i++)
		differ |= key(keys, stride, items[i]) ^ key(keys, stride, items[0]);
	for (int shift = 0; shift < 64 && differ >> shift; shift += DIGIT_BITS) {
		uint32_t start[DIGITS + 1] = { 0 };

		if (!(differ >> shift & (DIGITS - 1)))
			continue;
		for (uint32_t i = 0; i < count; i++)
			start[(key(keys, stride, from[i]) >> shift & (DIGITS - 1)) + 1]++;
		for (uint32_t d = 1; d < DIGITS; d++)
			start[d] += start[d - 1];
		for (uint32_t i = 0; i < count; i++)
			to[start[key(keys, stride, from[i]) >> shift & (DIGITS - 1)]++] = from[i];
		turn = from;
		from = to;
		to = turn;
	}
	if (from != items)
		memcpy(items, from, count * sizeof(*items));
	return true;
}

/* --- Numbers for values --- */

static uint32_t *slot_of(const struct distinct_names *n, uint32_t value)
{
	uint32_t at = (uint32_t)(value * UINT64_C(0x9e3779b97f4a7c15) >> 32) & (n->slots - 1);

	while (n->slot[at] && n->value[n->slot[at] - 1] != value)
		at = (at + 1) & (n->slots - 1);
	return &n->slot[at];
}

bool distinct_names_init(struct distinct_names *n, struct distinct_memory *m, uint32_t room)
{
	*n = (struct distinct_names){ .slots = 2 };
	while (n->slots < 2 * (uint64_t)room)
		n->slots *= 2;
	n->slot = distinct_array(m, n->slots, sizeof(*n->slot));
	n->value = distinct_array(m, room, sizeof(*n->value));
	return n->slot && n->value;
}

uint32_t distinct_names_add(struct distinct_names *n, uint32_t value)
{
	uint32_t *slot = slot_of(n, value);

	if (!*slot) {
		n->value[n->count] = value;
		*slot = ++n->count;
	}
	return *slot - 1;
}

uint32_t distinct_names_find(const struct distinct_names *n, uint32_t value)
{
	uint32_t slot = *slot_of(n, value);

	return slot ? slot - 1 : DISTINCT_NONE;
}

/* --- Results --- */

bool distinct_result_new(struct distinct_result *r, struct distinct_memory *m, uint32_t room)
{
	size_t bytes = ((size_t)room + !room) * sizeof(*r->at);

	r->at = m->max && bytes > m->max - m->now ? NULL : calloc(1, bytes);
	m->now += r->at ? bytes : 0;
	return r->at;
}

enum distinct_verdict distinct_blamed(const struct distinct_op *ops, uint32_t count, const bool *blamed, struct distinct_memory *m,
				      struct distinct_result *r)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < count; i++)
		n += blamed[i];
	if (!distinct_result_new(r, m, n))
		return DISTINCT_NO_MEMORY;
	for (uint32_t i = 0; i < count; i++)
		if (blamed[i])
			r->at[r->count++] = i;
	if (distinct_sort(m, &ops->called, sizeof(*ops), r->at, r->count))
		return DISTINCT_NO;
	distinct_release(r);
	return DISTINCT_NO_MEMORY;
}

void distinct_release(struct distinct_result *r)
{
	free(r->at);
	*r = (struct distinct_result){ .bytes_max = r->bytes_max };
}
