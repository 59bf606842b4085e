/*
 * hash: the hash functions of the ring module, native and other programs'.
 *
 * Batches run 8 keys at once where the CPU can, and give what the plain
 * functions give.  No function reads beyond its input.
 */
#ifndef RING_HASH_H
#define RING_HASH_H

#include "lib/core/kit/splitmix.h"
#include "lib/core/ring/settings.h"

/* SipHash-2-4 (Aumasson and Bernstein 2012), 64-bit output; as libsodium's crypto_shorthash. */
uint64_t siphash(const uint8_t key[16], const void *p, size_t len);
void siphash_batch(const uint8_t key[16], const struct ring_key *, size_t n, uint64_t *out, unsigned cpu);
/* The hashes of the prefix followed by each of n numbers from `first` on, as four little-endian bytes. */
void siphash_series(const uint8_t key[16], const void *prefix, size_t len, uint32_t first, size_t n, uint64_t *out, unsigned cpu);

static inline uint32_t rotl32(uint32_t x, unsigned s)
{
	return x << s | x >> (32 - s);
}

static inline uint64_t rotl64(uint64_t x, unsigned s)
{
	return x << s | x >> (64 - s);
}

/* MD5 (RFC 1321); the four words are the digest read little-endian. */
void md5(const void *p, size_t len, uint32_t word[4]);
/* Word 0 of each key's digest, in the upper half of out: a ketama key's place. */
void md5_batch(const struct ring_key *, size_t n, uint64_t *out, unsigned cpu);

uint32_t crc32_ieee(uint32_t crc, const void *p, size_t len);   /* zlib's; start with 0 */
uint16_t crc16_xmodem(const void *p, size_t len);
uint32_t avalanche32(uint32_t);                                 /* Jenkins' six steps */
static inline uint32_t haproxy_mix(uint32_t x)                  /* its full_hash */
{
	return avalanche32(x) * UINT32_C(3221225473);
}
uint32_t xxh32(const void *p, size_t len, uint32_t seed);
uint64_t xxh64(const void *p, size_t len, uint64_t seed);
uint64_t murmur64a(const void *p, size_t len, uint32_t seed);   /* mcrouter's is of 64 bits */
int64_t cassandra_token(const void *p, size_t len);             /* Murmur3Partitioner */

/* Each a ring_key_hash. */
uint32_t fnv1_32(const void *p, size_t len);
uint32_t fnv1a_32(const void *p, size_t len);
uint32_t fnv1a_32_unsigned(const void *p, size_t len);          /* the standard one; the others sign-extend each byte */
uint32_t fnv1_64_low(const void *p, size_t len);                /* the 64-bit prime, kept in 32 bits throughout */
uint32_t fnv1a_64_low(const void *p, size_t len);
uint32_t one_at_a_time(const void *p, size_t len);              /* Jenkins; libhashkit's */
uint32_t hsieh(const void *p, size_t len);
uint32_t jenkins(const void *p, size_t len);
uint32_t murmur2(const void *p, size_t len);
uint32_t murmur2_kafka(const void *p, size_t len);              /* Kafka's seed, and the low 31 bits */
uint32_t java_hash_code(const void *p, size_t len);             /* String.hashCode of the UTF-8 text */
uint32_t md5_word(const void *p, size_t len);
enum { SHA1_WORDS = 5 };
void sha1(const void *p, size_t len, uint32_t digest[SHA1_WORDS]);
uint32_t sha1_word(const void *p, size_t len);                  /* the first, read big-endian */
uint32_t crc32_key(const void *p, size_t len);
uint32_t crc32_part(const void *p, size_t len);                 /* 15 bits of it: libhashkit's crc */
uint32_t crc16_wide(const void *p, size_t len);                 /* twemproxy's crc16, of 32 bits */
uint32_t sdbm(const void *p, size_t len);
uint32_t djb2(const void *p, size_t len);
uint32_t wt6(const void *p, size_t len);

#endif
