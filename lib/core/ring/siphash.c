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

uint64_t siphash(const uint8_t key[16], const void *p, size_t len)
{
	const uint8_t *at = p, *end = at + (len & ~(size_t)7);
	uint64_t v[4];

	sip_start(key, v);
	for (; at < end; at += 8)
		compress(v, load64(at));
	compress(v, sip_last_word(p, len));
	v[2] ^= 0xff;
	compress(v, 0);
	compress(v, 0);
	return v[0] ^ v[1] ^ v[2] ^ v[3];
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
