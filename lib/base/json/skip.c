/* skip: see skip.h */
#include "lib/base/json/skip.h"

const char *skip_special(const char *p, const char *end, bool *escaped)
{
	if (*p == '\\') {
		*escaped = true;
		return end - p >= 2 ? p + 2 : NULL;
	}
	do
		p++;
	while (p != end && *p & 0x80);
	return p;
}

/* The state of a scan through a container. */
struct place {
	unsigned depth;                 /* open containers, including the scanned one */
	unsigned deepest;
	bool quoted;
};

/* Returns the position after the closing bracket. Without one, returns `end`, or end + 1 after a final backslash. */
static const char *walk_bytes(struct place *place, const char *p, const char *end)
{
	while (p < end) {
		char c = *p++;

		if (c == '"') {
			place->quoted = !place->quoted;
		} else if (place->quoted) {
			p += c == '\\';
		} else if (c == '{' || c == '[') {
			if (++place->depth > place->deepest)
				place->deepest = place->depth;
		} else if ((c == '}' || c == ']') && !--place->depth) {
			return p;
		}
	}
	return p;
}

#ifdef __SSE2__

/* Scans 64 bytes that contain no backslash. Returns the position after the closing bracket, or NULL. */
static inline const char *walk_block(struct place *place, const char *p, const struct marks *marks)
{
	uint64_t quoted = marks->quotes, plain;

	/* Prefix XOR: sets the bits inside strings, including each opening quote. */
#pragma GCC unroll 6
	for (int shift = 1; shift < 64; shift *= 2)
		quoted ^= quoted << shift;
	plain = place->quoted ? quoted : ~quoted;
	place->quoted ^= quoted >> 63;
	for (uint64_t brackets = (marks->opens | marks->closes) & plain; brackets; brackets &= brackets - 1) {
		if (marks->opens & brackets & -brackets) {
			if (++place->depth > place->deepest)
				place->deepest = place->depth;
		} else if (!--place->depth) {
			return p + __builtin_ctzll(brackets) + 1;
		}
	}
	return NULL;
}

/* Within a long string, returns the position of the next quote, or of the backslashes directly before it. */
static const char *approach_quote(const char *p, const char *end)
{
	const char *stop = memchr(p, '"', (size_t)(end - p));

	if (!stop)
		stop = end;
	while (stop > p && stop[-1] == '\\')
		stop--;
	return stop;
}

static const char *walk(struct place *place, const char *p, const char *end)
{
	while (end - p >= MARKED_BYTES) {
		struct marks marks = marks_of(p);
		const char *next;

		if (UNLIKELY(marks.backslashes)) {
			/* The string continues.  An odd number of final backslashes escapes the byte after the block. */
			if (place->quoted && !marks.quotes && ~marks.backslashes) {
				p += MARKED_BYTES + __builtin_clzll(~marks.backslashes) % 2;
				continue;
			}
			next = walk_bytes(place, p, p + MARKED_BYTES);
			if (!place->depth)
				return next;
			p = next;
			continue;
		}
		if (!marks.quotes && place->quoted) {
			p = approach_quote(p + MARKED_BYTES, end);
			continue;
		}
		next = walk_block(place, p, &marks);
		if (next)
			return next;
		p += MARKED_BYTES;
	}
	return walk_bytes(place, p, end);
}

#else

static const char *walk(struct place *place, const char *p, const char *end)
{
	return walk_bytes(place, p, end);
}

#endif

size_t wire_depth(struct wire_text json)
{
	struct place place = { 0 };

	walk(&place, json.p, json.p + json.len);
	return place.deepest;
}

const char *skip_container(struct skip *s, const char *p)
{
	struct place place = { 0 };

	p = walk(&place, p, s->end);
	if (s->depth + place.deepest > s->depth_max)
		s->deep = true;
	return place.depth ? NULL : p;
}

bool skip_is_decoded(const struct skip_name *name, const char *s, size_t len)
{
	struct json_text t = { .p = name->text.p, .end = name->text.p + name->text.len, .escaped = true };
	size_t i = 0;
	int c;

	while ((c = json_text_next(&t)) >= 0)
		if (i == len || (unsigned char)s[i++] != c)
			return false;
	return i == len;
}
