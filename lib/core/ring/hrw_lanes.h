/*
 * hrw_lanes: the draws of rendezvous hashing (see hrw.c), a template (see lanes.h).
 *
 * A batch puts one key into each lane and visits the nodes in turn, so that no lanes have to be compared.  A single key
 * puts one node into each lane.
 */
#include "lib/core/ring/lanes.h"
#include "lib/core/ring/lanes_types.h"

#include <string.h>

enum { HRW_LANES = VECTOR_BYTES / 4 };

/* Mixes the halves of nodes' seeds with the halves of keys' hashes, into signed order.  The result may be HRW_OUT. */
LANES_INLINE i32v hrw_mix(u32v seed_a, u32v seed_b, u32v hash_high, u32v hash_low)
{
	u32v x = (seed_a ^ hash_high) * 0x7feb352dU;

	x = (x ^ x >> 15) + (seed_b ^ hash_low);
	x = (x ^ x >> 16) * 0x846ca68bU;
	x = (x ^ x >> 15) * 0x9e3779b1U;
	return (i32v)(x ^ x >> 16 ^ 0x80000000U);
}

/* The draws of HRW_LANES nodes from position i on.  A draw of HRW_OUT becomes the next higher one. */
LANES_INLINE i32v hrw_draw_nodes(const struct hrw *h, uint32_t i, uint64_t hash)
{
	const u32v zero = {};
	u32v a, b;
	i32v x;

	memcpy(&a, h->seed_a + i, sizeof a);
	memcpy(&b, h->seed_b + i, sizeof b);
	x = hrw_mix(a, b, zero + (uint32_t)(hash >> 32), zero + (uint32_t)hash);
	return x - (x == HRW_OUT);
}

TARGET static void hrw_draws_lanes(const struct hrw *h, uint64_t hash, int32_t *draw)
{
	for (uint32_t i = 0; i < h->n; i += HRW_LANES) {
		i32v x = hrw_draw_nodes(h, i, hash);

		memcpy(draw + i, &x, sizeof x);
	}
}

/* Keeps the higher draw of each lane, and the earlier one of equals. */
LANES_INLINE void hrw_keep_higher(i32v *best, i32v *best_at, i32v draw, i32v at)
{
	i32v higher = draw > *best;

	*best = (higher & draw) | (~higher & *best);
	*best_at = (higher & at) | (~higher & *best_at);
}

TARGET static struct hrw_draw hrw_best_of_one(const struct hrw *h, const struct hrw_class *c, uint64_t hash)
{
	const i32v zero = {};
	i32v best = zero + HRW_OUT, best_at = zero, lane = zero;
	struct hrw_draw result = { HRW_OUT, RING_NONE };

	for (int l = 0; l < HRW_LANES; l++)
		lane[l] = l;
	for (uint32_t i = c->begin; i < c->end; i += HRW_LANES) {
		i32v at = lane + (int32_t)i, inside = at < (int32_t)c->end;

		hrw_keep_higher(&best, &best_at, (inside & hrw_draw_nodes(h, i, hash)) | (~inside & HRW_OUT), at);
	}
	for (int l = 0; l < HRW_LANES; l++)
		if (best[l] > result.u || (best[l] == result.u && (uint32_t)best_at[l] < result.at))
			result = (struct hrw_draw){ best[l], (uint32_t)best_at[l] };
	return result;
}

/* Starts with the lowest valid draw at the first node, which equals raising each draw of HRW_OUT. */
TARGET static void hrw_best_of_many(const struct hrw *h, const struct hrw_class *c, const uint64_t *hash, struct hrw_draw *result)
{
	const u32v zero = {};
	u32v high = zero, low = zero;
	i32v best = (i32v)zero + (HRW_OUT + 1), at = (i32v)(zero + c->begin), best_at = at;

	for (int l = 0; l < HRW_LANES; l++) {
		high[l] = (uint32_t)(hash[l] >> 32);
		low[l] = (uint32_t)hash[l];
	}
	for (uint32_t i = c->begin; i < c->end; i++, at += 1)
		hrw_keep_higher(&best, &best_at, hrw_mix(zero + h->seed_a[i], zero + h->seed_b[i], high, low), at);
	for (int l = 0; l < HRW_LANES; l++)
		result[l] = (struct hrw_draw){ best[l], (uint32_t)best_at[l] };
}

/* For each hash, finds the first node of the class that has the highest draw. */
TARGET static void hrw_best_lanes(const struct hrw *h, const struct hrw_class *c, const uint64_t *hash, size_t n,
				  struct hrw_draw *best)
{
	size_t i = 0;

	for (; n - i >= HRW_LANES; i += HRW_LANES)
		hrw_best_of_many(h, c, hash + i, best + i);
	for (; i < n; i++)
		best[i] = hrw_best_of_one(h, c, hash[i]);
}
