/* lz: see lz.h.  The search is greedy, and tries two candidates: the previous distance, and a hash table's entry. */
#include "lib/node/keys/lz.h"
#include "lib/core/kit/splitmix.h"

#include <assert.h>
#include <stdbool.h>

enum {
	HASH_BITS = 13,
	WORD_BYTES = 8,                 /* that are hashed; also the shortest match with a new distance */
	REPEAT_BYTES_MIN = 4,           /* the shortest match with the previous distance */
	DISTANCE_BYTES = 2,             /* the typical cost of a new distance */
	SKIP_BITS = 5,                  /* the search takes longer strides after each 32 bytes without a match */
};

struct match {
	size_t len, distance;
};

struct compressor {
	const char *plain;
	size_t len;
	size_t done;                    /* the bytes before this offset are in the output */
	size_t distance;                /* of the previous match, or 0 */
	uint32_t seen[1 << HASH_BITS];  /* by the hash of a word: its last offset */
};

/* --- Compressing --- */

static uint64_t word_at(const char *p)
{
	uint64_t word;

	memcpy(&word, p, sizeof(word));
	return word;
}

static struct match match_at(const struct compressor *c, size_t at, size_t distance)
{
	const char *here = c->plain + at, *there = here - distance;
	size_t len = 0, most = c->len - at;

	if (!distance)
		return (struct match){ 0 };
	while (len + WORD_BYTES <= most && word_at(here + len) == word_at(there + len))
		len += WORD_BYTES;
	while (len < most && here[len] == there[len])
		len++;
	return (struct match){ len, distance };
}

/* The length is 0 if no match is worth its bytes. */
static struct match find_match(struct compressor *c, size_t at)
{
	uint32_t *seen = &c->seen[word_at(c->plain + at) * SPLITMIX_GAMMA >> (64 - HASH_BITS)];
	struct match repeated = match_at(c, at, c->distance), hashed = match_at(c, at, at - *seen);

	*seen = (uint32_t)at;
	if (hashed.len >= WORD_BYTES && hashed.len > repeated.len + DISTANCE_BYTES)
		return hashed;
	if (repeated.len >= REPEAT_BYTES_MIN)
		return repeated;
	return (struct match){ 0 };
}

static void put_number(struct buf *out, size_t number)
{
	for (; number >= 0x80; number >>= 7)
		buf_putc(out, (char)(number | 0x80));
	buf_putc(out, (char)number);
}

/* Writes the literals before `at`, and the match that starts there. */
static void put_sequence(struct compressor *c, size_t at, struct match match, struct buf *out)
{
	bool has_distance = match.distance != c->distance;

	put_number(out, at - c->done);
	buf_add(out, c->plain + c->done, at - c->done);
	put_number(out, 2 * match.len + has_distance);
	if (has_distance)
		put_number(out, match.distance);
	c->done = at + match.len;
	c->distance = match.distance;
}

void lz_compress(const char *plain, size_t len, struct buf *out)
{
	struct compressor c = { .plain = plain, .len = len };
	size_t at = 0;

	assert(len <= UINT32_MAX);
	while (at + WORD_BYTES <= len) {
		struct match match = find_match(&c, at);

		if (match.len) {
			put_sequence(&c, at, match, out);
			at = c.done;
		} else {
			at += 1 + ((at - c.done) >> SKIP_BITS);
		}
	}
	if (c.done < len)
		put_sequence(&c, len, (struct match){ 0, c.distance }, out);
}

/* --- Expanding --- */

static size_t take_number(const char **p, const char *end)
{
	size_t number = 0;

	for (unsigned shift = 0;; shift += 7) {
		unsigned char byte;

		assert(*p < end);
		assert(shift < 64);
		byte = (unsigned char)*(*p)++;
		number |= (size_t)(byte & 0x7f) << shift;
		if (byte < 0x80)
			return number;
	}
}

/* A match may overlap its source.  The bytes then repeat, so each copy can be twice as long as the one before. */
static void copy_match(char *to, struct match match)
{
	const char *from = to - match.distance, *end = to + match.len;

	while (to < end) {
		size_t len = (size_t)(end - to);

		if (len > (size_t)(to - from))
			len = (size_t)(to - from);
		assert(len);
		memcpy(to, from, len);
		to += len;
	}
}

void lz_expand(const char *packed, size_t packed_len, char *plain, size_t len)
{
	const char *end = packed + packed_len;
	struct match match = { 0 };
	size_t at = 0;

	while (packed < end) {
		size_t literals = take_number(&packed, end), code;

		assert(literals <= (size_t)(end - packed));
		assert(literals <= len - at);
		memcpy(plain + at, packed, literals);
		packed += literals;
		at += literals;
		code = take_number(&packed, end);
		match.len = code / 2;
		if (code % 2)
			match.distance = take_number(&packed, end);
		assert(match.distance <= at);
		assert(match.len <= len - at);
		copy_match(plain + at, match);
		at += match.len;
	}
	assert(at == len);
}
