/*
 * The 32-bit hash functions with which other programs place keys: those of libhashkit (which twemproxy copied, quirks
 * included), of HAProxy, and of memcached and Kafka clients.
 */
#include "lib/core/ring/hash.h"
#include "lib/core/ring/load.h"

#include <string.h>

/*
 * libhashkit and twemproxy read a key's bytes as plain `char`, which is signed on their usual platforms: a byte of 0x80
 * or more is sign-extended into the upper 24 bits.
 */
static inline uint32_t signed_byte(uint8_t c)
{
	return c | (UINT32_C(0) - (c >> 7)) << 8;
}

static inline uint32_t fnv1a(const uint8_t *p, size_t len, uint32_t h, uint32_t prime)
{
	for (; len; len--)
		h = (h ^ signed_byte(*p++)) * prime;
	return h;
}

static inline uint32_t fnv1(const uint8_t *p, size_t len, uint32_t h, uint32_t prime)
{
	for (; len; len--)
		h = h * prime ^ signed_byte(*p++);
	return h;
}

/* FNV_64 and FNV_64_PRIME are the lower 32 bits of the 64-bit basis and prime. */
static const uint32_t FNV_32 = 2166136261, FNV_32_PRIME = 16777619, FNV_64 = 0x84222325, FNV_64_PRIME = 0x1b3;

uint32_t fnv1a_32(const void *p, size_t len)
{
	return fnv1a(p, len, FNV_32, FNV_32_PRIME);
}

uint32_t fnv1a_32_unsigned(const void *p, size_t len)
{
	const uint8_t *byte = p;
	uint32_t h = FNV_32;

	for (size_t i = 0; i < len; i++)
		h = (h ^ byte[i]) * FNV_32_PRIME;
	return h;
}

uint32_t fnv1a_64_low(const void *p, size_t len)
{
	return fnv1a(p, len, FNV_64, FNV_64_PRIME);
}

uint32_t fnv1_32(const void *p, size_t len)
{
	return fnv1(p, len, FNV_32, FNV_32_PRIME);
}

uint32_t fnv1_64_low(const void *p, size_t len)
{
	return fnv1(p, len, FNV_64, FNV_64_PRIME);
}

uint32_t one_at_a_time(const void *data, size_t len)
{
	const uint8_t *p = data;
	uint32_t h = 0;

	for (; len; len--) {
		h += signed_byte(*p++);
		h += h << 10;
		h ^= h >> 6;
	}
	h += h << 3;
	h ^= h >> 11;
	return h + (h << 15);
}

/* Hsieh's SuperFastHash.  Only the last byte of a three-byte tail is sign-extended. */
uint32_t hsieh(const void *data, size_t len)
{
	const uint8_t *p = data;
	uint32_t h = 0;

	for (; len >= 4; len -= 4, p += 4) {
		h += p[0] | (uint32_t)p[1] << 8;
		h = h << 16 ^ ((p[2] | (uint32_t)p[3] << 8) << 11 ^ h);
		h += h >> 11;
	}
	if (len >= 2)
		h += p[0] | (uint32_t)p[1] << 8;
	if (len == 3) {
		h ^= h << 16 ^ signed_byte(p[2]) << 18;
		h += h >> 11;
	} else if (len == 2) {
		h ^= h << 11;
		h += h >> 17;
	} else if (len == 1) {
		h += p[0];
		h ^= h << 10;
		h += h >> 1;
	}
	h ^= h << 3;
	h += h >> 5;
	h ^= h << 4;
	h += h >> 17;
	h ^= h << 25;
	return h + (h >> 6);
}

/* Jenkins' lookup3 (2006), with the initial value 13. */
uint32_t jenkins(const void *data, size_t len)
{
	static const uint8_t mix[6] = { 4, 6, 8, 16, 19, 4 }, last[7] = { 14, 11, 25, 16, 4, 14, 24 };
	uint32_t x[3] = { 0xdeadbeef + (uint32_t)len + 13, 0xdeadbeef + (uint32_t)len + 13, 0xdeadbeef + (uint32_t)len + 13 };
	const uint8_t *p = data;
	uint8_t rest[12] = {};

	if (!len)
		return x[2];
	for (; len > 12; len -= 12, p += 12) {
		for (unsigned i = 0; i < 3; i++)
			x[i] += load32(p + 4 * (size_t)i);
		for (unsigned i = 0; i < 6; i++) {
			uint32_t *to = &x[i % 3], *from = &x[(i + 2) % 3];

			*to = (*to - *from) ^ rotl32(*from, mix[i]);
			*from += x[(i + 1) % 3];
		}
	}
	memcpy(rest, p, len);
	for (unsigned i = 0; i < 3; i++)
		x[i] += load32(rest + 4 * (size_t)i);
	for (unsigned i = 0; i < 7; i++) {
		uint32_t *to = &x[(i + 2) % 3], from = x[(i + 1) % 3];

		*to = (*to ^ from) - rotl32(from, last[i]);
	}
	return x[2];
}

