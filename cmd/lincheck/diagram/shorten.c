/* shorten: see shorten.h */
#include "cmd/lincheck/diagram/shorten.h"

#include <string.h>

enum { DEPTH_MAX = 8 };

static struct wire_text between(const char *at, const char *end)
{
	return (struct wire_text){ at, (size_t)(end - at) };
}

static bool opens(char c)
{
	return c == '[' || c == '{';
}

/* Returns the end of the string, list, object or single byte at `at`. */
static const char *skip_unit(const char *at, const char *end)
{
	bool quoted = false;
	size_t depth = 0;

	do {
		if (quoted && *at == '\\' && at + 1 < end)
			at++;
		else if (*at == '"')
			quoted = !quoted;
		else if (!quoted && opens(*at))
			depth++;
		else if (!quoted && depth && (*at == ']' || *at == '}'))
			depth--;
	} while (++at < end && (quoted || depth));
	return at;
}

/* Returns the next `separator` outside strings, lists and objects, or `end`. */
static const char *find_separator(const char *at, const char *end, char separator)
{
	while (at < end && *at != separator)
		at = skip_unit(at, end);
	return at;
}

/* Returns the start of the longest run of final elements that fits `room`, or `end`. */
static const char *find_tail(const char *at, const char *end, size_t room)
{
	while ((size_t)(end - at) > room) {
		at = find_separator(at, end, ',');
		at += at < end;
	}
	return at;
}

/* Returns the end of the longest run of first elements that fits `room`, or `at`. */
static const char *find_head(const char *at, const char *end, size_t room)
{
	const char *head = at;

	for (const char *next = find_separator(at, end, ','); next < end && (size_t)(next - at) <= room;
	     next = find_separator(next + 1, end, ','))
		head = next;
	return head;
}

/* Appends what follows the shown first elements, which end at `head`, and the closing bracket at `end`. */
static void put_rest(struct buf *b, const char *head, const char *end, size_t room)
{
	const char *tail = head < end ? find_tail(head + 1, end, room) : end;
	const bool marked = b->len > 3 && !memcmp(b->at + b->len - 3, "...", 3) && b->at[b->len - 4] != ':';

	if (tail > head + 1 && !marked)
		buf_puts(b, ",...");
	if (tail < end)
		buf_putc(b, ',');
	buf_add(b, tail, (size_t)(end + 1 - tail));
}

/* A first element that is too long is shortened in turn, if it is a list or an object. */
void shorten_element(struct buf *b, struct wire_text json, size_t room)
{
	struct { const char *head, *end; } open[DEPTH_MAX];
	size_t depth = 0;

	for (;;) {
		const char *at = json.p + 1, *end = json.p + json.len - 1, *head, *colon;

		if (json.len <= 2 || json.len <= (opens(*json.p) ? room : 2 * room)) {
			buf_add(b, json.p, json.len);
			break;
		}
		if (!opens(*json.p) || depth == DEPTH_MAX) {
			buf_puts(b, "...");
			break;
		}
		buf_putc(b, *json.p);
		head = find_head(at, end, room * 2 / 3);
		if (head > at) {
			buf_add(b, at, (size_t)(head - at));
			put_rest(b, head, end, room / 3);
			break;
		}
		head = find_separator(at, end, ',');
		colon = find_separator(at, head, ':');
		if (!room || (colon < head && (size_t)(colon - at) > room)) {
			buf_printf(b, "...%c", *end);
			break;
		}
		if (colon < head) {
			buf_add(b, at, (size_t)(colon + 1 - at));
			at = colon + 1;
		}
		open[depth].head = head;
		open[depth++].end = end;
		json = between(at, head);
	}
	while (depth--)
		put_rest(b, open[depth].head, open[depth].end, room / 3);
}

/* Returns the first position from `least` on that is not inside a character or an escape. */
static size_t find_boundary(struct wire_text json, size_t least)
{
	size_t i = 0;

	while (i < json.len && (i < least || ((unsigned char)json.p[i] & 0xc0) == 0x80))
		i += json.p[i] != '\\' || i + 1 == json.len ? 1 : json.p[i + 1] == 'u' ? 6 : 2;
	return i < json.len ? i : json.len;
}

void shorten_value(struct buf *b, struct wire_text json, size_t room)
{
	size_t back;

	if (json.len <= room || opens(*json.p) || (*json.p != '"' && json.len <= 2 * room)) {
		shorten_element(b, json, room);
		return;
	}
	back = find_boundary(json, json.len - room / 3);
	buf_add(b, json.p, find_boundary(json, room * 2 / 3));
	buf_puts(b, "...");
	buf_add(b, json.p + back, json.len - back);
}

void shorten_lists(struct buf *b, struct wire_text sentence, size_t room)
{
	const char *end = sentence.p + sentence.len;

	for (const char *at = sentence.p, *next; at < end; at = next) {
		next = skip_unit(at, end);
		if (opens(*at))
			shorten_element(b, between(at, next), room);
		else
			buf_add(b, at, (size_t)(next - at));
	}
}
