/*
 * prefix: finds the operations to blame for a violation in the shortest failing prefix of the history.
 *
 * A history fails as soon as one of its prefixes does, and later operations should not change the explanation.  But the
 * method depends on the whole history: a value that is written again much later forces a search, which blames other
 * operations.  So this module finds the first failing return, with checkers that use values and never search.
 */
#ifndef LIN_PREFIX_H
#define LIN_PREFIX_H

#include "lib/core/lin/inside.h"

/* The caller sets `whole`, `whole_count`, `memory` and `wrong`, and zeroes the rest. */
struct lin_prefix {
	const struct lin_op *whole;
	uint32_t whole_count;
	struct memory *memory;          /* the checker's own: the arrays live as long as it does */
	struct lin_op *ops;             /* the operations called before `at`, as known then */
	uint32_t *index, count;         /* their indexes in `whole` */
	uint64_t right, wrong, at;      /* positions: no violation is known by `right`; one is by `wrong` */
	bool halves, is_last;
	struct lin *lin;                /* checks the current prefix; the owner frees it */
	uint32_t culprit;
	uint32_t *blamed, blamed_count; /* in the order of calls */
};

/* Returns LIN_NO if `blamed` is set, LIN_YES if no prefix explains the violation or memory runs out, or LIN_AGAIN. */
enum lin_state lin_prefix_run(struct lin_prefix *, uint64_t steps);

/* --- lin.c: a checker that returns LIN_NO_MEMORY instead of searching, and whom it blames after LIN_NO --- */

struct lin *lin_new_by_values(const struct lin_op *, uint32_t count, struct memory *parent);
/* nullptr: no particular operations are blamed. */
const uint32_t *lin_blamed(struct lin *, uint32_t *count);

#endif
