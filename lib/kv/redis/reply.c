/* reply: see reply.h */
#include "lib/kv/redis/reply.h"

#include <stdarg.h>
#include <stdio.h>

enum { ERROR_BYTES = 1024 };

static void put_line(struct buf *out, char type, const char *text)
{
	buf_putc(out, type);
	buf_puts(out, text);
	buf_puts(out, "\r\n");
}

static void put_header(struct buf *out, char type, size_t count)
{
	buf_putc(out, type);
	buf_u64(out, count);
	buf_puts(out, "\r\n");
}

void resp_put_status(struct buf *out, const char *text)
{
	put_line(out, '+', text);
}

void resp_put_error(struct buf *out, const char *format, ...)
{
	char text[ERROR_BYTES];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	for (char *c = text; (c = strpbrk(c, "\r\n")); )
		*c = ' ';
	put_line(out, '-', text);
}

void resp_put_integer(struct buf *out, int64_t number)
{
	buf_puts(out, number < 0 ? ":-" : ":");
	buf_u64(out, number < 0 ? -(uint64_t)number : (uint64_t)number);
	buf_puts(out, "\r\n");
}

void resp_put_bulk(struct buf *out, struct wire_text bytes)
{
	put_header(out, '$', bytes.len);
	buf_add(out, bytes.p, bytes.len);
	buf_puts(out, "\r\n");
}

void resp_put_string(struct buf *out, const char *text)
{
	resp_put_bulk(out, wire_text_of(text));
}

void resp_put_verbatim(struct buf *out, int protocol, struct wire_text text)
{
	static const char format[] = "txt:";

	if (protocol == 2) {
		resp_put_bulk(out, text);
		return;
	}
	put_header(out, '=', strlen(format) + text.len);
	buf_puts(out, format);
	buf_add(out, text.p, text.len);
	buf_puts(out, "\r\n");
}

void resp_put_null(struct buf *out, int protocol)
{
	buf_puts(out, protocol == 2 ? "$-1\r\n" : "_\r\n");
}

void resp_put_null_array(struct buf *out, int protocol)
{
	buf_puts(out, protocol == 2 ? "*-1\r\n" : "_\r\n");
}

void resp_put_array(struct buf *out, size_t count)
{
	put_header(out, '*', count);
}

void resp_put_set(struct buf *out, int protocol, size_t count)
{
	put_header(out, protocol == 2 ? '*' : '~', count);
}

void resp_put_map(struct buf *out, int protocol, size_t pairs)
{
	if (protocol == 2)
		resp_put_array(out, 2 * pairs);
	else
		put_header(out, '%', pairs);
}
