/* nodes_word: splits a line of a file of nodes into words, for the parser and the census. */
#ifndef HASHRING_NODES_WORD_H
#define HASHRING_NODES_WORD_H

#include <string.h>

#include "lib/base/mark.h"

/* The length of a white space at p, or 0: also of a no-break space, as web pages have it, and of the mark before a text. */
static inline size_t space_len(const char *p, const char *end)
{
	if (*p == ' ' || *p == '\t' || *p == '\r')
		return 1;
	if (end - p >= 2 && !memcmp(p, "\xc2\xa0", 2))
		return 2;
	return mark_utf8(p, (size_t)(end - p));
}

/* A fast test that rules out white space. */
static inline bool is_graphic(char c)
{
	return c > ' ' && c < 0x7f;
}

static inline const char *skip_spaces(const char *p, const char *end)
{
	size_t n;

	while (p < end && !is_graphic(*p) && (n = space_len(p, end)))
		p += n;
	return p;
}

static inline size_t word(const char **at, const char *end)
{
	const char *p = skip_spaces(*at, end);

	*at = p;
	while (p < end && (is_graphic(*p) || !space_len(p, end)))
		p++;
	return (size_t)(p - *at);
}

#endif
