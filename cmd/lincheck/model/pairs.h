/*
 * pairs: hash-consed pairs of numbers, from which the models build their states.  Each pair is stored once, so equal
 * structures have equal numbers, and states share their common parts.
 *
 * A plain number is less than PAIR; the number of a pair is at least PAIR.  0 is empty, and is also the pair (0, 0).
 *
 *     stack               (top, the rest)
 *     persistent array    a complete binary tree of pairs whose leaves are the elements
 */
#ifndef MODEL_PAIRS_H
#define MODEL_PAIRS_H

#include "lib/core/kit/index.h"

#define PAIR (UINT32_C(1) << 31)
#define PAIRS_FULL UINT32_MAX                   /* no memory */

struct pair { uint32_t a, b; };

struct pairs {
	struct memory *memory;          /* owns all of it */
	struct pair *pair;
	struct index index;             /* of those in use */
	uint32_t count, room;
	uint32_t free;                  /* the first unused pair, as index + 1; its `a` links the next */
};

uint32_t pair_of(struct pairs *, uint32_t a, uint32_t b);
static inline struct pair pair_at(const struct pairs *p, uint32_t number)
{
	return number ? p->pair[number - PAIR] : (struct pair){};
}

/* Frees the pairs that the roots do not reach.  Does nothing if there is no memory for the marking. */
void pairs_keep(struct pairs *, const uint32_t *roots, uint32_t count);

/* A persistent array has 2^height elements.  parray_put returns a new array and leaves the old one unchanged. */
uint32_t parray_get(const struct pairs *, uint32_t array, unsigned height, uint32_t i);
uint32_t parray_put(struct pairs *, uint32_t array, unsigned height, uint32_t i, uint32_t element);
/* Returns the first, or the last, index at which two unequal arrays differ. */
uint32_t parray_difference(const struct pairs *, uint32_t a, uint32_t b, unsigned height, bool last);
/* Returns the index of the first, or the last, element that is not 0.  The array must have one. */
uint32_t parray_end(const struct pairs *, uint32_t array, unsigned height, bool last);

#endif
