/*
 * pairs: inside lib/lincheck/model, what states are made of: pairs of numbers, each kept once, so that equal structures have equal numbers
 * and what two states have in common is there once.
 *
 * A number is less than PAIR; a pair's own is PAIR and more.  0 is nothing, and the pair of nothing with nothing.
 *
 *     stack       (top, the rest)
 *     shelf       an array as a tree of pairs with its elements as the leaves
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
	return number ? p->pair[number - PAIR] : (struct pair){ 0 };
}

/* Gives back all that does not belong to these; where memory does not do, nothing. */
void pairs_keep(struct pairs *, const uint32_t *roots, uint32_t count);

/* An array of 2^height elements: an element, and the array with another in its place. */
uint32_t shelf_get(const struct pairs *, uint32_t shelf, unsigned height, uint32_t i);
uint32_t shelf_put(struct pairs *, uint32_t shelf, unsigned height, uint32_t i, uint32_t element);
/* Where two that are not the same differ first, or last. */
uint32_t shelf_difference(const struct pairs *, uint32_t a, uint32_t b, unsigned height, bool last);
/* Where the first, or the last element is that is not 0; the shelf has one. */
uint32_t shelf_end(const struct pairs *, uint32_t shelf, unsigned height, bool last);

#endif
