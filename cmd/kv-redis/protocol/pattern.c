/* pattern: see pattern.h */
#include "cmd/kv-redis/protocol/pattern.h"
#include "lib/base/json/text.h"

#include <string.h>

struct reader {
	const unsigned char *at, *end;
};

static struct reader reader_of(struct wire_text text)
{
	const unsigned char *at = (const unsigned char *)text.p;

	return (struct reader){ at, at + text.len };
}

/* Reads a byte that may be escaped.  A final backslash stands for itself. */
static unsigned char read_literal(struct reader *pattern)
{
	if (*pattern->at == '\\' && pattern->end - pattern->at > 1)
		pattern->at++;
	return *pattern->at++;
}

/* Reads a class after its opening bracket.  As in Redis, the end of the pattern also closes it. */
static bool class_matches(struct reader *pattern, unsigned char c)
{
	bool negated = pattern->at < pattern->end && *pattern->at == '^', found = false;

	pattern->at += negated;
	while (pattern->at < pattern->end && *pattern->at != ']') {
		const unsigned char *at = pattern->at;

		if (*at != '\\' && pattern->end - at >= 3 && at[1] == '-') {
			found |= (c >= at[0] && c <= at[2]) || (c >= at[2] && c <= at[0]);
			pattern->at += 3;
		} else {
			found |= read_literal(pattern) == c;
		}
	}
	pattern->at += pattern->at < pattern->end;
	return found != negated;
}

/* Reads an element that matches one byte. */
static bool element_matches(struct reader *pattern, unsigned char c)
{
	if (*pattern->at != '?' && *pattern->at != '[')
		return read_literal(pattern) == c;
	return *pattern->at++ == '?' || class_matches(pattern, c);
}

/* The elements between two stars, or between a star and an end of the pattern. */
struct segment {
	struct reader start;
	size_t elements;
	bool plain;                     /* the elements are bytes without escapes */
};

/* Stops early if the segment has more than `most` elements. */
static struct segment read_segment(struct reader *pattern, size_t most)
{
	struct segment s = { .start = *pattern, .plain = true };

	for (; pattern->at < pattern->end && *pattern->at != '*' && s.elements <= most; s.elements++) {
		s.plain &= *pattern->at != '?' && *pattern->at != '[' && *pattern->at != '\\';
		(void)element_matches(pattern, 0);
	}
	return s;
}

static bool segment_matches(const struct segment *s, const unsigned char *text, int64_t *steps_left)
{
	struct reader pattern = s->start;
	size_t i = 0;

	while (i < s->elements && element_matches(&pattern, text[i]))
		i++;
	*steps_left -= pattern.at - s->start.at;
	return i == s->elements;
}

/* Returns the first match, or nullptr if there is none or the steps have run out. */
static const unsigned char *find_segment(const struct segment *s, struct reader text, int64_t *steps_left)
{
	if (s->plain) {
		const unsigned char *found = memmem(text.at, (size_t)(text.end - text.at), s->start.at, s->elements);

		*steps_left -= (found ? found : text.end) - text.at;
		return found;
	}
	for (; (size_t)(text.end - text.at) >= s->elements && *steps_left >= 0; text.at++)
		if (segment_matches(s, text.at, steps_left))
			return text.at;
	return nullptr;
}

/* The first and the last segment have fixed positions.  For each other segment, the first match is as good as any. */
enum pattern_result pattern_match(struct wire_text pattern_text, struct wire_text subject, int64_t *steps_left)
{
	struct reader pattern = reader_of(pattern_text), text = reader_of(subject);

	for (bool first = true; *steps_left >= 0; first = false, pattern.at++) {
		const size_t rest = (size_t)(text.end - text.at);
		const struct segment s = read_segment(&pattern, rest);
		const bool last = pattern.at == pattern.end;
		const unsigned char *at;

		*steps_left -= pattern.at - s.start.at + 1;
		if (s.elements > rest || (first && last && s.elements < rest))
			return PATTERN_DIFFERS;
		if (last)
			return segment_matches(&s, text.end - s.elements, steps_left) ? PATTERN_MATCHES : PATTERN_DIFFERS;
		if (first)
			at = segment_matches(&s, text.at, steps_left) ? text.at : nullptr;
		else
			at = find_segment(&s, text, steps_left);
		if (!at)
			return *steps_left < 0 ? PATTERN_TOO_COSTLY : PATTERN_DIFFERS;
		text.at = at + s.elements;
	}
	return PATTERN_TOO_COSTLY;
}

void pattern_put_prefix(struct buf *prefix, struct wire_text pattern_text)
{
	struct reader pattern = reader_of(pattern_text);

	while (pattern.at < pattern.end && *pattern.at != '*' && *pattern.at != '?' && *pattern.at != '[')
		buf_putc(prefix, (char)read_literal(&pattern));
}

void pattern_put_text_prefix(struct buf *out, struct wire_text pattern)
{
	enum { PREFIX_BYTES_MAX = 1024 };       /* a longer prefix narrows nothing, and might exceed the limit of keys */

	pattern_put_prefix(out, pattern);
	if (out->len > PREFIX_BYTES_MAX)
		out->len = PREFIX_BYTES_MAX;
	while (out->len && !json_utf8(out->at, out->len))
		out->len--;
}
