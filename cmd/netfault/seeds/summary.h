/* summary: adds up what the passing runs of a search have tested. */
#ifndef SEEDS_SUMMARY_H
#define SEEDS_SUMMARY_H

#include "lib/core/kit/index.h"
#include "cmd/netfault/kit/coverage.h"

struct summary {
	struct coverage_counts counts;
	struct numbering seen_points, tested_points;
	struct memory memory;
};

/* The order of the calls does not affect the result. */
void summary_add(struct summary *, const struct coverage *);
/* Prints to stderr.  Prints nothing if no run had a history or a fault. */
void summary_print(const struct summary *, bool has_gaps);
void summary_release(struct summary *);

#endif
