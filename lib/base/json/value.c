/* value: see value.h */
#include "lib/base/json/value.h"
#include "lib/base/json/decimal.h"
#include "lib/base/json/text.h"

#include <assert.h>
#include <string.h>

bool wire_u64(const struct wire_value *value, uint64_t *number)
{
	const struct wire_text t = value->json;
	uint64_t x;

	if (value->kind != WIRE_NUMBER || !t.len || t.len > 16 || decimal_read(t.p, t.p + t.len, &x) != t.p + t.len ||
	    x > WIRE_NUMBER_MAX)
		return false;
	*number = x;
	return true;
}

bool wire_i64(const struct wire_value *value, int64_t *number)
{
	struct wire_value size = *value;
	bool minus = value->kind == WIRE_NUMBER && *value->json.p == '-';
	uint64_t n;

	if (minus)
		size.json = (struct wire_text){ value->json.p + 1, value->json.len - 1 };
	if (!wire_u64(&size, &n))
		return false;
	*number = minus ? -(int64_t)n : (int64_t)n;
	return true;
}

bool wire_true(const struct wire_value *value)
{
	return value->kind == WIRE_OTHER && *value->json.p == 't';
}

bool wire_null(const struct wire_value *value)
{
	return value->kind == WIRE_OTHER && *value->json.p == 'n';
}

static struct json_text text_of(const struct wire_value *value)
{
	return (struct json_text){ .p = value->json.p + 1, .end = value->json.p + value->json.len - 1,
				   .escaped = value->escaped };
}

bool wire_string(const struct wire_value *value, char *out, size_t max)
{
	struct json_text text;
	size_t n = 0;
	int c;

	if (value->kind != WIRE_STRING)
		return false;
	text = text_of(value);
	if (!value->escaped && value->json.len - 2 <= max) {
		out[wire_decode(value, out)] = '\0';
		return true;
	}
	while ((c = json_text_next(&text)) > 0 && n < max)
		out[n++] = (char)c;
	out[n] = '\0';
	return c < 0;
}

bool wire_is(const struct wire_value *value, const char *s)
{
	struct json_text text;
	int c;

	if (value->kind != WIRE_STRING)
		return false;
	text = text_of(value);
	while ((c = json_text_next(&text)) > 0 && (unsigned char)*s == c)
		s++;
	return c < 0 && !*s;
}

size_t wire_decode(const struct wire_value *value, char *out)
{
	struct json_text text;
	char *start = out;
	int c;

	assert(value->kind == WIRE_STRING);
	text = text_of(value);
	if (!value->escaped) {
		memcpy(out, text.p, value->json.len - 2);
		return value->json.len - 2;
	}
	while ((c = json_text_next(&text)) >= 0)
		*out++ = (char)c;
	return (size_t)(out - start);
}
