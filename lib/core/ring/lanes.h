/*
 * lanes: the vector code of the ring module.
 *
 * siphash_lanes.h, md5_lanes.h and hrw_lanes.h are templates.  lanes_avx2.c and lanes_avx512.c compile them for these
 * instruction sets, and hrw.c compiles hrw_lanes.h for the baseline.  All instances return the same results.
 */
#ifndef RING_LANES_H
#define RING_LANES_H

#include "lib/core/ring/algo.h"
#include "lib/core/ring/points_line.h"

/* The caller will read line[hash >> shift] for each hash. */
struct lanes_prefetch {
	const struct points_line *line; /* nullptr: none */
	unsigned shift;
};

static inline void lanes_prefetch_line(struct lanes_prefetch prefetch, uint64_t hash)
{
	if (prefetch.line)
		__builtin_prefetch(&prefetch.line[hash >> prefetch.shift]);
}

/* The best draw of a weight class. */
struct hrw_draw {
	int32_t u;                      /* in signed order: offset by 2^31 */
	uint32_t at;                    /* index into hrw.node; RING_NONE: none */
};

/* The prefix of siphash_series, hashed once for all numbers.  With 32 or more `bits`, a number fills the rest of the word. */
struct sip_series {
	uint64_t v[4];                  /* the state after the prefix's whole words */
	uint64_t rest;                  /* the prefix's other bytes */
	unsigned bits;                  /* their size */
	uint64_t length;                /* the top byte of the last word */
};

struct lanes {
	void (*siphash)(const uint8_t key[16], const struct ring_key *, size_t n, uint64_t *out, struct lanes_prefetch);
	/* Hashes whole groups only, and returns the number of hashes. */
	size_t (*siphash_series)(const struct sip_series *, uint32_t first, size_t n, uint64_t *out);
	void (*md5)(const struct ring_key *, size_t n, uint64_t *out);
	void (*hrw_draws)(const struct hrw *, uint64_t hash, int32_t *draw);
	void (*hrw_best)(const struct hrw *, const struct hrw_class *, const uint64_t *hash, size_t n, struct hrw_draw *best);
};

extern const struct lanes lanes_avx2, lanes_avx512;

/* Returns the widest instance that `cpu` (enum ring_cpu) allows, or nullptr. */
static inline const struct lanes *lanes_for(unsigned cpu)
{
#ifdef __x86_64__
	if (cpu & RING_CPU_AVX512)
		return &lanes_avx512;
	if (cpu & RING_CPU_AVX2)
		return &lanes_avx2;
#endif
	(void)cpu;
	return nullptr;
}

/* siphash_batch, which also prefetches each hash's line.  The cache misses then overlap with the hashing. */
void siphash_batch_prefetch(const uint8_t key[16], const struct ring_key *, size_t n, uint64_t *out, unsigned cpu,
			    struct lanes_prefetch);

#endif