/* MurmurHash2 (Appleby 2008). */
static uint32_t murmur2_seeded(const uint8_t *p, size_t len, uint32_t seed)
{
	const uint32_t m = 0x5bd1e995;
	uint32_t h = seed ^ (uint32_t)len;

	for (; len >= 4; len -= 4, p += 4) {
		uint32_t k = load32(p) * m;

		h = h * m ^ (k ^ k >> 24) * m;
	}
	if (len) {
		for (size_t i = 0; i < len; i++)
			h ^= (uint32_t)p[i] << 8 * i;
		h *= m;
	}
	h = (h ^ h >> 13) * m;
	return h ^ h >> 15;
}

/* libhashkit derives the seed from the length. */
uint32_t murmur2(const void *p, size_t len)
{
	return murmur2_seeded(p, len, 0xdeadbeef * (uint32_t)len);
}

uint32_t murmur2_kafka(const void *p, size_t len)
{
	return murmur2_seeded(p, len, 0x9747b28c) & INT32_MAX;
}

/* Decodes one UTF-8 character and advances *at.  A byte that starts no complete sequence is U+FFFD. */
static uint32_t next_character(const uint8_t **at, const uint8_t *end)
{
	enum { REPLACEMENT = 0xfffd };
	const uint8_t *p = *at;
	const unsigned following = (*p >= 0xc0) + (*p >= 0xe0) + (*p >= 0xf0);
	uint32_t character = *p & (0x3fU >> following);

	*at = p + 1;
	if (*p < 0x80)
		return *p;
	if (!following || (size_t)(end - p) <= following)
		return REPLACEMENT;
	for (unsigned i = 1; i <= following; i++) {
		if (p[i] >> 6 != 2)
			return REPLACEMENT;
		character = character << 6 | (p[i] & 0x3f);
	}
	*at += following;
	return character;
}

/* Java hashes UTF-16 code units, so a character above U+FFFF counts as its two surrogates. */
uint32_t java_hash_code(const void *data, size_t len)
{
	const uint8_t *p = data;
	uint32_t h = 0;

	if (!len)
		return 0;
	for (const uint8_t *end = p + len; p < end; ) {
		uint32_t unit = next_character(&p, end);

		if (unit > 0xffff) {
			h = 31 * h + 0xd800 + ((unit - 0x10000) >> 10);
			unit = 0xdc00 + (unit & 0x3ff);
		}
		h = 31 * h + unit;
	}
	return h;
}

uint32_t md5_word(const void *p, size_t len)
{
	uint32_t word[4];

	md5(p, len, word);
	return word[0];
}

uint32_t crc32_key(const void *p, size_t len)
{
	return crc32_ieee(0, p, len);
}

uint32_t crc32_part(const void *p, size_t len)
{
	return crc32_ieee(0, p, len) >> 16 & 0x7fff;
}

/* CRC-16 without truncation to 16 bits: the upper half holds the high bytes of the two previous remainders. */
uint32_t crc16_wide(const void *p, size_t len)
{
	uint32_t before = len > 0 ? crc16_xmodem(p, len - 1) : 0, earlier = len > 1 ? crc16_xmodem(p, len - 2) : 0;

	return crc16_xmodem(p, len) | before >> 8 << 16 | earlier >> 8 << 24;
}

uint32_t sdbm(const void *data, size_t len)
{
	const uint8_t *p = data;
	uint32_t h = 0;

	for (; len; len--)
		h = *p++ + (h << 6) + (h << 16) - h;
	return h;
}

uint32_t djb2(const void *data, size_t len)
{
	const uint8_t *p = data;
	uint32_t h = 5381;

	for (; len; len--)
		h = h * 33 + *p++;
	return h;
}

/* HAProxy's own hash, designed for sequences of numbers. */
uint32_t wt6(const void *data, size_t len)
{
	const uint8_t *p = data;
	uint32_t h0 = 0xa53c965a, h1 = 0x5ca6953a;
	unsigned step0 = 6, step1 = 18;

	for (; len; len--, p++) {
		uint32_t a = ~(h0 ^ *p), b = ~(h1 + *p);

		/* A step may be 0. */
		h0 = b << step0 | b >> (32 - step0) % 32;
		h1 = a << step1 | a >> (32 - step1) % 32;
		step0 = (h0 >> 16 ^ h1) & 31;
		step1 = (h0 >> 16 ^ h1) >> 11 & 31;
	}
	return h0 ^ h1;
}

uint32_t avalanche32(uint32_t a)
{
	a = (a + UINT32_C(0x7ed55d16)) + (a << 12);
	a = (a ^ UINT32_C(0xc761c23c)) ^ (a >> 19);
	a = (a + UINT32_C(0x165667b1)) + (a << 5);
	a = (a + UINT32_C(0xd3a2646c)) ^ (a << 9);
	a = (a + UINT32_C(0xfd7046c5)) + (a << 3);
	return (a ^ UINT32_C(0xb55a4f09)) ^ (a >> 16);
}
