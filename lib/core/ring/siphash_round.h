/* siphash_round: the parts of SipHash-2-4 that the scalar code and the vector code share. */
#ifndef RING_SIPHASH_ROUND_H
#define RING_SIPHASH_ROUND_H

#include "lib/core/ring/load.h"

/* The last word: the bytes after the whole words, and the length on top. */
static inline uint64_t sip_last_word(const uint8_t *p, size_t len)
{
	size_t r = len & 7;
	uint64_t top = (uint64_t)len << 56;

	if (len >= 8)   /* two shifts: one by 64 is undefined */
		return top | load64(p + len - 8) >> 1 >> (63 - 8 * r);
	if (r >= 4)
		return top | load32(p) | (uint64_t)load32(p + r - 4) << (8 * (r - 4));
	if (r)
		return top | p[0] | (uint64_t)p[r >> 1] << (8 * (r >> 1)) | (uint64_t)p[r - 1] << (8 * (r - 1));
	return top;
}

static inline void sip_start(const uint8_t key[16], uint64_t v[4])
{
	v[0] = load64(key) ^ UINT64_C(0x736f6d6570736575);
	v[1] = load64(key + 8) ^ UINT64_C(0x646f72616e646f6d);
	v[2] = load64(key) ^ UINT64_C(0x6c7967656e657261);
	v[3] = load64(key + 8) ^ UINT64_C(0x7465646279746573);
}

/* v is the state: four words, or four vectors of words. */
#define SIP_ROUND(v, rotl) do {                                                                         \
	(v)[0] += (v)[1]; (v)[1] = rotl((v)[1], 13) ^ (v)[0]; (v)[0] = rotl((v)[0], 32);                \
	(v)[2] += (v)[3]; (v)[3] = rotl((v)[3], 16) ^ (v)[2];                                           \
	(v)[0] += (v)[3]; (v)[3] = rotl((v)[3], 21) ^ (v)[0];                                           \
	(v)[2] += (v)[1]; (v)[1] = rotl((v)[1], 17) ^ (v)[2]; (v)[2] = rotl((v)[2], 32);                \
} while (0)

#endif
