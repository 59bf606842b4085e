/* SipHash-2-4 with 64-bit output.  siphash_lanes.h has the vector code.  The tests compare both with libsodium. */
#include "lib/core/ring/hash.h"
#include "lib/core/ring/lanes.h"
#include "lib/core/ring/siphash_round.h"

enum { BATCH_MIN = 4 };         /* empty lanes cost as much as full ones */

static inline void compress(uint64_t v[4], uint64_t word)
{
	v[3] ^= word;
	SIP_ROUND(v, rotl64);
	SIP_ROUND(v, rotl64);
	v[0] ^= word;
}

static inline uint64_t finalize(uint64_t v[4])
{
	v[2] ^= 0xff;
	compress(v, 0);
	compress(v, 0);
	return v[0] ^ v[1] ^ v[2] ^ v[3];
}

uint64_t siphash(const uint8_t key[16], const void *p, size_t len)
{
	const uint8_t *at = p, *end = at + (len & ~(size_t)7);
	uint64_t v[4];

	sip_start(key, v);
	for (; at < end; at += 8)
		compress(v, load64(at));
	compress(v, sip_last_word(p, len));
	return finalize(v);
}

static uint64_t series_hash(const struct sip_series *s, uint64_t number)
{
	uint64_t v[4] = { s->v[0], s->v[1], s->v[2], s->v[3] }, word = s->rest | number << s->bits;

	if (s->bits >= 32) {
		compress(v, word);
		word = number >> (64 - s->bits);
	}
	compress(v, s->length | word);
	return finalize(v);
}

void siphash_series(const uint8_t key[16], const void *prefix, size_t len, uint32_t first, size_t n, uint64_t *out, unsigned cpu)
{
	const struct lanes *lanes = lanes_for(cpu);
	struct sip_series s = {
		.rest = sip_last_word(prefix, len) & UINT64_MAX >> 8, .length = (uint64_t)(len + 4) << 56, .bits = len % 8 * 8,
	};
	size_t done = 0;

	sip_start(key, s.v);
	for (size_t at = 0; at + 8 <= len; at += 8)
		compress(s.v, load64((const uint8_t *)prefix + at));
	if (lanes)
		done = lanes->siphash_series(&s, first, n, out);
	for (; done < n; done++)
		out[done] = series_hash(&s, first + done);
}

void siphash_batch_prefetch(const uint8_t key[16], const struct ring_key *keys, size_t n, uint64_t *out, unsigned cpu,
			    struct lanes_prefetch prefetch)
{
	const struct lanes *lanes = lanes_for(cpu);

	if (lanes && n >= BATCH_MIN) {
		lanes->siphash(key, keys, n, out, prefetch);
		return;
	}
	for (size_t i = 0; i < n; i++) {
		out[i] = siphash(key, keys[i].p, keys[i].len);
		lanes_prefetch_line(prefetch, out[i]);
	}
}

void siphash_batch(const uint8_t key[16], const struct ring_key *keys, size_t n, uint64_t *out, unsigned cpu)
{
	siphash_batch_prefetch(key, keys, n, out, cpu, (struct lanes_prefetch){ 0 });
}
