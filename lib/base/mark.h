/* mark: detects the byte order marks that editors put before a text (Unicode 15, 23.8). */
#ifndef BASE_MARK_H
#define BASE_MARK_H

#include <stddef.h>
#include <string.h>

/* The length of UTF-8's mark if the text begins with it, else 0. */
static inline size_t mark_utf8(const void *text, size_t len)
{
	return len >= 3 && !memcmp(text, "\xef\xbb\xbf", 3) ? 3 : 0;
}

/* True if the text starts with a UTF-16 mark, which is never valid UTF-8. */
static inline bool mark_utf16(const void *text, size_t len)
{
	return len >= 2 && (!memcmp(text, "\xff\xfe", 2) || !memcmp(text, "\xfe\xff", 2));
}

#endif
