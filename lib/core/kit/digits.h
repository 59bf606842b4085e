/*
 * digits: reads an unsigned decimal number, without the sign, white space and locale that strtoull accepts.
 */
#ifndef KIT_DIGITS_H
#define KIT_DIGITS_H

#include <stdckdint.h>
#include <stddef.h>
#include <stdint.h>

/*
 * Reads the digits at the start of `text`, up to `end` or, if `end` is nullptr, up to the first other byte.  Returns the
 * position after them.  Returns nullptr if there are none or if the number exceeds 64 bits.
 */
static inline const char *digits_read(const char *text, const char *end, uint64_t *value)
{
	const char *c = text;

	for (*value = 0; c != end && *c >= '0' && *c <= '9'; c++)
		if (ckd_mul(value, *value, 10) || ckd_add(value, *value, (uint64_t)(*c - '0')))
			return nullptr;
	return c > text ? c : nullptr;
}

#endif
