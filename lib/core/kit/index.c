/* index: see index.h */
#include "lib/core/kit/index.h"

#include <assert.h>

static void put(struct index *x, struct index_slot slot)
{
	uint32_t at = slot.hash;

	while (x->slots[at & (x->room - 1)].id_plus_one)
		at++;
	x->slots[at & (x->room - 1)] = slot;
	x->count++;
}

bool index_add(struct index *x, struct memory *m, uint64_t hash, uint32_t id)
{
	assert(id != INDEX_NONE);
	if (x->count >= x->room / 2) {
		struct index larger = { .room = x->room ? 2 * x->room : 16 };

		if (!larger.room || !MEMORY_NEW(m, larger.slots, larger.room))
			return false;
		for (uint32_t i = 0; i < x->room; i++)
			if (x->slots[i].id_plus_one)
				put(&larger, x->slots[i]);
		memory_free(m, x->slots);
		*x = larger;
	}
	put(x, (struct index_slot){ .hash = (uint32_t)hash, .id_plus_one = id + 1 });
	return true;
}

void index_release(struct index *x, struct memory *m)
{
	memory_free(m, x->slots);
	*x = (struct index){};
}

uint32_t numbering_add(struct numbering *n, struct memory *m, uint64_t key)
{
	uint32_t id = numbering_find(n, key);

	if (id != INDEX_NONE)
		return id;
	if (!MEMORY_RESERVE(m, n->keys, n->room, n->count + 1) || !index_add(&n->index, m, splitmix_mix(key), n->count))
		return INDEX_NONE;
	n->keys[n->count] = key;
	return n->count++;
}

void numbering_release(struct numbering *n, struct memory *m)
{
	index_release(&n->index, m);
	memory_free(m, n->keys);
	*n = (struct numbering){};
}
