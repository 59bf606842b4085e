/*
 * causes: groups the failing runs of a search by their cause, as verdict_same defines it.
 *
 * Invariant: the result does not depend on the order in which the runs finish.
 */
#ifndef NETFAULT_SEEDS_CAUSES_H
#define NETFAULT_SEEDS_CAUSES_H

#include "cmd/netfault/seeds/inside.h"

#include <stdio.h>

struct cause {
	uint64_t first;                 /* its lowest run, which is the one to report */
	struct verdict verdict;         /* of that run */
	uint64_t *run;
	size_t runs, room;
};

/* All zero: no run has failed. */
struct causes { struct cause *cause; size_t count, room; };

/* Adds a failing run, and discards the staged files that no report will need. */
void causes_add(struct causes *, uint64_t run, const struct verdict *);
/* Forgets the runs from `end` on.  Sorts the runs of each cause, and the causes by their first runs. */
void causes_settle(struct causes *, uint64_t end);
/* Prints a line for each settled cause.  `finished` is the number of runs that have a verdict. */
void causes_print(FILE *, const struct causes *, const struct seeds_range *, uint64_t finished);
void causes_release(struct causes *);

#endif
