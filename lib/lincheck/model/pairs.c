/* pairs: see pairs.h */
#include "lib/lincheck/model/pairs.h"

#include <assert.h>
#include <string.h>

enum { SLOTS_LEAST = 1024, HEIGHT_MAX = 32 };

void pairs_release(struct pairs *p)
{
	ledger_free(p->ledger, p->pair, p->room * sizeof(*p->pair));
	ledger_free(p->ledger, p->slot, p->slots * sizeof(*p->slot));
}

static uint32_t *slot_of(const struct pairs *p, uint32_t a, uint32_t b)
{
	uint64_t hash = ((uint64_t)a << 32 | b) * UINT64_C(0x9e3779b97f4a7c15);

	return &p->slot[(hash ^ hash >> 32) * UINT64_C(0xbf58476d1ce4e5b9) >> 32 & (p->slots - 1)];
}

static void link(struct pairs *p, uint32_t i)
{
	uint32_t *slot = slot_of(p, p->pair[i].a, p->pair[i].b);

	p->pair[i].next = *slot;
	*slot = i + 1;
}

static bool enlarge_slots(struct pairs *p)
{
	size_t slots = p->slots ? 2 * p->slots : SLOTS_LEAST;
	uint32_t *slot = ledger_resize(p->ledger, NULL, 0, slots * sizeof(*slot));

	if (!slot)
		return false;
	ledger_free(p->ledger, p->slot, p->slots * sizeof(*p->slot));
	memset(slot, 0, slots * sizeof(*slot));
	p->slot = slot;
	p->slots = slots;
	for (uint32_t i = 0; i < p->count; i++)
		link(p, i);
	return true;
}

uint32_t pair_of(struct pairs *p, uint32_t a, uint32_t b)
{
	void *grown;
	uint32_t i;

	if (!a && !b)
		return 0;
	if (a == PAIRS_FULL || b == PAIRS_FULL)
		return PAIRS_FULL;
	if (p->slots)
		for (i = *slot_of(p, a, b); i; i = p->pair[i - 1].next)
			if (p->pair[i - 1].a == a && p->pair[i - 1].b == b)
				return PAIR + i - 1;
	if (p->free) {
		i = p->free - 1;
		p->free = p->pair[i].next;
	} else {
		grown = ledger_grow(p->ledger, p->pair, &p->room, p->count, sizeof(*p->pair));
		if (!grown)
			return PAIRS_FULL;
		p->pair = grown;
		/* All are linked anew where the slots grow: so none may be free then, and this one comes after. */
		if (p->count == p->slots && !enlarge_slots(p))
			return PAIRS_FULL;
		if (p->count == PAIR - 2)
			return PAIRS_FULL;
		i = p->count++;
	}
	p->pair[i].a = a;
	p->pair[i].b = b;
	link(p, i);
	return PAIR + i;
}

/* --- What is still wanted --- */

/* Marks what belongs to it.  ahead: scratch, for as many as there are and one more. */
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

void pairs_keep(struct pairs *p, const uint32_t *roots, uint32_t count)
{
	size_t words = p->count / 64 + 1, room = p->count + (size_t)2;
	uint64_t *marked = ledger_resize(p->ledger, NULL, 0, words * sizeof(*marked));
	uint32_t *ahead = ledger_resize(p->ledger, NULL, 0, room * sizeof(*ahead));

	if (marked && ahead && p->slots) {
		memset(marked, 0, words * sizeof(*marked));
		for (uint32_t i = 0; i < count; i++)
			mark(p, marked, ahead, roots[i]);
		memset(p->slot, 0, p->slots * sizeof(*p->slot));
		p->free = 0;
		for (uint32_t i = 0; i < p->count; i++) {
			if (marked[i / 64] >> (i % 64) & 1) {
				link(p, i);
				continue;
			}
			p->pair[i].next = p->free;
			p->free = i + 1;
		}
	}
	ledger_free(p->ledger, marked, words * sizeof(*marked));
	ledger_free(p->ledger, ahead, room * sizeof(*ahead));
}

/* --- Shelves --- */

uint32_t shelf_get(const struct pairs *p, uint32_t shelf, unsigned height, uint32_t i)
{
	while (height-- && shelf) {
		struct pair pair = pair_at(p, shelf);

		shelf = i >> height & 1 ? pair.b : pair.a;
	}
	return shelf;
}

uint32_t shelf_put(struct pairs *p, uint32_t shelf, unsigned height, uint32_t i, uint32_t element)
{
	uint32_t beside[HEIGHT_MAX];

	assert(height <= HEIGHT_MAX);
	for (unsigned h = height; h--; ) {
		struct pair pair = pair_at(p, shelf);

		beside[h] = i >> h & 1 ? pair.a : pair.b;
		shelf = i >> h & 1 ? pair.b : pair.a;
	}
	for (unsigned h = 0; h < height; h++)
		element = i >> h & 1 ? pair_of(p, beside[h], element) : pair_of(p, element, beside[h]);
	return element;
}

uint32_t shelf_difference(const struct pairs *p, uint32_t a, uint32_t b, unsigned height, bool last)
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

uint32_t shelf_end(const struct pairs *p, uint32_t shelf, unsigned height, bool last)
{
	uint32_t place = 0;

	while (height--) {
		struct pair pair = pair_at(p, shelf);
		bool right = last ? pair.b : !pair.a;

		place |= (uint32_t)right << height;
		shelf = right ? pair.b : pair.a;
	}
	return place;
}
