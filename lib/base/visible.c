/* visible: see visible.h */
#include "lib/base/visible.h"
#include "lib/base/err.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

uint32_t visible_next(const char **s, const char *end)
{
	const unsigned char *p = (const unsigned char *)*s;
	size_t room = (size_t)(end - *s), more;
	uint32_t c = *p, least;

	(*s)++;
	if (c < 0x80)
		return c;
	if (c < 0xc2 || c > 0xf4)
		return VISIBLE_NONE;
	more = c < 0xe0 ? 1 : c < 0xf0 ? 2 : 3;
	least = more == 1 ? 0x80 : more == 2 ? 0x800 : 0x10000;
	if (room <= more)
		return VISIBLE_NONE;
	c &= 0x3f >> more;
	for (size_t i = 1; i <= more; i++) {
		if ((p[i] & 0xc0) != 0x80)
			return VISIBLE_NONE;
		c = c << 6 | (p[i] & 0x3f);
	}
	if (c < least || c > 0x10ffff || (c >= 0xd800 && c < 0xe000))
		return VISIBLE_NONE;
	*s += more;
	return c;
}

bool visible_steers(uint32_t c)
{
	return c < 0x20 || (c >= 0x7f && c < 0xa0) || (c >= 0x2028 && c <= 0x202e) || (c >= 0x2066 && c <= 0x2069) ||
		c == VISIBLE_NONE;
}

size_t visible_text(const char *text, size_t len, const char *keep, char *out)
{
	const char *end = text + len, *start = out;
	size_t backslashes = 0;         /* directly before this character; not doubled yet */

	while (text != end) {
		const char *at = text;
		uint32_t c = visible_next(&text, end);
		bool escaped = visible_steers(c) && (!c || c > 0x7f || !strchr(keep, (int)c));

		if (escaped || ((c == 'u' || c == 'x') && text != end && *text == '{'))
			for (; backslashes; backslashes--)
				*out++ = '\\';
		backslashes = c == '\\' ? backslashes + 1 : 0;
		if (c == VISIBLE_NONE) {
			out += sprintf(out, "\\x{%02X}", (unsigned char)*at);
		} else if (escaped) {
			out += sprintf(out, "\\u{%02X}", (unsigned)c);
		} else {
			memcpy(out, at, (size_t)(text - at));
			out += text - at;
		}
	}
	return (size_t)(out - start);
}

void visible_print(FILE *f, const char *text, size_t len)
{
	char *shown;

	if (!len)
		return;         /* `text` may be null */
	if (!isatty(fileno(f))) {
		fwrite(text, 1, len, f);
		return;
	}
	shown = must_malloc(6 * len + 1);
	fwrite(shown, 1, visible_text(text, len, "\n\t", shown), f);
	free(shown);
}
