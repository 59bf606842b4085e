/*
 * value: a JSON value as a slice of its source text, as the scanner and the cursor return it, and its accessors.
 *
 * The slice points into a validated line, and is valid as long as that line. Nothing is copied or converted until an
 * accessor is called. Use jansson for trees.
 */
#ifndef JSON_VALUE_H
#define JSON_VALUE_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>

#define WIRE_NUMBER_MAX (UINT64_C(1) << 53)

struct wire_text {
	const char *p;                  /* nullptr: absent */
	size_t len;
};

static inline bool wire_text_equal(struct wire_text a, struct wire_text b)
{
	return a.len == b.len && !memcmp(a.p, b.p, a.len);
}

static inline bool wire_text_starts(struct wire_text text, struct wire_text start)
{
	return text.len >= start.len && !memcmp(text.p, start.p, start.len);
}

static inline struct wire_text wire_text_of(const char *s)
{
	return (struct wire_text){ s, strlen(s) };
}

static inline bool wire_text_is(struct wire_text t, const char *s)
{
	return t.len == strlen(s) && !memcmp(t.p, s, t.len);
}

enum wire_kind { WIRE_ABSENT, WIRE_STRING, WIRE_NUMBER, WIRE_OTHER };   /* OTHER: object, array, true, false, null */

struct wire_value {
	enum wire_kind kind;
	struct wire_text json;          /* the source text, including quotes */
	bool escaped;                   /* a string with a backslash */
};

/* Reads an integer up to WIRE_NUMBER_MAX without sign, point or exponent. On failure, the output is unchanged. */
bool wire_u64(const struct wire_value *, uint64_t *);
/* The same with a sign: -WIRE_NUMBER_MAX .. WIRE_NUMBER_MAX. */
bool wire_i64(const struct wire_value *, int64_t *);
bool wire_true(const struct wire_value *);
bool wire_null(const struct wire_value *);
/* Decodes at most `max` bytes and a NUL. Returns false for a non-string, a longer string, or one with a NUL. */
bool wire_string(const struct wire_value *, char *out, size_t max);
/* True if the value decodes to the string `s`. */
bool wire_is(const struct wire_value *, const char *s);
/* Decodes a string, which may contain NULs, into `out`, which needs json.len bytes. Returns the length. */
size_t wire_decode(const struct wire_value *, char *out);

#endif
