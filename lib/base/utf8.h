/* utf8: encodes a character, and cuts a text between characters. */
#ifndef BASE_UTF8_H
#define BASE_UTF8_H

#include <stddef.h>
#include <stdint.h>

/* Writes the 1 to 4 bytes of a character.  Returns their number. */
static inline size_t utf8_put(char *out, uint32_t c)
{
	static const uint8_t lead[] = { 0, 0xc0, 0xe0, 0xf0 };
	size_t more = (size_t)(c >= 0x80) + (c >= 0x800) + (c >= 0x10000);

	for (size_t i = more; i; i--, c >>= 6)
		out[i] = (char)(0x80 | (c & 0x3f));
	out[0] = (char)(lead[more] | c);
	return more + 1;
}

/* Returns the length of the longest prefix that has at most `most` bytes and splits no character. */
static inline size_t utf8_prefix(const char *text, size_t len, size_t most)
{
	if (len <= most)
		return len;
	while (most && (text[most] & 0xc0) == 0x80)
		most--;
	return most;
}

/* For a text that was cut after `len` bytes: returns its length without a last character that may be incomplete. */
static inline size_t utf8_trim(const char *text, size_t len)
{
	while (len && (text[len - 1] & 0xc0) == 0x80)
		len--;
	return len && text[len - 1] & 0x80 ? len - 1 : len;
}

#endif
