/*
 * seeds: --seeds runs netfault once per seed until a run fails, then shrinks, keeps and reports that run.
 *
 * Each run is a separate process, `netfault --seed N ...`, with the given options and those chosen from its seed. The
 * reported command is therefore one that has really been run.
 */
#ifndef SEEDS_SEEDS_H
#define SEEDS_SEEDS_H

#include "lib/base/err.h"
#include "cmd/netfault/options.h"

#include <stddef.h>
#include <stdint.h>

enum { SEEDS_PARTS_MAX = 64, SEEDS_JOBS_MAX = 1024 };
#define SEEDS_MAX (UINT64_C(1) << 53)

/* A list such as 1-1000 or 7,12-40. */
struct seeds_range {
	struct { uint64_t from, to; } part[SEEDS_PARTS_MAX];
	size_t parts;
	uint64_t count;
};

/* Returns nullptr, or a clause that describes the error. */
const char *seeds_range_read(struct seeds_range *, const char *text);

struct seeds_options {
	struct seeds_range range;
	unsigned jobs;                  /* parallel runs; 0: one per processor */
	const struct net_setup *net;    /* the options of the runs; each seed varies --nemesis and --every */
	const char *draw;               /* a shell command that prints a seed's options, one per line; or nullptr */
	uint64_t shrink_ns;             /* the time limit for shrinking one failure */
	uint64_t budget_ns;             /* the time limit for the seeds and all shrinking; 0: none */
	bool keeps_going;               /* a failure does not end the search, and each cause gets a report */
};

/* Returns 0 if no seed fails. Returns 1 after reporting a failing seed on stdout. */
enum exit_status seeds_run(const struct seeds_options *);

#endif
