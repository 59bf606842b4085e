/* pattern: see pattern.h */
#include "lib/kv/redis/pattern.h"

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

/* After a mismatch, it is enough to let the last star match one more byte. */
bool pattern_matches(struct wire_text pattern_text, struct wire_text subject)
{
	struct reader pattern = reader_of(pattern_text), text = reader_of(subject);
	const unsigned char *after_star = NULL, *star_end = NULL;

	while (text.at < text.end) {
		if (pattern.at < pattern.end && *pattern.at == '*') {
			after_star = ++pattern.at;
			star_end = text.at;
		} else if (pattern.at < pattern.end && element_matches(&pattern, *text.at)) {
			text.at++;
		} else if (after_star) {
			pattern.at = after_star;
			text.at = ++star_end;
		} else {
			return false;
		}
	}
	while (pattern.at < pattern.end && *pattern.at == '*')
		pattern.at++;
	return pattern.at == pattern.end;
}

void pattern_put_prefix(struct buf *prefix, struct wire_text pattern_text)
{
	struct reader pattern = reader_of(pattern_text);

	while (pattern.at < pattern.end && *pattern.at != '*' && *pattern.at != '?' && *pattern.at != '[')
		buf_putc(prefix, (char)read_literal(&pattern));
}
