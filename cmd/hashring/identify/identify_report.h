/* identify_report: prints the layouts that agree with the observations, and on stderr how far the result can be trusted. */
#ifndef HASHRING_IDENTIFY_REPORT_H
#define HASHRING_IDENTIFY_REPORT_H

#include "cmd/hashring/identify/identify_sample.h"
#include "cmd/hashring/identify/identify_trial.h"

struct score {
	struct trial *trial;
	uint32_t rank;                          /* among equal scores */
	uint64_t explained;
};

struct evidence {
	const struct nodes *nodes;
	struct score *score;                    /* one per layout that accepts the nodes */
	uint32_t scores;
	uint64_t keys;                          /* the number of observations */
	uint64_t unknown;                       /* how many of them have an owner that is not a node */
	struct sample sample;
};

/* Sorts the scores and prints them.  `end` ends each record.  Returns true if a layout explains all observations. */
bool identify_report(struct evidence *, const struct ring_conf *, bool json, char end);

#endif
