/* value: see value.h */
#include "lib/base/cli/value.h"
#include "lib/base/err.h"
#include "lib/base/mark.h"
#include "lib/base/visible.h"
#include "lib/base/json/scan.h"
#include "lib/base/json/text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static bool is_space(char c)
{
	return c == ' ' || c == '\t' || c == '\n' || c == '\r';
}

struct wire_value value_read(const char *text, size_t len, struct json_scan *why)
{
	struct wire_value value;
	const char *start = text;
	size_t mark = mark_utf8(text, len);

	text += mark;
	len -= mark;
	while (len && is_space(*text)) {
		text++;
		len--;
	}
	while (len && is_space(text[len - 1]))
		len--;
	value = wire_alone(text, len, why);
	why->at += (size_t)(text - start);
	return value;
}

void value_put_text(struct buf *b, const char *text, size_t len, bool may_be_json)
{
	struct wire_value value = { .kind = WIRE_ABSENT };
	struct json_scan why;

	if (may_be_json)
		value = value_read(text, len, &why);
	if (value.kind)
		buf_add(b, value.json.p, value.json.len);
	else
		wire_put_string(b, text, len);
}

void value_put(struct buf *b, const char *word, bool may_be_json)
{
	if (!json_utf8(word, strlen(word)))
		die_usage("a key or a value is not UTF-8");
	value_put_text(b, word, strlen(word), may_be_json);
}

size_t value_elements(struct wire_value array, struct wire_value *out, size_t most)
{
	struct wire_walk walk;
	size_t count = 0;

	if (array.kind == WIRE_OTHER && wire_walk_init(&walk, array.json))
		while (count < most && wire_walk_next(&walk, &out[count]))
			count++;
	return count;
}

bool value_index(const char *word, uint64_t *index)
{
	struct json_scan why;
	struct wire_value value = wire_alone(word, strlen(word), &why);

	return wire_u64(&value, index);
}

bool value_is_blank(const char *text, size_t len)
{
	while (len && is_space(text[len - 1]))
		len--;
	return !len;
}

static bool has_control(const char *s, size_t len)
{
	for (size_t i = 0; i < len; i++)
		if ((unsigned char)s[i] < ' ' || s[i] == 0x7f)
			return true;
	return false;
}

void value_write(struct buf *b, const struct wire_value *value, bool json, bool one_line)
{
	const char *text = value->json.p;
	size_t len = value->json.len;
	char *out = buf_room(b, len);

	if (!json && value->kind == WIRE_STRING) {
		size_t n = wire_decode(value, out);

		if (!one_line || !has_control(out, n)) {
			b->len += n;
			return;
		}
	}
	/* As JSON, a string is one line already. */
	if (one_line && value->kind != WIRE_STRING)
		len = json_line(text, len, out);
	else
		memcpy(out, text, len);
	b->len += len;
}

void value_print(const struct wire_value *value, bool json, bool one_line)
{
	struct buf b = { 0 };

	value_write(&b, value, json, one_line);
	visible_print(stdout, b.at, b.len);
	buf_release(&b);
}
