/* reply: see reply.h */
#include "cmd/kv-redis/protocol/reply.h"

#include <stdarg.h>
#include <stdio.h>

enum { ERROR_BYTES = 1024, NUMBER_BYTES = 32 };

/* Appends the text and a CRLF.  Any other CR or LF would let a client's text forge a reply. */
static void put_as_one_line(struct buf *out, struct wire_text text)
{
	size_t start = out->len;

	buf_add(out, text.p, text.len);
	for (size_t i = start; i < out->len; i++)
		if (out->at[i] == '\r' || out->at[i] == '\n')
			out->at[i] = ' ';
	buf_puts(out, "\r\n");
}

void resp_put_line(struct buf *out, char type, struct wire_text text)
{
	buf_putc(out, type);
	put_as_one_line(out, text);
}

static void put_header(struct buf *out, char type, size_t count)
{
	buf_putc(out, type);
	buf_u64(out, count);
	buf_puts(out, "\r\n");
}

void resp_put_status(struct buf *out, const char *text)
{
	resp_put_line(out, '+', wire_text_of(text));
}

void resp_put_error(struct buf *out, const char *format, ...)
{
	char text[ERROR_BYTES];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	resp_put_line(out, '-', wire_text_of(text));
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

void resp_put_decimal(struct buf *out, uint64_t number)
{
	char digits[NUMBER_BYTES];

	snprintf(digits, sizeof(digits), "%ju", (uintmax_t)number);
	resp_put_string(out, digits);
}

void resp_put_verbatim(struct buf *out, int protocol, const char *format, struct wire_text text)
{
	if (protocol == 2) {
		resp_put_bulk(out, text);
		return;
	}
	put_header(out, '=', strlen("txt:") + text.len);
	buf_printf(out, "%-3.3s:", format);
	buf_add(out, text.p, text.len);
	buf_puts(out, "\r\n");
}

void resp_put_boolean(struct buf *out, int protocol, bool value)
{
	if (protocol == 2)
		resp_put_integer(out, value);
	else
		buf_puts(out, value ? "#t\r\n" : "#f\r\n");
}

void resp_put_double(struct buf *out, int protocol, double number)
{
	char digits[NUMBER_BYTES];

	snprintf(digits, sizeof(digits), "%.17g", number);
	if (protocol == 2)
		resp_put_string(out, digits);
	else
		resp_put_line(out, ',', wire_text_of(digits));
}

void resp_put_big_number(struct buf *out, int protocol, struct wire_text digits)
{
	if (protocol == 2)
		put_header(out, '$', digits.len);
	else
		buf_putc(out, '(');
	put_as_one_line(out, digits);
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

void resp_put_push(struct buf *out, int protocol, size_t count)
{
	put_header(out, protocol == 2 ? '*' : '>', count);
}

void resp_put_map(struct buf *out, int protocol, size_t pairs)
{
	if (protocol == 2)
		resp_put_array(out, 2 * pairs);
	else
		put_header(out, '%', pairs);
}
