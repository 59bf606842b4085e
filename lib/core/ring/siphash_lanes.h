/*
 * siphash_lanes: SipHash of many keys, a template (see lanes.h).
 *
 * Keys with the same number of whole words form a group and run in the lanes of two vectors.  The rounds of the two are
 * interleaved, because one vector alone would wait for its own results.
 */
#include "lib/core/ring/hash.h"
#include "lib/core/ring/lanes.h"
#include "lib/core/ring/lanes_types.h"
#include "lib/core/ring/siphash_round.h"

enum {
	SIP_LANES = VECTOR_BYTES / 8,
	SIP_GROUP = 2 * SIP_LANES,
	SIP_WORDS_MAX = 32,             /* whole words of a key that runs in lanes */
	SIP_GROUP_MIN = 3,              /* fewer keys are cheaper one by one */
};

struct sip_group {
	struct ring_key key[SIP_GROUP];
	uint32_t at[SIP_GROUP];         /* positions in the batch */
};

LANES_INLINE u64v sip_words(const struct ring_key *key, size_t offset)
{
#define WORD(i) load64(key[i].p + offset)
	return LANES64(WORD);
#undef WORD
}

LANES_INLINE u64v sip_last_words(const struct ring_key *key, size_t words)
{
	u64v len;

#define SHORT(i) sip_last_word(key[i].p, key[i].len)
#define LEN(i) key[i].len
#define TAIL(i) load64(key[i].p + key[i].len - 8)
	if (!words)
		return LANES64(SHORT);
	len = LANES64(LEN);
	return len << 56 | LANES64(TAIL) >> 8 >> ((~len & 7) << 3);
#undef SHORT
#undef LEN
#undef TAIL
}

LANES_INLINE void sip_compress(u64v a[4], u64v b[4], u64v word_a, u64v word_b)
{
	a[3] ^= word_a;
	b[3] ^= word_b;
	SIP_ROUND(a, rotl64v);
	SIP_ROUND(b, rotl64v);
	SIP_ROUND(a, rotl64v);
	SIP_ROUND(b, rotl64v);
	a[0] ^= word_a;
	b[0] ^= word_b;
}

LANES_INLINE void sip_finalize(u64v a[4], u64v b[4], uint64_t *hash)
{
	const u64v zero = {};
	u64v result;

	a[2] ^= 0xff;
	b[2] ^= 0xff;
	sip_compress(a, b, zero, zero);
	sip_compress(a, b, zero, zero);
	result = a[0] ^ a[1] ^ a[2] ^ a[3];
	memcpy(hash, &result, sizeof result);
	result = b[0] ^ b[1] ^ b[2] ^ b[3];
	memcpy(hash + SIP_LANES, &result, sizeof result);
}

/* Hashes SIP_GROUP keys that have `words` whole words each. */
TARGET static void sip_hash_group(const uint64_t start[4], const struct ring_key *key, size_t words, uint64_t *hash)
{
	const u64v zero = {};
	u64v a[4] = { zero + start[0], zero + start[1], zero + start[2], zero + start[3] }, b[4] = { a[0], a[1], a[2], a[3] };
	u64v last_a = sip_last_words(key, words), last_b = sip_last_words(key + SIP_LANES, words);

	for (size_t offset = 0; offset < 8 * words; offset += 8)
		sip_compress(a, b, sip_words(key, offset), sip_words(key + SIP_LANES, offset));
	sip_compress(a, b, last_a, last_b);
	sip_finalize(a, b, hash);
}

TARGET static size_t siphash_series_lanes(const struct sip_series *series, uint32_t first, size_t n, uint64_t *out)
{
	const struct sip_series s = *series;    /* a copy cannot alias `out` */
	const u64v zero = {};
	size_t done = 0;

#define NUMBER(i) (first + (uint64_t)(i))
	for (u64v number = LANES64(NUMBER); n - done >= SIP_GROUP; done += SIP_GROUP, number += SIP_GROUP) {
		u64v a[4] = { zero + s.v[0], zero + s.v[1], zero + s.v[2], zero + s.v[3] }, b[4] = { a[0], a[1], a[2], a[3] };
		u64v word_a = s.rest | number << s.bits, word_b = s.rest | (number + SIP_LANES) << s.bits;

		if (s.bits >= 32) {
			sip_compress(a, b, word_a, word_b);
			word_a = number >> (64 - s.bits);
			word_b = (number + SIP_LANES) >> (64 - s.bits);
		}
		sip_compress(a, b, s.length | word_a, s.length | word_b);
		sip_finalize(a, b, out + done);
	}
#undef NUMBER
	return done;
}

/* True if the next SIP_GROUP keys form a group as they are. */
LANES_INLINE bool sip_is_group(const struct ring_key *key)
{
	size_t differing = 0;

#pragma GCC unroll 16
	for (size_t i = 1; i < SIP_GROUP; i++)
		differing |= key[i].len ^ key[0].len;
	return differing < 8;
}

/* Hashes a group's first n keys, and stores the hashes at their positions. */
TARGET static void sip_flush(const uint64_t start[4], struct sip_group *g, size_t n, uint64_t *out, struct lanes_prefetch prefetch)
{
	uint64_t hash[SIP_GROUP];

	for (size_t i = n; i < SIP_GROUP; i++)
		g->key[i] = g->key[0];
	sip_hash_group(start, g->key, g->key[0].len / 8, hash);
	for (size_t i = 0; i < n; i++) {
		out[g->at[i]] = hash[i];
		lanes_prefetch_line(prefetch, hash[i]);
	}
}

/* Hashes keys of mixed lengths. */
TARGET static void sip_sort_into_groups(const uint8_t key[16], const struct ring_key *keys, size_t n, uint64_t *out,
					struct lanes_prefetch prefetch)
{
	struct sip_group group[SIP_WORDS_MAX + 1];
	uint8_t filled[SIP_WORDS_MAX + 1] = {};
	uint64_t start[4];

	sip_start(key, start);
	for (size_t i = 0; i < n; i++) {
		size_t words = keys[i].len / 8;

		if (words > SIP_WORDS_MAX) {
			out[i] = siphash(key, keys[i].p, keys[i].len);
			continue;
		}
		group[words].key[filled[words]] = keys[i];
		group[words].at[filled[words]] = (uint32_t)i;
		if (++filled[words] < SIP_GROUP)
			continue;
		sip_flush(start, &group[words], SIP_GROUP, out, prefetch);
		filled[words] = 0;
	}
	for (size_t words = 0; words <= SIP_WORDS_MAX; words++) {
		struct sip_group *g = &group[words];

		if (filled[words] >= SIP_GROUP_MIN) {
			sip_flush(start, g, filled[words], out, prefetch);
			continue;
		}
		for (size_t i = 0; i < filled[words]; i++)
			out[g->at[i]] = siphash(key, g->key[i].p, g->key[i].len);
	}
}

TARGET static void siphash_lanes(const uint8_t key[16], const struct ring_key *keys, size_t n, uint64_t *out,
				 struct lanes_prefetch prefetch)
{
	uint64_t start[4];
	size_t done = 0;

	sip_start(key, start);
	for (; n - done >= SIP_GROUP && sip_is_group(keys + done); done += SIP_GROUP) {
		sip_hash_group(start, keys + done, keys[done].len / 8, out + done);
#pragma GCC unroll 16
		for (size_t i = 0; i < SIP_GROUP; i++)
			lanes_prefetch_line(prefetch, out[done + i]);
	}
	if (done < n)
		sip_sort_into_groups(key, keys + done, n - done, out + done, prefetch);
}
