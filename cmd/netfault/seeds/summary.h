/*
 * summary: adds up what the passing runs of a search have tested, and warns if that is too little.
 *
 * Random faults leave a few seeds of any search without effect, so a warning needs at least half of the seeds.
 */
#ifndef SEEDS_SUMMARY_H
#define SEEDS_SUMMARY_H

#include "lib/core/kit/index.h"
#include "cmd/netfault/kit/coverage.h"

struct summary {
	uint64_t runs, histories, faults, disk_exits, actions, actions_succeeded;
	uint64_t succeeded[COVERAGE_PHASES];
	uint64_t without_fault;         /* runs in which no fault of the plan started */
	uint64_t without_write;         /* runs with a history and faults, in which no fault followed a write */
	uint64_t without_crash;         /* runs with failed_flush_untested */
	uint64_t with_silent_node;
	uint64_t silent_run;            /* the first of those runs, and its node */
	char silent_node[WIRE_NAME_BYTES_MAX + 1];
	struct numbering seen_points, tested_points;
	struct memory memory;
};

/* Adds run number `run` of the search.  The order of the calls does not affect the result. */
void summary_add(struct summary *, uint64_t run, const struct coverage *);
/* Prints to stderr.  Prints nothing if no run was measured. */
void summary_print(const struct summary *);
void summary_release(struct summary *);

#endif
