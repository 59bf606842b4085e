/*
 * prefix: inside lin, whom to blame for what is wrong, from what came before it alone.
 *
 * A history is wrong as soon as what came before one of its returns is, and what comes later should not change the reason.  But how
 * a history is decided depends on the whole: a value that is written again much later leaves all to the search, which blames others.
 * So the first return by which something is wrong is looked for, with checkers that go by the values and never search.
 */
#ifndef LIN_PREFIX_H
#define LIN_PREFIX_H

#include "lib/core/lin/inside.h"

/* Start with `whole`, `whole_count`, `memory` and `wrong`. */
struct lin_prefix {
	const struct lin_op *whole;
	uint32_t whole_count;
	struct memory *memory;          /* the checker's own: the arrays live as long as it does */
	struct lin_op *ops;             /* of those before `at`, as they were then */
	uint32_t *index, count;         /* in the whole */
	uint64_t right, wrong, at;      /* places: nothing is known to be wrong by the first, something is by the second */
	bool halves, is_last;
	struct lin *lin;                /* checks the current prefix; the owner frees it */
	uint32_t culprit;
	uint32_t *blamed, blamed_count; /* in the order of calls */
};

/* LIN_NO: those who are to blame are known; LIN_YES: what came before does not tell, or memory does not do; LIN_AGAIN. */
enum lin_state lin_prefix_run(struct lin_prefix *, uint64_t steps);

/* --- lin.c: a checker that says LIN_NO_MEMORY where it would have to search; and after LIN_NO, whom it blames --- */

struct lin *lin_new_by_values(const struct lin_op *, uint32_t count, struct memory *parent);
/* NULL: nobody in particular. */
const uint32_t *lin_blamed(struct lin *, uint32_t *count);

#endif
