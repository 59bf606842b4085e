/*
 * cursor: a place in JSON text, and the steps onward from it.
 *
 * Through a container that has been checked, element by element or member by member, whatever the text looks like:
 *
 *     struct wire_walk walk;
 *     for (bool more = wire_walk_init(&walk, array); more && wire_walk_next(&walk, &element); )
 *
 * Through text that a program of ours wrote in one form alone, as a record of a log: each wire_take_* moves behind what it takes,
 * and says false, and stays, where something else stands.
 */
#ifndef JSON_CURSOR_H
#define JSON_CURSOR_H

#include "lib/base/json/value.h"
#include "lib/core/kit/digits.h"

#include <string.h>

struct wire_walk { const char *p, *end; };

/* Into an array; false if it is none. */
bool wire_walk_init(struct wire_walk *, struct wire_text array);
/* The next element; false at the end. */
bool wire_walk_next(struct wire_walk *, struct wire_value *element);
bool wire_walk_ended(const struct wire_walk *);

/* Into an object; its next member, the name as it stands and without quotes; false at the end, or if it is none. */
bool wire_walk_object(struct wire_walk *, struct wire_text object);
bool wire_walk_member(struct wire_walk *, struct wire_text *name, struct wire_value *);

/* How many containers are in each other, 0 for a scalar. */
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
	uint64_t x;
	const char *p = walk->p < walk->end ? digits_read(walk->p, walk->end, &x) : NULL;

	if (!p || x > WIRE_NUMBER_MAX || (*walk->p == '0' && p > walk->p + 1))
		return false;
	walk->p = p;
	*number = x;
	return true;
}

/* A string, number or word of checked text. */
bool wire_take_scalar(struct wire_walk *, struct wire_value *);
/* Any string; or one that is printable ASCII without escapes, which is right as it stands. */
bool wire_take_string(struct wire_walk *, struct wire_value *);
bool wire_take_plain(struct wire_walk *, struct wire_value *);

#endif
