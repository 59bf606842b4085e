/*
 * warnings: collects the warnings of the runs that pass.
 *
 * Each kind of warning is printed with the first seed that has it, so that a harmless warning cannot hide a serious one.
 */
#ifndef NETFAULT_SEEDS_WARNINGS_H
#define NETFAULT_SEEDS_WARNINGS_H

#include "cmd/netfault/seeds/seeds.h"

#include <stdio.h>

struct warnings {
	uint64_t runs, first;           /* the number of runs with a warning, and the lowest of them */
	struct warning_kind *kind;
	size_t count, room;
};

/* `rows` are those of the run's failure record, and may be empty.  Runs can arrive in any order. */
void warnings_add(struct warnings *, uint64_t run, const char *rows);
/* Prints the rows of the first run, and then the other kinds with their seeds. */
void warnings_print(FILE *, struct warnings *, const struct seeds_range *);
/* Appends a row for each kind that at least half of `runs` have, unless `shown` has that kind.  Returns whether there is any. */
bool warnings_put_common(struct buf *, struct warnings *, uint64_t runs, const struct warnings *shown);
void warnings_release(struct warnings *);

#endif
