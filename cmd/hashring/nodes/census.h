/*
 * census: enforces the limits on a file of nodes while the file is read, in bounded memory.
 *
 * Parsing needs memory for each node, so a file is parsed only after it has passed the census.  The counts are lower
 * bounds: the census never refuses a file that is within the limits.
 */
#ifndef HASHRING_CENSUS_H
#define HASHRING_CENSUS_H

#include "lib/base/buf.h"
#include "lib/base/text.h"
#include "cmd/hashring/nodes/nodes.h"

/* The caller zeroes it and sets `empty`. */
struct census {
	const struct nodes *empty;      /* the list that the file is for, with its algorithm and limits */
	struct text_decoder decoder;
	struct buf text;                /* decoded, and not counted yet */
	uint64_t bytes, lines, nodes, live, weight;
	uint64_t weight_max;            /* the limit on the sum of the weights; 0: none */
	uint32_t heaviest, heaviest_max; /* the greatest weight, and its limit; 0: none */
	uint32_t slots;                 /* the limit on nodes with weight that --capacity sets; 0: none */
	uint64_t runs_bytes, runs_bytes_max;    /* of a state file's long lists of buckets */
	bool started;                   /* the head of the file was checked */
	bool state_file;
};

/* Counts the next piece of the file.  `len` 0 marks the end.  Returns 0, or -1 with the fault set. */
[[nodiscard]]
int census_add(struct census *, const char *piece, size_t len, struct nodes_fault *);

/* True if the file will be refused, whatever follows.  The rest of the file decides only which limit is reported. */
bool census_failed(const struct census *);

void census_discard(struct census *);

/* Returns a number of nodes with weight above which the algorithm cannot build a ring. */
uint32_t census_live_max(const struct ring_algo *, const struct ring_conf *);

#endif
