/*
 * record: see record.h
 *
 * CRC32C by the instruction of SSE4.2, eight bytes in three cycles, or by eight tables
 * ("slicing-by-8", Kounavis and Berry 2005) where the processor has none.
 */
#include "lib/format/log/record.h"
#include "lib/base/json/block.h"
#include "lib/format/log/store.h"

#include <endian.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

/* x^32 + x^28 + ... + 1 of Castagnoli, bits reversed. */
#define POLYNOMIAL UINT32_C(0x82f63b78)

static uint32_t table[8][256];

static void make_tables(void)
{
	for (uint32_t i = 0; i < 256; i++) {
		uint32_t crc = i;

		for (int bit = 0; bit < 8; bit++)
			crc = crc >> 1 ^ (crc & 1 ? POLYNOMIAL : 0);
		table[0][i] = crc;
	}
	for (int k = 1; k < 8; k++)
		for (uint32_t i = 0; i < 256; i++)
			table[k][i] = table[k - 1][i] >> 8 ^ table[0][table[k - 1][i] & 0xff];
}

uint32_t record_crc_software(uint32_t crc, const char *text, size_t n)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	const unsigned char *p = (const unsigned char *)text;

	pthread_once(&once, make_tables);
	crc = ~crc;
	for (; n >= 8; p += 8, n -= 8) {
		crc ^= (uint32_t)p[0] | (uint32_t)p[1] << 8 | (uint32_t)p[2] << 16 | (uint32_t)p[3] << 24;
		crc = table[7][crc & 0xff] ^ table[6][crc >> 8 & 0xff] ^
			table[5][crc >> 16 & 0xff] ^ table[4][crc >> 24] ^
			table[3][p[4]] ^ table[2][p[5]] ^ table[1][p[6]] ^ table[0][p[7]];
	}
	for (; n; p++, n--)
		crc = crc >> 8 ^ table[0][(crc ^ *p) & 0xff];
	return ~crc;
}

#ifdef __x86_64__
#include <nmmintrin.h>

__attribute__((target("sse4.2")))
static uint32_t extend_sse(uint32_t start, const char *p, size_t n)
{
	uint64_t crc = (uint32_t)~start, eight;
	uint32_t four;
	uint16_t two;

#pragma GCC unroll 4
	for (const char *end = p + (n & ~(size_t)7); p != end; p += 8) {
		memcpy(&eight, p, 8);
		crc = _mm_crc32_u64(crc, eight);
	}
	if (n & 4) {
		memcpy(&four, p, 4);
		crc = _mm_crc32_u32((uint32_t)crc, four);
		p += 4;
	}
	if (n & 2) {
		memcpy(&two, p, 2);
		crc = _mm_crc32_u16((uint32_t)crc, two);
		p += 2;
	}
	if (n & 1)
		crc = _mm_crc32_u8((uint32_t)crc, (unsigned char)*p);
	return ~(uint32_t)crc;
}

/*
 * The instruction can start in every cycle, so a long text runs in three independent lanes.  A CRC is linear: that of two
 * lanes is the first one's, advanced over a lane of zeros, xor the second one's.
 */
enum { LANE_BYTES = 256, STRIPE_BYTES = 3 * LANE_BYTES };

static uint32_t advanced[4][256];

static void make_advanced(void)
{
	static const char zeros[LANE_BYTES];

	for (int k = 0; k < 4; k++)
		for (uint32_t i = 0; i < 256; i++)
			advanced[k][i] = ~extend_sse(~(i << 8 * k), zeros, LANE_BYTES);
}

static uint64_t advance(uint64_t crc)
{
	return advanced[0][crc & 0xff] ^ advanced[1][crc >> 8 & 0xff] ^ advanced[2][crc >> 16 & 0xff] ^ advanced[3][crc >> 24];
}

