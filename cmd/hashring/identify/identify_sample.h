/*
 * identify_sample: the first distinct keys of the observations, with their owners.
 *
 * Repeated keys are no further evidence, so the sample is also what chance is measured by.
 */
#ifndef HASHRING_IDENTIFY_SAMPLE_H
#define HASHRING_IDENTIFY_SAMPLE_H

#include "cmd/hashring/nodes/nodes.h"

enum { SAMPLE_KEYS_MAX = 2000, SAMPLE_BYTES_MAX = 8 << 20 };

/* All zero is an empty sample. */
struct sample {
	struct ring_key key[SAMPLE_KEYS_MAX];   /* copies */
	uint32_t owner[SAMPLE_KEYS_MAX];
	uint64_t line[SAMPLE_KEYS_MAX];
	uint32_t n;
	size_t bytes;
	uint64_t conflict[2];                   /* the first two lines that give one key different owners, or zeros */
	struct numbering seen;                  /* of the keys' hashes */
	struct memory memory;
};

/* Stores an observation if its key is new and the sample has room. */
void sample_add(struct sample *, struct ring_key, uint32_t owner, uint64_t line);
void sample_release(struct sample *);

/* How a wrong layout fares on the sample by chance. */
struct chance {
	double fraction;                        /* of the keys that it is expected to explain */
	double log_all;                         /* the natural logarithm of the probability that it explains all */
};
struct chance sample_chance(const struct sample *, const struct nodes *);

/* True if it is unlikely that any of exp(log_attempts) wrong layouts explains the whole sample. */
bool chance_ruled_out(struct chance, double log_attempts);

#endif
