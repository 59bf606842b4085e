/*
 * seeds: many runs of netfault, each with a seed of its own, until one fails; that one made small, kept and told.
 *
 * Each run is a process of netfault itself, `netfault --seed N ...`, with the options that were given and those that its seed
 * draws.  So what is told in the end is a command that has been run, word for word.
 */
#ifndef SEEDS_SEEDS_H
#define SEEDS_SEEDS_H

#include "lib/base/err.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { SEEDS_PARTS_MAX = 64, SEEDS_JOBS_MAX = 1024 };
#define SEEDS_MAX (UINT64_C(1) << 53)

/* As 1-1000 or 7,12-40. */
struct seeds_range {
	struct { uint64_t from, to; } part[SEEDS_PARTS_MAX];
	size_t parts;
	uint64_t count;
};

/* NULL, or what is wrong with the text, one clause. */
const char *seeds_range_read(struct seeds_range *, const char *text);

/* An option, by its long name. */
struct seeds_word { const char *name, *argument; };

struct seeds_options {
	struct seeds_range range;
	unsigned jobs;                  /* runs at once; 0: as many as there are processors */
	const struct seeds_word *given; /* the options of each run, but for --seed, --nemesis and --every; no name at the end */
	char *const *argv;              /* behind `--`; or NULL */
	unsigned nemesis;               /* a seed draws some of these: bits */
	uint64_t every_ns;              /* and has them more or less often */
	const char *draw;               /* for sh -c: prints options of a seed, one a line; or NULL */
	uint64_t shrink_ns;             /* how long a failure is made small at the most */
	const char *keep;               /* the directory of the one that fails; NULL: seed-N */
};

/* 0: none fails; 1: one does, which has been told on stdout. */
enum exit_status seeds_run(const struct seeds_options *);

#endif
