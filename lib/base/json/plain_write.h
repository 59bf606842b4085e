/*
 * plain_write: parses the most common request by matching one template.
 *
 *     {"type":"write","msg_id":7,"key":"k","value":"v"}
 *
 * `,"session":"s","seq":1` and an optional `,"stamp":9` may precede the key or follow the value.  The key and the session are
 * printable ASCII without escapes, and there is no white space or other field.
 *
 * Invariant: the general parsers accept whatever matches, as a write with the same fields.  A mismatch means nothing.
 */
#ifndef JSON_PLAIN_WRITE_H
#define JSON_PLAIN_WRITE_H

#include "lib/base/json/cursor.h"
#include "lib/core/kit/knob.h"

/* The store's limits, as JSON. */
#define WIRE_KEY_BYTES_MAX KNOB(KV_KEY_BYTES_MAX, 64 << 10)
#define WIRE_VALUE_BYTES_MAX KNOB(KV_VALUE_BYTES_MAX, 12 << 20)

/* A longer request gains nothing from the template, and a mismatch would scan it twice. */
enum { PLAIN_WRITE_BYTES_MAX = 4096 };

/* Slices of the request as JSON, so strings have their quotes.  An absent field has the length 0. */
struct plain_write {
	struct wire_text key, value;
	struct wire_text session, seq, stamp;
};

struct plain_write_line {
	struct wire_text src, dest;     /* without quotes */
	struct wire_text msg_id, body;
	struct plain_write write;
};

/* For the body of a valid request.  It may lack the msg_id, and may have any value. */
bool plain_write_parse(struct wire_text body, struct plain_write *);
/* For a line that is not validated.  Its value must be a plain string or a non-negative integer. */
bool plain_write_parse_line(struct wire_text line, struct plain_write_line *);
/* The same for a body at the walk's position, which may lack the msg_id.  The walk advances only if it matches. */
bool plain_write_match(struct wire_walk *, struct plain_write *);

#endif
