/* MD5 (RFC 1321), which the rings of many other programs use.  md5_lanes.h has the vector code. */
#include "lib/core/ring/hash.h"
#include "lib/core/ring/lanes.h"
#include "lib/core/ring/md5_round.h"

const uint32_t md5_start[4] = { 0x67452301, 0xefcdab89, 0x98badcfe, 0x10325476 };

const uint32_t md5_sines[64] = {
	0xd76aa478, 0xe8c7b756, 0x242070db, 0xc1bdceee, 0xf57c0faf, 0x4787c62a, 0xa8304613, 0xfd469501,
	0x698098d8, 0x8b44f7af, 0xffff5bb1, 0x895cd7be, 0x6b901122, 0xfd987193, 0xa679438e, 0x49b40821,
	0xf61e2562, 0xc040b340, 0x265e5a51, 0xe9b6c7aa, 0xd62f105d, 0x02441453, 0xd8a1e681, 0xe7d3fbc8,
	0x21e1cde6, 0xc33707d6, 0xf4d50d87, 0x455a14ed, 0xa9e3e905, 0xfcefa3f8, 0x676f02d9, 0x8d2a4c8a,
	0xfffa3942, 0x8771f681, 0x6d9d6122, 0xfde5380c, 0xa4beea44, 0x4bdecfa9, 0xf6bb4b60, 0xbebfbc70,
	0x289b7ec6, 0xeaa127fa, 0xd4ef3085, 0x04881d05, 0xd9d4d039, 0xe6db99e5, 0x1fa27cf8, 0xc4ac5665,
	0xf4292244, 0x432aff97, 0xab9423a7, 0xfc93a039, 0x655b59c3, 0x8f0ccc92, 0xffeff47d, 0x85845dd1,
	0x6fa87e4f, 0xfe2ce6e0, 0xa3014314, 0x4e0811a1, 0xf7537e82, 0xbd3af235, 0x2ad7d2bb, 0xeb86d391,
};

void md5(const void *p, size_t len, uint32_t word[4])
{
	memcpy(word, md5_start, sizeof md5_start);
	for (size_t block = 0; block < md5_blocks(len); block++) {
		uint32_t m[MD5_WORDS] = { 0 }, h[4] = { word[0], word[1], word[2], word[3] };

		md5_block_words(m, 1, p, len, block);
#define STEP(f, a, b, c, d, i, n, s) MD5_STEP(h, rotl32, f, a, b, c, d, m[i], n, s)
		MD5_ROUNDS(STEP);
		for (size_t i = 0; i < 4; i++)
			word[i] += h[i];
	}
}

uint64_t md5_place(const struct ring_key *key)
{
	uint32_t word[4];

	md5(key->p, key->len, word);
	return (uint64_t)word[0] << 32;
}

void md5_batch(const struct ring_key *keys, size_t n, uint64_t *out, unsigned cpu)
{
	const struct lanes *lanes = lanes_for(cpu);

	if (lanes) {
		lanes->md5(keys, n, out);
		return;
	}
	for (size_t i = 0; i < n; i++)
		out[i] = md5_place(&keys[i]);
}
