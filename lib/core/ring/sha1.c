/* sha1: SHA-1 (FIPS 180-4), from which Dalli derives its points and Redis the names of scripts. */
#include "lib/core/ring/hash.h"

#include <string.h>

enum { BLOCK = 64, ROUNDS = 80 };

static void sha1_block(uint32_t h[SHA1_WORDS], const uint8_t *p)
{
	static const uint32_t k[4] = { 0x5a827999, 0x6ed9eba1, 0x8f1bbcdc, 0xca62c1d6 };
	uint32_t w[ROUNDS], a = h[0], b = h[1], c = h[2], d = h[3], e = h[4];

	for (unsigned i = 0; i < 16; i++, p += 4)
		w[i] = (uint32_t)p[0] << 24 | (uint32_t)p[1] << 16 | (uint32_t)p[2] << 8 | p[3];
	for (unsigned i = 16; i < ROUNDS; i++)
		w[i] = rotl32(w[i - 3] ^ w[i - 8] ^ w[i - 14] ^ w[i - 16], 1);
	for (unsigned i = 0; i < ROUNDS; i++) {
		uint32_t choice = (b & c) | (~b & d), parity = b ^ c ^ d, majority = (b & c) | (b & d) | (c & d);
		uint32_t f = i < 20 ? choice : i >= 40 && i < 60 ? majority : parity;
		uint32_t next = rotl32(a, 5) + f + e + k[i / 20] + w[i];

		e = d;
		d = c;
		c = rotl32(b, 30);
		b = a;
		a = next;
	}
	h[0] += a;
	h[1] += b;
	h[2] += c;
	h[3] += d;
	h[4] += e;
}

void sha1(const void *data, size_t len, uint32_t digest[SHA1_WORDS])
{
	uint32_t h[SHA1_WORDS] = { 0x67452301, 0xefcdab89, 0x98badcfe, 0x10325476, 0xc3d2e1f0 };
	const uint8_t *p = data;
	uint64_t bits = (uint64_t)len * 8;
	uint8_t end[2 * BLOCK] = {};
	size_t ends;

	for (; len >= BLOCK; len -= BLOCK, p += BLOCK)
		sha1_block(h, p);
	memcpy(end, p, len);
	end[len] = 0x80;
	ends = len + 9 > BLOCK ? 2 * BLOCK : BLOCK;
	for (unsigned i = 0; i < 8; i++)
		end[ends - 1 - i] = (uint8_t)(bits >> 8 * i);
	sha1_block(h, end);
	if (ends > BLOCK)
		sha1_block(h, end + BLOCK);
	memcpy(digest, h, sizeof(h));
}

uint32_t sha1_word(const void *data, size_t len)
{
	uint32_t digest[SHA1_WORDS];

	sha1(data, len, digest);
	return digest[0];
}
