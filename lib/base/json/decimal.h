/*
 * decimal: reads up to eight decimal digits with one load.  Stamps and the numbers of forwarded requests have sixteen.
 *
 * A function without the parameter `end` reads DECIMAL_BYTES bytes, so the text must have that many.
 */
#ifndef JSON_DECIMAL_H
#define JSON_DECIMAL_H

#include <endian.h>
#include <stdint.h>
#include <string.h>

enum { DECIMAL_BYTES = 8 };

/* Each digit becomes its value.  The first one is the lowest byte. */
static inline uint64_t decimal_load(const char *text)
{
	uint64_t word;

	memcpy(&word, text, sizeof(word));
	return le64toh(word) ^ UINT64_C(0x3030303030303030);
}

/* Returns how many digits the text starts with. */
static inline unsigned decimal_count(const char *text)
{
	uint64_t word = decimal_load(text);
	/* Adding 6 sets a high bit in a value above 9.  A carry can reach only the bytes after the first such value. */
	uint64_t others = (word | (word + UINT64_C(0x0606060606060606))) & UINT64_C(0xf0f0f0f0f0f0f0f0);

	return others ? (unsigned)__builtin_ctzll(others) / 8 : DECIMAL_BYTES;
}

/* Returns the value of the first `count` digits, of which there is at least one. */
static inline uint64_t decimal_value(const char *text, unsigned count)
{
	uint64_t digits = decimal_load(text) << 8 * (DECIMAL_BYTES - count);
	uint64_t pairs = (digits * 10 + (digits >> 8)) & UINT64_C(0x00ff00ff00ff00ff);
	uint64_t fours = (pairs * 100 + (pairs >> 16)) & UINT64_C(0x0000ffff0000ffff);

	return (fours * 10000 + (fours >> 32)) & UINT32_MAX;
}

/* Reads the digits at the start of a text, and returns their end.  The value wraps if there are more than 19. */
static inline const char *decimal_read(const char *text, const char *end, uint64_t *value)
{
	static const uint32_t scale[DECIMAL_BYTES + 1] = { 1, 10, 100, 1000, 10000, 100000, 1000000, 10000000, 100000000 };

	*value = 0;
	while (end - text >= DECIMAL_BYTES) {
		unsigned count = decimal_count(text);

		if (count)
			*value = *value * scale[count] + decimal_value(text, count);
		text += count;
		if (count < DECIMAL_BYTES)
			return text;
	}
	for (unsigned digit; text < end && (digit = (unsigned char)*text - (unsigned)'0') < 10; text++)
		*value = *value * 10 + digit;
	return text;
}

#endif
