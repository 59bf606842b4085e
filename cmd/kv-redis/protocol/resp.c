/* resp: see resp.h */
#include "cmd/kv-redis/protocol/resp.h"
#include "lib/base/err.h"
#include "lib/base/mark.h"
#include "lib/core/kit/digits.h"
#include "cmd/kv-redis/protocol/inline.h"
#include "cmd/kv-redis/protocol/limits.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>

enum {
	HEADER_BYTES_MAX = 24,          /* a type, a 64-bit number and CR LF */
	SHORT_DIGITS = 4,               /* of a number in a header that the fast path takes */
	KEPT_BYTES = 8 << 10,           /* of the memory of an empty queue */
};

static const char CRLF[] = "\r\n";

bool resp_parse_integer(struct wire_text text, int64_t *number)
{
	const char *end = text.p + text.len;
	bool negative = text.len && *text.p == '-';
	const char *first = text.p + negative;
	uint64_t magnitude;

	if (digits_read(first, end, &magnitude) != end || (*first == '0' && text.len > 1) ||
	    magnitude > (uint64_t)INT64_MAX + negative)
		return false;
	*number = negative ? -(int64_t)(magnitude - 1) - 1 : (int64_t)magnitude;
	return true;
}

/* --- The queue --- */

static void put_length(struct buf *queue, size_t length)
{
	uint32_t word = (uint32_t)length;

	buf_add(queue, &word, sizeof(word));
}

static void set_length(struct buf *queue, size_t offset, size_t length)
{
	uint32_t word = (uint32_t)length;

	memcpy(queue->at + offset, &word, sizeof(word));
}

static size_t read_length(const char **at)
{
	uint32_t word;

	memcpy(&word, *at, sizeof(word));
	*at += sizeof(word);
	return word;
}

size_t resp_read(const struct resp_parser *p, size_t offset, struct resp_arguments *arguments)
{
	const char *at = p->queue.at + offset;

	assert(offset < p->complete);
	arguments->count = read_length(&at);
	MUST_RESERVE(arguments->at, arguments->room, arguments->count);
	for (size_t i = 0; i < arguments->count; i++) {
		size_t len = read_length(&at);

		arguments->at[i] = (struct wire_text){ at, len };
		at += len;
	}
	return (size_t)(at - p->queue.at);
}

void resp_drop(struct resp_parser *p, size_t offset)
{
	assert(offset <= p->complete);
	buf_drop(&p->queue, offset);
	p->complete -= offset;
	if (!p->queue.len)
		buf_clear(&p->queue, KEPT_BYTES);
}

void resp_release(struct resp_parser *p)
{
	buf_release(&p->queue);
	buf_release(&p->line);
}

static void end_command(struct resp_parser *p)
{
	p->complete = p->queue.len;
	p->commands++;
	p->expects = RESP_COMMAND;
}

[[gnu::format(printf, 2, 3)]]
static void fail(struct resp_parser *p, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	vsnprintf(p->error, sizeof(p->error), format, args);
	va_end(args);
	p->failure = RESP_PROTOCOL_ERROR;
}

/* --- Lines --- */

static void parse_inline(struct resp_parser *p, struct wire_text line)
{
	/* An editor may have saved a file of commands with a byte order mark. */
	size_t count = 0, mark = p->commands ? 0 : mark_utf8(line.p, line.len);

	line = (struct wire_text){ line.p + mark, line.len - mark };
	if (inline_is_http(line, p->commands == 0)) {
		p->failure = RESP_HTTP;
		return;
	}
	if (!inline_has_word(&line))
		return;
	put_length(&p->queue, 0);
	do {
		size_t header = p->queue.len;

		put_length(&p->queue, 0);
		if (!inline_read_word(&line, &p->queue)) {
			fail(p, "unbalanced quotes in request");
			return;
		}
		set_length(&p->queue, header, p->queue.len - header - sizeof(uint32_t));
		count++;
	} while (inline_has_word(&line));
	set_length(&p->queue, p->complete, count);
	end_command(p);
}

/* Parses the number between a header's type and its CR LF. */
static bool parse_header(struct wire_text line, int64_t *number)
{
	return line.len > 3 && !memcmp(line.p + line.len - 2, CRLF, 2) &&
	       resp_parse_integer((struct wire_text){ line.p + 1, line.len - 3 }, number);
}

static void parse_array_header(struct resp_parser *p, struct wire_text line)
{
	int64_t count;

	if (!parse_header(line, &count)) {
		fail(p, "invalid multibulk length");
	} else if (count > REDIS_ARGUMENTS_MAX) {
		fail(p, "invalid multibulk length: a command has at most %d arguments", REDIS_ARGUMENTS_MAX);
	} else if (count > 0) {
		put_length(&p->queue, (size_t)count);
		p->arguments_left = (size_t)count;
		p->command_bytes = 0;
		p->expects = RESP_BULK_HEADER;
	}
}

static void parse_bulk_header(struct resp_parser *p, struct wire_text line)
{
	int64_t len;

	if (!parse_header(line, &len) || len < 0) {
		fail(p, "invalid bulk length");
	} else if ((uint64_t)len > REDIS_COMMAND_BYTES_MAX - p->command_bytes) {
		fail(p, "invalid bulk length: a command has at most %d MiB", REDIS_COMMAND_BYTES_MAX >> 20);
	} else {
		put_length(&p->queue, (size_t)len);
		p->bytes_left = (size_t)len;
		p->command_bytes += (size_t)len;
		p->expects = RESP_BULK;
	}
}

