/*
 * index: a hash table from hashes to ids, for items that the caller stores and compares.
 *
 *     uint32_t id;
 *     for (struct index_probe p = index_probe(&x, hash); index_next(&p, &id); )
 *             if (equal(&items[id], wanted))
 *                     return id;
 *
 * The table uses linear probing and is at most half full.  It never shows its order, so results do not depend on the
 * hashes.
 */
#ifndef KIT_INDEX_H
#define KIT_INDEX_H

#include "lib/core/kit/memory.h"
#include "lib/core/kit/splitmix.h"

#define INDEX_NONE UINT32_MAX

/* All zero is an empty index.  The slots belong to the memory that index_add is given. */
struct index {
	struct index_slot {
		uint32_t hash, id_plus_one;
	} *slots;
	uint32_t count, room;
};

/* Valid until the index changes. */
struct index_probe {
	const struct index *index;
	uint32_t hash, at;
};

/* The index uses the low bits of `hash`: pass integers through splitmix_mix. */
static inline struct index_probe index_probe(const struct index *x, uint64_t hash)
{
	return (struct index_probe){ .index = x, .hash = (uint32_t)hash, .at = (uint32_t)hash };
}

/* Yields the next id that was added with the probe's hash. */
static inline bool index_next(struct index_probe *p, uint32_t *id)
{
	while (p->index->room) {
		struct index_slot slot = p->index->slots[p->at++ & (p->index->room - 1)];

		*id = slot.id_plus_one - 1;
		if (!slot.id_plus_one || slot.hash == p->hash)
			return slot.id_plus_one;
	}
	return false;
}

/* Adds an id below INDEX_NONE.  Returns false, with the index unchanged, if memory runs out. */
[[nodiscard]]
bool index_add(struct index *, struct memory *, uint64_t hash, uint32_t id);
void index_release(struct index *, struct memory *);

/* Numbers 64-bit keys from 0, in the order of their first appearance.  All zero is an empty numbering. */
struct numbering {
	struct index index;
	uint64_t *keys;                 /* by number */
	uint32_t count, room;
};

/* Returns the number of the key, or INDEX_NONE if the key has none. */
static inline uint32_t numbering_find(const struct numbering *n, uint64_t key)
{
	uint32_t id;

	for (struct index_probe p = index_probe(&n->index, splitmix_mix(key)); index_next(&p, &id); )
		if (n->keys[id] == key)
			return id;
	return INDEX_NONE;
}

/* Returns the number of the key, which is the old count if the key is new, or INDEX_NONE if memory runs out. */
[[nodiscard]]
uint32_t numbering_add(struct numbering *, struct memory *, uint64_t key);
void numbering_release(struct numbering *, struct memory *);

#endif
