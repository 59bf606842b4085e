/*
 * resp: parses the commands of the Redis protocol, which are arrays of bulk strings or inline commands.
 *
 * The parser is incremental: its time is linear, however the input is cut, and enforces a limit as soon as a
 * header exceeds it.  It appends the commands to a queue, from which they can be read any number of times:
 *
 *     | count | length | bytes | length | bytes | count | length | by
 *     |<------------- `complete` bytes -------->|<-- still arriving
 *
 * Counts and lengths are uint32_t.  After a failure, the complete commands remain and further input is ignored.
 */
#ifndef KV_REDIS_RESP_H
#define KV_REDIS_RESP_H

#include "lib/base/buf.h"
#include "lib/base/json/value.h"

/* All zero is a new parser. */
struct resp_parser {
	struct buf queue;
	size_t complete;                /* the bytes of the complete commands */
	size_t commands;                /* the number of commands parsed so far */
	size_t whole_commands;          /* how many of them the fast path has parsed */

	enum resp_failure { RESP_NO_FAILURE, RESP_PROTOCOL_ERROR, RESP_HTTP } failure;
	char error[80];                 /* of RESP_PROTOCOL_ERROR: a clause */

	enum { RESP_COMMAND, RESP_BULK_HEADER, RESP_BULK, RESP_BULK_END } expects;
	struct buf line;                /* an incomplete line */
	size_t arguments_left, bytes_left, command_bytes;
};

/* The arguments of one command, with its name first.  They point into the queue.  All zero is empty. */
struct resp_arguments {
	struct wire_text *at;
	size_t count, room;
};

void resp_feed(struct resp_parser *, const char *bytes, size_t len);
bool resp_is_inside_command(const struct resp_parser *);
void resp_release(struct resp_parser *);

/* Reads the complete command at this offset of the queue.  Returns the offset of the next one. */
size_t resp_read(const struct resp_parser *, size_t offset, struct resp_arguments *);
/* Removes the commands before this offset. */
void resp_drop(struct resp_parser *, size_t offset);

/* Parses an integer as Redis does: 64 bits, without a plus sign, white space or leading zeros. */
bool resp_parse_integer(struct wire_text, int64_t *);
/* Compares an argument with a lower-case word, ignoring case. */
static inline bool resp_is_word(struct wire_text text, const char *word)
{
	for (size_t i = 0; i < text.len; i++) {
		int c = (unsigned char)text.p[i];

		if (c >= 'A' && c <= 'Z')
			c += 'a' - 'A';
		if (!word[i] || c != word[i])
			return false;
	}
	return !word[text.len];
}

#endif