/* --- The states.  Each consumes a part of the input, and returns its length. --- */

static size_t feed_line(struct resp_parser *p, const char *bytes, size_t len)
{
	int type = (unsigned char)(p->line.len ? *p->line.at : *bytes);
	bool is_inline = p->expects == RESP_COMMAND && type != '*';
	size_t room = (is_inline ? REDIS_INLINE_BYTES_MAX : HEADER_BYTES_MAX) - p->line.len;
	struct wire_text line = { bytes, len < room ? len : room };
	const char *newline = memchr(line.p, '\n', line.len);
	size_t used = newline ? (size_t)(newline + 1 - bytes) : line.len;

	if (p->expects == RESP_BULK_HEADER && type != '$') {
		fail(p, "expected '$', got '%c'", type >= ' ' && type <= '~' ? type : ' ');
		return used;
	}
	line.len = used;
	if (p->line.len || !newline) {
		buf_add(&p->line, bytes, used);
		line = (struct wire_text){ p->line.at, p->line.len };
	}
	if (!newline && used < room)
		return used;
	if (p->expects == RESP_BULK_HEADER)
		parse_bulk_header(p, line);
	else if (!is_inline)
		parse_array_header(p, line);
	else if (newline)
		parse_inline(p, line);
	else
		fail(p, "too big inline request");
	if (p->line.len)
		buf_release(&p->line);
	return used;
}

static size_t feed_bulk(struct resp_parser *p, const char *bytes, size_t len)
{
	size_t used = len < p->bytes_left ? len : p->bytes_left;

	buf_add(&p->queue, bytes, used);
	p->bytes_left -= used;
	if (!p->bytes_left) {
		p->bytes_left = strlen(CRLF);
		p->expects = RESP_BULK_END;
	}
	return used;
}

static size_t feed_bulk_end(struct resp_parser *p, const char *bytes, size_t len)
{
	size_t used = 0;

	for (; used < len && p->bytes_left; used++, p->bytes_left--) {
		if (bytes[used] != CRLF[strlen(CRLF) - p->bytes_left]) {
			fail(p, "a bulk string does not end with CR LF at its length");
			return used;
		}
	}
	if (p->bytes_left)
		return used;
	if (--p->arguments_left)
		p->expects = RESP_BULK_HEADER;
	else
		end_command(p);
	return used;
}

/* --- The fast path --- */

/* Takes a header whose number is positive and short.  Returns the position after it, or nullptr. */
static inline const char *take_short_header(const char *at, const char *end, char type, uint32_t *number)
{
	if (end - at < 1 + SHORT_DIGITS + 2 || at[0] != type || at[1] < '1' || at[1] > '9')
		return nullptr;
	*number = (uint32_t)(at[1] - '0');
	at += 2;
	for (int digits = 1; digits < SHORT_DIGITS && *at >= '0' && *at <= '9'; digits++)
		*number = 10 * *number + (uint32_t)(*at++ - '0');
	return memcmp(at, CRLF, 2) ? nullptr : at + 2;
}

/*
 * Consumes one command if it is a complete and valid array with short headers.  Returns its length.  Otherwise it
 * returns 0, and leaves the command to the states.
 */
static size_t feed_whole_command(struct resp_parser *p, const char *bytes, size_t len)
{
	const char *end = bytes + (len < REDIS_COMMAND_BYTES_MAX ? len : REDIS_COMMAND_BYTES_MAX);
	uint32_t count, length;
	const char *at = take_short_header(bytes, end, '*', &count);
	char *to;

	if (!at)
		return 0;
	/* No header is shorter than the word that replaces it. */
	to = mempcpy(buf_room(&p->queue, (size_t)(end - bytes)), &count, sizeof(count));
	for (; count; count--) {
		at = take_short_header(at, end, '$', &length);
		if (!at || (size_t)(end - at) < length + 2 || memcmp(at + length, CRLF, 2) != 0)
			return 0;
		to = mempcpy(to, &length, sizeof(length));
		to = mempcpy(to, at, length);
		at += length + 2;
	}
	p->queue.len = (size_t)(to - p->queue.at);
	p->whole_commands++;
	end_command(p);
	return (size_t)(at - bytes);
}

static size_t feed_command(struct resp_parser *p, const char *bytes, size_t len)
{
	size_t used = feed_whole_command(p, bytes, len);

	return used ? used : feed_line(p, bytes, len);
}

void resp_feed(struct resp_parser *p, const char *bytes, size_t len)
{
	for (size_t at = 0; at < len && !p->failure; ) {
		if (p->expects == RESP_COMMAND && !p->line.len)
			at += feed_command(p, bytes + at, len - at);
		else if (p->expects == RESP_BULK)
			at += feed_bulk(p, bytes + at, len - at);
		else if (p->expects == RESP_BULK_END)
			at += feed_bulk_end(p, bytes + at, len - at);
		else
			at += feed_line(p, bytes + at, len - at);
	}
}

bool resp_is_inside_command(const struct resp_parser *p)
{
	struct wire_text line = { p->line.at, p->line.len };

	return p->expects != RESP_COMMAND || inline_has_word(&line);
}
