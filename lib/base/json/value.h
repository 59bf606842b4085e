/*
 * value: a JSON value as the text that it stands as: what the scan and the cursor give, and what is asked of it.
 *
 * A slice of a line that has been checked, valid as long as the line is; nothing is kept, copied or converted until
 * somebody asks.  For trees there is jansson.
 */
#ifndef JSON_VALUE_H
#define JSON_VALUE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#define WIRE_NUMBER_MAX (UINT64_C(1) << 53)

struct wire_text {
	const char *p;                  /* NULL: there was none */
	size_t len;
};

static inline bool wire_text_equal(struct wire_text a, struct wire_text b)
{
	return a.len == b.len && !memcmp(a.p, b.p, a.len);
}

static inline bool wire_text_is(struct wire_text t, const char *s)
{
	return t.len == strlen(s) && !memcmp(t.p, s, t.len);
}

enum wire_kind { WIRE_ABSENT, WIRE_STRING, WIRE_NUMBER, WIRE_OTHER };   /* OTHER: object, array, true, false, null */

struct wire_value {
	enum wire_kind kind;
	struct wire_text json;          /* as it stands, quotes included */
	bool escaped;                   /* a string with a backslash */
};

/* Is it a whole number 0 .. WIRE_NUMBER_MAX without sign, point or exponent?  If not, the number is unchanged. */
bool wire_u64(const struct wire_value *, uint64_t *);
/* The same with a sign: -WIRE_NUMBER_MAX .. WIRE_NUMBER_MAX. */
bool wire_i64(const struct wire_value *, int64_t *);
bool wire_true(const struct wire_value *);
bool wire_null(const struct wire_value *);
/* A string's characters, at most max bytes and a NUL; false if it is no string, longer, or has a NUL in it. */
bool wire_string(const struct wire_value *, char *out, size_t max);
/* Is it the string `s`, however escaped? */
bool wire_is(const struct wire_value *, const char *s);
/* A string's characters, NUL too, into out (room for json.len bytes).  Returns the length. */
size_t wire_decode(const struct wire_value *, char *out);

#endif
