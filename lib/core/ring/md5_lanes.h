/*
 * md5_lanes: MD5 of many keys, a template (see lanes.h).
 *
 * Keys with the same number of blocks form a group and run in the lanes of two vectors.  The steps of the two are
 * interleaved, because one vector alone would wait for its own results.
 */
#include "lib/core/ring/lanes.h"
#include "lib/core/ring/lanes_types.h"
#include "lib/core/ring/md5_round.h"

enum {
	MD5_LANES = VECTOR_BYTES / 4,
	MD5_GROUP = 2 * MD5_LANES,
	MD5_BLOCKS_MAX = 4,             /* of a key that runs in lanes */
	MD5_GROUP_MIN = 3,              /* fewer keys are cheaper one by one */
};

struct md5_group {
	uint32_t at[MD5_GROUP];         /* positions in the batch */
	uint32_t n;
};

/* One block of each key of a group, word by word. */
union md5_words {
	u32v vector[MD5_WORDS][2];
	uint32_t word[MD5_WORDS * MD5_GROUP];
};

/* Inlined into the loop over blocks, it would keep the 64 constants on the stack. */
TARGET [[gnu::noinline]] static void md5_compress(u32v sum[2][4], const union md5_words *m)
{
	u32v x[4] = { sum[0][0], sum[0][1], sum[0][2], sum[0][3] }, y[4] = { sum[1][0], sum[1][1], sum[1][2], sum[1][3] };

#define STEP(f, a, b, c, d, i, n, s) \
	(MD5_STEP(x, rotl32v, f, a, b, c, d, m->vector[i][0], n, s), MD5_STEP(y, rotl32v, f, a, b, c, d, m->vector[i][1], n, s))
	MD5_ROUNDS(STEP);
#undef STEP
#pragma GCC unroll 4
	for (size_t i = 0; i < 4; i++) {
		sum[0][i] += x[i];
		sum[1][i] += y[i];
	}
}

TARGET static void md5_hash_group(const struct ring_key *keys, const struct md5_group *g, size_t blocks, uint64_t *out)
{
	const u32v zero = {};
	uint32_t place[MD5_GROUP];
	union md5_words m;
	u32v sum[2][4];

	for (size_t i = 0; i < 4; i++)
		sum[0][i] = sum[1][i] = zero + md5_start[i];
	for (size_t block = 0; block < blocks; block++) {
#pragma GCC unroll 16
		for (size_t w = 0; w < MD5_WORDS; w++)
			m.vector[w][0] = m.vector[w][1] = zero;
		for (size_t i = 0; i < g->n; i++)
			md5_block_words(m.word + i, MD5_GROUP, keys[g->at[i]].p, keys[g->at[i]].len, block);
		md5_compress(sum, &m);
	}
	memcpy(place, &sum[0][0], sizeof sum[0][0]);
	memcpy(place + MD5_LANES, &sum[1][0], sizeof sum[1][0]);
	for (size_t i = 0; i < g->n; i++)
		out[g->at[i]] = (uint64_t)place[i] << 32;
}

TARGET static void md5_lanes(const struct ring_key *keys, size_t n, uint64_t *out)
{
	struct md5_group group[MD5_BLOCKS_MAX + 1];

	for (size_t blocks = 1; blocks <= MD5_BLOCKS_MAX; blocks++)
		group[blocks].n = 0;
	for (size_t i = 0; i < n; i++) {
		size_t blocks = md5_blocks(keys[i].len);
		struct md5_group *g;

		if (blocks > MD5_BLOCKS_MAX) {
			out[i] = md5_place(&keys[i]);
			continue;
		}
		g = &group[blocks];
		g->at[g->n++] = (uint32_t)i;
		if (g->n < MD5_GROUP)
			continue;
		md5_hash_group(keys, g, blocks, out);
		g->n = 0;
	}
	for (size_t blocks = 1; blocks <= MD5_BLOCKS_MAX; blocks++) {
		const struct md5_group *g = &group[blocks];

		if (g->n >= MD5_GROUP_MIN) {
			md5_hash_group(keys, g, blocks, out);
			continue;
		}
		for (size_t i = 0; i < g->n; i++)
			out[g->at[i]] = md5_place(&keys[g->at[i]]);
	}
}
