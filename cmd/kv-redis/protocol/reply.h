/* reply: appends replies in the Redis protocol.  `protocol` is 2 or 3, for the types that differ in RESP3. */
#ifndef KV_REDIS_REPLY_H
#define KV_REDIS_REPLY_H

#include "lib/base/buf.h"
#include "lib/base/json/value.h"

#define RESP_SYNTAX_ERROR "ERR syntax error"
#define RESP_NOT_INTEGER "ERR value is not an integer or out of range"
#define RESP_OVERFLOW "ERR increment or decrement would overflow"
#define RESP_WRONG_TYPE "WRONGTYPE Operation against a key holding the wrong kind of value"

void resp_put_status(struct buf *, const char *text);
/* The text starts with its prefix, such as ERR.  CR and LF become spaces, so that a client's text cannot forge a reply. */
[[gnu::format(printf, 2, 3)]]
void resp_put_error(struct buf *, const char *format, ...);
/* Appends a status with the type '+', or an error with '-', of any length.  CR and LF become spaces. */
void resp_put_line(struct buf *, char type, struct wire_text);
void resp_put_integer(struct buf *, int64_t);
void resp_put_bulk(struct buf *, struct wire_text);
void resp_put_string(struct buf *, const char *text);
/* Appends a number as a bulk string. */
void resp_put_decimal(struct buf *, uint64_t);
/* Text for people.  The format has three characters, such as "txt". */
void resp_put_verbatim(struct buf *, int protocol, const char *format, struct wire_text);
void resp_put_boolean(struct buf *, int protocol, bool);
void resp_put_double(struct buf *, int protocol, double);
void resp_put_big_number(struct buf *, int protocol, struct wire_text digits);
void resp_put_null(struct buf *, int protocol);
void resp_put_null_array(struct buf *, int protocol);

/* These append a header.  The caller appends the elements. */
void resp_put_array(struct buf *, size_t count);
void resp_put_set(struct buf *, int protocol, size_t count);
void resp_put_push(struct buf *, int protocol, size_t count);
void resp_put_map(struct buf *, int protocol, size_t pairs);

/* The precision for `%.*s` with which an error quotes an argument. */
static inline int resp_excerpt(struct wire_text argument)
{
	enum { EXCERPT_BYTES = 128 };

	return argument.len < EXCERPT_BYTES ? (int)argument.len : EXCERPT_BYTES;
}

#endif
