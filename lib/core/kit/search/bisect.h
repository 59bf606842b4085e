/*
 * search/bisect: shrinks a contradiction to a subset from which no member can be omitted.
 *
 * The candidates are numbered from 0, and every superset of a contradiction must be one too.  The bisection finds the
 * shortest prefix of the candidates that contradicts together with the `fixed` ones.  The last candidate of that prefix
 * is necessary, so it is fixed, and the bisection repeats on the candidates before it.  Probes double in length until
 * one contradicts, so they stay short if the likely candidates come first.
 *
 * Invariant: the fixed candidates contradict together with the first `high`, but not with fewer than the first `low`.
 */
#ifndef KIT_SEARCH_BISECT_H
#define KIT_SEARCH_BISECT_H

#include "lib/core/kit/memory.h"

struct search_bisect {
	uint32_t *fixed, fixed_count, fixed_room;
	uint32_t low, high;
	uint32_t probe;                 /* the length of the prefix under test */
	uint32_t stride;                /* 0: a probe has contradicted, so the next one halves the range */
};

enum search_move {
	SEARCH_PROBE,                   /* test the first fixed_count + probe members, then call search_bisect_report */
	SEARCH_FIXED,                   /* one more candidate is fixed: call again */
	SEARCH_MINIMAL,                 /* the fixed candidates are the result, and `probe` is 0 */
	SEARCH_NO_MEMORY,
};

/* Starts or restarts a bisection that was initially zero. */
static inline void search_bisect_start(struct search_bisect *b, uint32_t low, uint32_t candidates)
{
	b->fixed_count = 0;
	b->low = low;
	b->high = candidates;
	b->stride = 1;
}

static inline enum search_move search_bisect_next(struct search_bisect *b, struct memory *memory)
{
	b->probe = 0;
	if (b->low < b->high) {
		uint32_t half = (b->high - b->low) / 2;

		b->probe = b->low + (b->stride && b->stride - 1 < half ? b->stride - 1 : half);
		return SEARCH_PROBE;
	}
	if (!b->high)
		return SEARCH_MINIMAL;
	if (!MEMORY_RESERVE(memory, b->fixed, b->fixed_room, b->fixed_count + 1))
		return SEARCH_NO_MEMORY;
	b->fixed[b->fixed_count++] = --b->high;
	b->low = 0;
	b->stride = 1;
	return SEARCH_FIXED;
}

/* The candidate that is member n of a probe: the fixed ones come first, then the prefix. */
static inline uint32_t search_bisect_member(const struct search_bisect *b, uint32_t n)
{
	return n < b->fixed_count ? b->fixed[n] : n - b->fixed_count;
}

static inline void search_bisect_report(struct search_bisect *b, bool contradicts)
{
	if (contradicts) {
		b->high = b->probe;
		b->stride = 0;
	} else {
		b->low = b->probe + 1;
		b->stride *= 2;
	}
}

#endif