__attribute__((target("sse4.2")))
static uint32_t extend_in_lanes(uint32_t start, const char *p, size_t n)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	uint64_t crc = (uint32_t)~start;

	pthread_once(&once, make_advanced);
	for (; n >= STRIPE_BYTES; p += STRIPE_BYTES, n -= STRIPE_BYTES) {
		uint64_t second = 0, third = 0;

		for (const char *at = p; at != p + LANE_BYTES; at += 8) {
			crc = _mm_crc32_u64(crc, load64(at));
			second = _mm_crc32_u64(second, load64(at + LANE_BYTES));
			third = _mm_crc32_u64(third, load64(at + STRIPE_BYTES - LANE_BYTES));
		}
		crc = advance(advance(crc) ^ second) ^ third;
	}
	return extend_sse(~(uint32_t)crc, p, n);
}
#endif

uint32_t record_crc_extend(uint32_t crc, const char *p, size_t n)
{
#ifdef __x86_64__
	if (__builtin_cpu_supports("sse4.2"))
		return n < STRIPE_BYTES ? extend_sse(crc, p, n) : extend_in_lanes(crc, p, n);
#endif
	return record_crc_software(crc, p, n);
}

uint32_t store_crc32c(const char *p, size_t n)
{
	return record_crc_extend(0, p, n);
}

void record_hex(char *out, uint32_t x)
{
	const uint64_t ones = UINT64_C(0x0101010101010101);
	uint64_t digits = x, letters;

	/* Spreads the eight digits over eight bytes, and converts them all at once. */
	digits = (digits | digits << 16) & UINT64_C(0x0000ffff0000ffff);
	digits = (digits | digits << 8) & UINT64_C(0x00ff00ff00ff00ff);
	digits = (digits | digits << 4) & 0x0f * ones;
	letters = (digits + 6 * ones) >> 4 & ones;
	digits = htobe64(digits + '0' * ones + ('a' - '0' - 10) * letters);
	memcpy(out, &digits, RECORD_CRC_BYTES);
}

void record_seal(char *line, size_t json_len)
{
	record_hex(line, store_crc32c(line + RECORD_HEAD_BYTES, json_len));
	line[RECORD_CRC_BYTES] = ' ';
	line[RECORD_HEAD_BYTES + json_len] = '\n';
}

bool record_whole(const char *line, size_t len)
{
	char crc[RECORD_CRC_BYTES];

	if (len <= RECORD_HEAD_BYTES || line[RECORD_CRC_BYTES] != ' ' || line[RECORD_HEAD_BYTES] != '{')
		return false;
	record_hex(crc, store_crc32c(line + RECORD_HEAD_BYTES, len - RECORD_HEAD_BYTES));
	return !memcmp(crc, line, sizeof(crc));
}

/* The difference of two checksums is the checksum of the difference.  Running the CRC backwards leads to the wrong byte. */
bool record_correct(const char *line, size_t len, char *json)
{
	char head[RECORD_HEAD_BYTES + 1] = "00000000 ";
	uint32_t difference;
	int wrong = 0;

	if (len <= RECORD_HEAD_BYTES)
		return false;
	if (json)
		memcpy(json, line + RECORD_HEAD_BYTES, len - RECORD_HEAD_BYTES);
	difference = store_crc32c(line + RECORD_HEAD_BYTES, len - RECORD_HEAD_BYTES);
	record_hex(head, difference);
	for (size_t i = 0; i < RECORD_HEAD_BYTES; i++)
		wrong += head[i] != line[i];
	if (wrong == 1)
		return true;
	memcpy(head, line, RECORD_CRC_BYTES);
	difference ^= (uint32_t)strtoul(head, NULL, 16);
	for (size_t i = len - RECORD_HEAD_BYTES; i--;) {
		for (int bit = 0; bit < 8; bit++)
			difference = difference >> 31 ? (difference ^ POLYNOMIAL) << 1 | 1 : difference << 1;
		if (difference > UINT8_MAX)
			continue;
		if (json)
			json[i] = (char)((unsigned char)json[i] ^ difference);
		return true;
	}
	return false;
}

char *store_snapshot_line(char *out, const char *json, size_t len)
{
	memmove(out + RECORD_HEAD_BYTES, json, len);
	record_seal(out, len);
	return out + len + RECORD_EXTRA_BYTES;
}
