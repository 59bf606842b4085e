/* buf: see buf.h */
#include "lib/base/buf.h"
#include "lib/base/err.h"
#include "lib/base/utf8.h"
#include "lib/base/visible.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

enum { FIRST_ROOM = 256, LARGE_BYTES = 1 << 20 };

char *buf_grow(struct buf *b, size_t n)
{
	size_t room = b->room ? b->room : FIRST_ROOM;
	char *memory = b->at ? b->at - b->start : NULL;

	assert(n < SIZE_MAX / 4);
	if (b->at && b->start) {
		memmove(memory, b->at, b->len);
		b->at = memory;
		b->start = 0;
		/* Half of it free: else bytes would be moved again and again for a little room. */
		if (b->room / 2 >= b->len && b->room - b->len >= n)
			return b->at + b->len;
	}
	while (room - b->len < n)
		room *= 2;
	/* Under a limit on mappings, the unused room counts too.  So a single large addition is not rounded up that far. */
	if (n >= LARGE_BYTES && room > 2 * b->room)
		room = MIN(room, b->len + n + n / 64);
	b->at = must_realloc(memory, room);
	b->room = room;
	return b->at + b->len;
}

void buf_resize(struct buf *b, size_t room)
{
	char *memory = b->at ? b->at - b->start : NULL;

	assert(room && room >= b->len);
	if (memory && b->start)
		memmove(memory, b->at, b->len);
	*b = (struct buf){ .at = room == b->room ? memory : must_realloc(memory, room), .len = b->len, .room = room };
}

void buf_excerpt(struct buf *b, const char *text, size_t len, size_t most)
{
	size_t n = utf8_prefix(text, len, most);

	buf_add(b, text, n);
	buf_puts(b, n < len ? "..." : "");
}

size_t buf_u64_len(uint64_t x)
{
	size_t count = 0;

	for (; x >= 10000; x /= 10000)
		count += 4;
	return count + 1 + (x >= 10) + (x >= 100) + (x >= 1000);
}

static void put_two_digits(char *out, size_t x)
{
	static const char pairs[] =
		"0001020304050607080910111213141516171819202122232425262728293031323334353637383940414243444546474849"
		"5051525354555657585960616263646566676869707172737475767778798081828384858687888990919293949596979899";

	memcpy(out, pairs + 2 * x, 2);
}

/* Divisions of 32 bits are cheaper, and the two halves do not depend on each other. */
static void put_eight_digits(char *out, uint32_t x)
{
	uint32_t high = x / 10000, low = x % 10000;

	put_two_digits(out, high / 100);
	put_two_digits(out + 2, high % 100);
	put_two_digits(out + 4, low / 100);
	put_two_digits(out + 6, low % 100);
}

void buf_u64(struct buf *b, uint64_t x)
{
	size_t len = buf_u64_len(x);
	char *digits = buf_room(b, len);
	uint32_t rest;

	b->len += len;
	for (; len >= 8; len -= 8, x /= 100000000)
		put_eight_digits(digits + len - 8, (uint32_t)(x % 100000000));
	for (rest = (uint32_t)x; len >= 2; len -= 2, rest /= 100)
		put_two_digits(digits + len - 2, rest % 100);
	if (len)
		*digits = (char)('0' + rest);
}

void buf_size(struct buf *b, uint64_t bytes)
{
	const char *unit = " KMGT";

	for (; unit[1] && bytes && bytes % 1024 == 0; unit++)
		bytes /= 1024;
	buf_u64(b, bytes);
	buf_add(b, unit, *unit != ' ');
}

void buf_printf(struct buf *b, const char *fmt, ...)
{
	va_list ap;
	int n;

	va_start(ap, fmt);
	n = vsnprintf(NULL, 0, fmt, ap);
	va_end(ap);
	assert(n >= 0);
	va_start(ap, fmt);
	vsnprintf(buf_room(b, (size_t)n + 1), (size_t)n + 1, fmt, ap);
	va_end(ap);
	b->len += (size_t)n;
}

void buf_drop(struct buf *b, size_t n)
{
	assert(n <= b->len);
	b->len -= n;
	if (!b->len) {
		if (b->at)
			b->at -= b->start;
		b->start = 0;
		return;
	}
	b->at += n;
	b->start += n;
}

void buf_clear(struct buf *b, size_t keep)
{
	if (b->room > keep) {
		buf_release(b);
		return;
	}
	buf_drop(b, b->len);
}

/* Appends a format for printf(1).  A leading hyphen would be an option, and an interactive bash expands `!`. */
static void put_printf_format(struct buf *b, const char *start, const char *end)
{
	for (const char *at = start, *next = at; at < end; at = next) {
		const bool printable = !visible_steers(visible_next(&next, end));

		if (*at == '\n')
			buf_puts(b, "\\n");
		else if (*at == '\t')
			buf_puts(b, "\\t");
		else if (*at == '%' || *at == '\\')
			buf_printf(b, "%c%c", *at, *at);
		else if (*at == '\'')
			buf_puts(b, "'\\''");
		else if (printable && *at != '!' && (at > start || *at != '-'))
			buf_add(b, at, (size_t)(next - at));
		else
			for (; at < next; at++)
				buf_printf(b, "\\%03o", (unsigned char)*at);
	}
}

/* dash lacks $'...'.  A command substitution drops trailing newlines, so these come from the default IFS. */
static void put_escaped_word(struct buf *b, const char *word)
{
	const char *end = word + strlen(word);

	while (end > word && end[-1] == '\n')
		end--;
	buf_puts(b, "\"$(printf '");
	put_printf_format(b, word, end);
	buf_puts(b, "')");
	for (; *end; end++)
		buf_puts(b, "${IFS#??}");
	buf_putc(b, '"');
}

static void put_quoted_word(struct buf *b, const char *word)
{
	buf_putc(b, '\'');
	for (; *word; word++)
		if (*word == '\'')
			buf_puts(b, "'\\''");
		else
			buf_putc(b, *word);
	buf_putc(b, '\'');
}

void buf_put_shell_word(struct buf *b, const char *word)
{
	static const char plain[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_.,:=/@%+-";
	const char *at = word, *end = word + strlen(word);
	bool printable = true;

	while (printable && at < end)
		printable = !visible_steers(visible_next(&at, end));
	buf_putc(b, ' ');
	if (*word && !word[strspn(word, plain)])
		buf_puts(b, word);
	else if (printable)
		put_quoted_word(b, word);
	else
		put_escaped_word(b, word);
}

void buf_put_shell_operands(struct buf *b, const char *const *words, size_t count)
{
	bool has_dash = false;

	for (size_t i = 0; i < count; i++)
		has_dash |= *words[i] == '-';
	if (has_dash)
		buf_puts(b, " --");
	for (size_t i = 0; i < count; i++)
		buf_put_shell_word(b, words[i]);
}

char *buf_next_string(const struct buf *b, const char *string)
{
	const size_t offset = string ? (size_t)(string - b->at) + strlen(string) + 1 : 0;

	return offset < b->len ? b->at + offset : NULL;
}
