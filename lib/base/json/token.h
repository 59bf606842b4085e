/*
 * token: inside the json module, the grammar of numbers and literals.
 *
 * The text must end in a bracket, which stops every number.
 */
#ifndef JSON_TOKEN_H
#define JSON_TOKEN_H

#include "lib/base/json/block.h"

static inline bool token_is_digit(char c)
{
	return c >= '0' && c <= '9';
}

/* Returns the position after one or more digits.  Without a digit, it returns nullptr and sets *wrong. */
static inline const char *token_digits_end(const char *p, const char **wrong)
{
	if (UNLIKELY(!token_is_digit(*p))) {
		*wrong = p;
		return nullptr;
	}
	do
		p++;
	while (token_is_digit(*p));
	return p;
}

/* Returns the position after the number.  If a digit is missing, it returns nullptr and sets *wrong to that place. */
static inline const char *token_number_end(const char *p, const char **wrong)
{
	p += *p == '-';
	p = *p == '0' ? p + 1 : token_digits_end(p, wrong);
	if (p && *p == '.')
		p = token_digits_end(p + 1, wrong);
	if (p && (*p | 0x20) == 'e')
		p = token_digits_end(p + 1 + (p[1] == '+' || p[1] == '-'), wrong);
	return p;
}

/* Returns the position after true, false or null, or nullptr. */
static inline const char *token_literal_end(const char *p, const char *end)
{
	if (end - p >= 4 && (!memcmp(p, "true", 4) || !memcmp(p, "null", 4)))
		return p + 4;
	return end - p >= 5 && !memcmp(p, "false", 5) ? p + 5 : nullptr;
}

#endif
