/* md5_round: the parts of MD5 (RFC 1321) that the scalar code and the vector code share. */
#ifndef RING_MD5_ROUND_H
#define RING_MD5_ROUND_H

#include "lib/core/ring/load.h"
#include "lib/core/ring/ring.h"

enum { MD5_BLOCK = 64, MD5_WORDS = 16 };

extern const uint32_t md5_start[4];

/* The constants of the steps.  The vector code loads them, which is faster than building each from an immediate. */
extern const uint32_t md5_sines[64];

/* The result of md5_batch for one key. */
uint64_t md5_place(const struct ring_key *);

static inline size_t md5_blocks(size_t len)
{
	return (len + 8) / MD5_BLOCK + 1;
}

/* The bytes after the whole words of a message, and the bit that ends it. */
static inline uint32_t md5_last_word(const uint8_t *p, size_t len)
{
	size_t r = len & 3;
	uint32_t v = UINT32_C(0x80) << 8 * r;

	if (len >= 4)   /* a 64-bit shift: r may be 0 */
		return v | (uint32_t)((uint64_t)load32(p + len - 4) >> (32 - 8 * r));
	for (size_t i = 0; i < r; i++)
		v |= (uint32_t)p[i] << 8 * i;
	return v;
}

/*
 * A block of the padded message, its words `stride` apart in m, which is zero
 * before.  The message: its bytes, 0x80, zeros, and its length in bits.
 */
[[gnu::always_inline]] static inline
void md5_block_words(uint32_t *m, size_t stride, const uint8_t *p, size_t len, size_t block)
{
	size_t from = block * MD5_BLOCK, words = len < from ? 0 : (len - from) / 4;

	if (words >= MD5_WORDS) {
		for (size_t w = 0; w < MD5_WORDS; w++)
			m[w * stride] = load32(p + from + 4 * w);
		return;
	}
	for (size_t w = 0; w < words; w++)
		m[w * stride] = load32(p + from + 4 * w);
	if (len >= from)
		m[words * stride] = md5_last_word(p, len);
	if (block + 1 < md5_blocks(len))
		return;
	m[14 * stride] = (uint32_t)len << 3;
	m[15 * stride] = (uint32_t)((uint64_t)len >> 29);
}

#define MD5_F(x, y, z) ((z) ^ ((x) & ((y) ^ (z))))
#define MD5_G(x, y, z) (((x) & (z)) + ((y) & ~(z)))
#define MD5_H(x, y, z) ((x) ^ ((y) ^ (z)))
#define MD5_I(x, y, z) ((y) ^ ((x) | ~(z)))

/* One step on the state h, four words or four vectors of words.  a, b, c and d are indexes. */
#define MD5_STEP(h, rotl, f, a, b, c, d, word, n, s) \
	((h)[a] = rotl((h)[a] + (word) + md5_sines[n] + f((h)[b], (h)[c], (h)[d]), s) + (h)[b])

/* Steps n to n + 3.  Step n uses word first + n * by, modulo 16. */
#define MD5_FOUR(step, f, n, first, by, s0, s1, s2, s3) (                       \
	step(f, 0, 1, 2, 3, ((first) + (n) * (by)) & 15, n, s0),                \
	step(f, 3, 0, 1, 2, ((first) + ((n) + 1) * (by)) & 15, (n) + 1, s1),    \
	step(f, 2, 3, 0, 1, ((first) + ((n) + 2) * (by)) & 15, (n) + 2, s2),    \
	step(f, 1, 2, 3, 0, ((first) + ((n) + 3) * (by)) & 15, (n) + 3, s3))

#define MD5_ROUND(step, f, n, ...) (                                                            \
	MD5_FOUR(step, f, n, __VA_ARGS__), MD5_FOUR(step, f, (n) + 4, __VA_ARGS__),             \
	MD5_FOUR(step, f, (n) + 8, __VA_ARGS__), MD5_FOUR(step, f, (n) + 12, __VA_ARGS__))

/* Calls step(f, a, b, c, d, index of the word, number of the step, rotation) for each of the 64 steps. */
#define MD5_ROUNDS(step) (                                      \
	MD5_ROUND(step, MD5_F, 0, 0, 1, 7, 12, 17, 22),         \
	MD5_ROUND(step, MD5_G, 16, 1, 5, 5, 9, 14, 20),         \
	MD5_ROUND(step, MD5_H, 32, 5, 3, 4, 11, 16, 23),        \
	MD5_ROUND(step, MD5_I, 48, 0, 7, 6, 10, 15, 21))

#endif
