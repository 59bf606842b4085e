/*
 * cursor: a position in JSON text, and two ways to advance it.
 *
 * wire_walk_* iterates over the elements or fields of a validated container, in any formatting:
 *
 *     struct wire_walk walk;
 *     for (bool more = wire_walk_init(&walk, array); more && wire_walk_next(&walk, &element); )
 *
 * wire_take_* reads text with one fixed format, such as a log record. Each call advances past what it matches. On a
 * mismatch it returns false and does not move.
 */
#ifndef JSON_CURSOR_H
#define JSON_CURSOR_H

#include "lib/base/json/decimal.h"
#include "lib/base/json/value.h"

#include <string.h>

struct wire_walk { const char *p, *end; };

/* Starts iterating over an array. Returns false if the text is not an array. */
bool wire_walk_init(struct wire_walk *, struct wire_text array);
/* The next element; false at the end. */
bool wire_walk_next(struct wire_walk *, struct wire_value *element);
/*
 * Consumes the next element, which must exist, and reads its own elements in the same pass.  Stores at most `most` of them.
 * Returns how many it has, or 0 if it is not an array.
 */
size_t wire_walk_tuple(struct wire_walk *, struct wire_text *json, struct wire_value *elements, size_t most);

static inline bool wire_walk_ended(const struct wire_walk *walk)
{
	return walk->p == walk->end;
}

/* The same for an object. A field's name comes without quotes, and its escapes are not decoded. */
bool wire_walk_object(struct wire_walk *, struct wire_text object);
bool wire_walk_member(struct wire_walk *, struct wire_text *name, struct wire_value *);

/* Returns the nesting depth, which is 0 for a scalar. */
size_t wire_depth(struct wire_text json);

static inline bool wire_take(struct wire_walk *walk, const char *text, size_t len)
{
	if ((size_t)(walk->end - walk->p) < len || memcmp(walk->p, text, len) != 0)
		return false;
	walk->p += len;
	return true;
}

#define WIRE_TAKE(walk, text) wire_take(walk, text, sizeof(text) - 1)

/* A whole number 0 .. WIRE_NUMBER_MAX. */
static inline bool wire_take_u64(struct wire_walk *walk, uint64_t *number)
{
	enum { DIGITS_MAX = 17 };       /* one more than the limit has, and too few to overflow */
	const char *p = walk->p, *end = walk->end - p > DIGITS_MAX ? p + DIGITS_MAX : walk->end;
	uint64_t x;

	p = decimal_read(p, end, &x);
	if (p == walk->p || x > WIRE_NUMBER_MAX || (*walk->p == '0' && p > walk->p + 1))
		return false;
	walk->p = p;
	*number = x;
	return true;
}

/* Takes a string, number, true, false or null from validated text. */
bool wire_take_scalar(struct wire_walk *, struct wire_value *);
/* The same for any value. */
bool wire_take_value(struct wire_walk *, struct wire_value *);
/* Take any string, or only one of printable ASCII without escapes, which needs no validation. */
bool wire_take_string(struct wire_walk *, struct wire_value *);
bool wire_take_plain(struct wire_walk *, struct wire_value *);

#endif
