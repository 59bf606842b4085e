/*
 * text: converts a hand-edited file to UTF-8 without a byte order mark.
 *
 * Windows editors and shells save UTF-16, and put a mark before UTF-16 or UTF-8. UTF-16 without a mark is detected by
 * the NUL byte in its first character, which no valid input has. An unpaired surrogate becomes U+FFFD. If the first
 * line ends in a lone CR, as old programs write, each CR becomes a newline.
 */
#ifndef BASE_TEXT_H
#define BASE_TEXT_H

#include <stddef.h>
#include <stdint.h>

/* Zero it before the first piece. */
struct text_decoder {
	enum text_kind { TEXT_UNKNOWN, TEXT_UTF8, TEXT_UTF16LE, TEXT_UTF16BE } kind;
	enum text_ends { TEXT_ENDS_UNKNOWN, TEXT_ENDS_LF, TEXT_ENDS_CR } ends;
	unsigned n;
	uint8_t held[4];                /* the bytes of an incomplete character or mark */
};

static inline bool text_is_utf16(const struct text_decoder *t)
{
	return t->kind == TEXT_UTF16LE || t->kind == TEXT_UTF16BE;
}

/* Returns the output size that a piece of `len` bytes may need. */
static inline size_t text_room(size_t len)
{
	return len + len / 2 + 2 * sizeof ((struct text_decoder *)0)->held;
}

/* Decodes the next piece into `to`, and returns the number of bytes written. `len` 0 marks the end of the file. */
size_t text_decode(struct text_decoder *, char *to, const char *from, size_t len);

/* Decodes a whole file in memory from malloc. Like realloc, it may free `text` and return another block. */
char *text_whole(char *text, size_t *len);

#endif
