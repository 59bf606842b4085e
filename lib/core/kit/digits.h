/*
 * digits: reads an unsigned decimal number, without the sign, white space and locale that strtoull accepts.
 */
#ifndef KIT_DIGITS_H
#define KIT_DIGITS_H

#include <stddef.h>
#include <stdint.h>

/*
 * Reads the digits at the start of `text`, up to `end` or, if `end` is NULL, up to the first other byte.  Returns the
 * position after them.  Returns NULL if there are none or if the number exceeds 64 bits.
 */
static inline const char *digits_read(const char *text, const char *end, uint64_t *value)
{
	const char *c = text;

	for (*value = 0; c != end && *c >= '0' && *c <= '9'; c++)
		if (__builtin_mul_overflow(*value, 10, value) ||
		    __builtin_add_overflow(*value, (uint64_t)(*c - '0'), value))
			return NULL;
	return c > text ? c : NULL;
}

#endif
