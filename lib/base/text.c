/* text: see text.h */
#include "lib/base/text.h"
#include "lib/base/err.h"
#include "lib/base/utf8.h"

#include <stdlib.h>
#include <string.h>

/* Detects the encoding from the held bytes, and removes a mark. TEXT_UNKNOWN: more bytes are needed. */
static enum text_kind recognise(struct text_decoder *t)
{
	const uint8_t *p = t->held;

	if (t->n < 2)
		return TEXT_UNKNOWN;
	if ((p[0] == 0xff && p[1] == 0xfe) || (p[0] == 0xfe && p[1] == 0xff)) {
		t->n = 0;
		return p[0] == 0xff ? TEXT_UTF16LE : TEXT_UTF16BE;
	}
	if (!p[0] != !p[1])
		return p[0] ? TEXT_UTF16LE : TEXT_UTF16BE;
	if (p[0] != 0xef || p[1] != 0xbb)
		return TEXT_UTF8;
	if (t->n < 3)
		return TEXT_UNKNOWN;
	if (p[2] == 0xbf)
		t->n = 0;
	return TEXT_UTF8;
}

/* Writes the held UTF-16 character as UTF-8, once it is complete. */
static char *take_unit(struct text_decoder *t, char *o)
{
	const unsigned low = t->kind == TEXT_UTF16BE;
	uint32_t first, second;

	if (t->n < 2)
		return o;
	first = t->held[low] | (uint32_t)t->held[!low] << 8;
	if (first >> 11 != 0x1b) {              /* not a surrogate */
		t->n = 0;
		return o + utf8_put(o, first);
	}
	if (first >> 10 == 0x36 && t->n < 4)
		return o;
	second = t->n < 4 ? 0 : t->held[2 + low] | (uint32_t)t->held[2 + !low] << 8;
	if (second >> 10 == 0x37) {
		t->n = 0;
		return o + utf8_put(o, 0x10000 + ((first & 0x3ff) << 10 | (second & 0x3ff)));
	}
	t->n -= 2;
	memmove(t->held, t->held + 2, t->n);
	return take_unit(t, o + utf8_put(o, 0xfffd));
}

/* Converts CR to newline if the first line ends in a lone CR. */
static void settle_ends(struct text_decoder *t, char *p, size_t len)
{
	size_t i = 0;

	if (t->ends == TEXT_ENDS_UNKNOWN) {
		while (i < len && p[i] != '\n' && p[i] != '\r')
			i++;
		if (i < len)
			t->ends = p[i] == '\r' && i + 1 < len && p[i + 1] != '\n' ? TEXT_ENDS_CR : TEXT_ENDS_LF;
	}
	for (; i < len && t->ends == TEXT_ENDS_CR; i++)
		if (p[i] == '\r')
			p[i] = '\n';
}

size_t text_decode(struct text_decoder *t, char *to, const char *from, size_t len)
{
	const char *end = from + len;
	char *o = to;

	while (t->kind != TEXT_UTF8 && from < end) {
		t->held[t->n++] = (uint8_t)*from++;
		if (t->kind == TEXT_UNKNOWN)
			t->kind = recognise(t);
		if (text_is_utf16(t))
			o = take_unit(t, o);
	}
	if (text_is_utf16(t) && !len && t->n)
		o += utf8_put(o, 0xfffd);
	if (t->kind == TEXT_UTF8 || (t->kind == TEXT_UNKNOWN && !len)) {
		memcpy(o, t->held, t->n);
		o += t->n;
	}
	if (t->kind == TEXT_UTF8 || !len)
		t->n = 0;
	if (t->kind == TEXT_UTF8 && from < end) {
		memcpy(o, from, (size_t)(end - from));
		o += end - from;
	}
	settle_ends(t, to, (size_t)(o - to));
	return (size_t)(o - to);
}

char *text_whole(char *text, size_t *len)
{
	struct text_decoder t = { .n = *len < 3 ? (unsigned)*len : 3 };
	char *decoded;
	size_t n;

	memcpy(t.held, text, t.n);
	if (recognise(&t) == TEXT_UTF8 && t.n) {        /* the usual case needs no copy */
		settle_ends(&t, text, *len);
		return text;
	}
	t = (struct text_decoder){};
	decoded = must_malloc(text_room(*len));
	n = text_decode(&t, decoded, text, *len);
	*len = n + text_decode(&t, decoded + n, nullptr, 0);
	free(text);
	return decoded;
}
