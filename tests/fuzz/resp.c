/* tags=tool:kv-redis,tier:quick */
/*
 * libFuzzer: the parts of kv-redis that read a client's bytes.  The parser finds the same commands however the input is cut,
 * and returns any arguments unchanged.  The glob matcher agrees with a table of all prefixes.  Any key, value and hash survive
 * their encoding as JSON, and any JSON key that decodes has no other encoding.
 */
#include <string.h>

#include "lib/base/json/canon.h"
#include "lib/base/cli/value.h"
#include "cmd/kv-redis/data/encoding.h"
#include "cmd/kv-redis/protocol/limits.h"
#include "cmd/kv-redis/protocol/pattern.h"
#include "cmd/kv-redis/protocol/resp.h"
#include "tests/fuzz/fuzz.h"

enum {
	QUOTED_BYTES_MAX = REDIS_INLINE_BYTES_MAX / 8,  /* so many bytes fit in an inline command, however they are quoted */
	GLOB_BYTES_MAX = 32,
};

static struct wire_text text_of(const struct buf *b)
{
	return (struct wire_text){ b->len ? b->at : "", b->len };
}

/* --- The parser --- */

/* Each argument is one bulk string of the result. */
static void put_array(struct buf *out, const struct resp_arguments *arguments)
{
	buf_printf(out, "*%zu\r\n", arguments->count);
	for (size_t i = 0; i < arguments->count; i++) {
		buf_printf(out, "$%zu\r\n", arguments->at[i].len);
		buf_add(out, arguments->at[i].p, arguments->at[i].len);
		buf_puts(out, "\r\n");
	}
}

static void put_inline(struct buf *out, const struct resp_arguments *arguments)
{
	static const char digits[] = "0123456789abcdef";

	for (size_t i = 0; i < arguments->count; i++) {
		buf_putc(out, '"');
		for (size_t k = 0; k < arguments->at[i].len; k++) {
			unsigned char c = (unsigned char)arguments->at[i].p[k];
			const char escape[] = { '\\', 'x', digits[c >> 4], digits[c & 15] };

			if (c <= ' ' || c == '"' || c == '\\')
				buf_add(out, escape, sizeof(escape));
			else
				buf_putc(out, (char)c);
		}
		buf_puts(out, "\" ");
	}
	buf_putc(out, '\n');
}

/* Moves the complete commands to `out`, as arrays. */
static void take_commands(struct resp_parser *parser, struct buf *out)
{
	struct resp_arguments arguments = {};

	for (size_t offset = 0; offset < parser->complete; ) {
		offset = resp_read(parser, offset, &arguments);
		CHECK(arguments.count > 0 && offset <= parser->complete);
		put_array(out, &arguments);
	}
	resp_drop(parser, parser->complete);
	free(arguments.at);
}

/* Returns the commands as arrays, followed by a description of the parser's state unless it is between commands. */
static struct buf parse(struct wire_text input, size_t piece_bytes)
{
	struct resp_parser parser = {};
	struct buf result = {};

	for (size_t at = 0; at < input.len; at += piece_bytes) {
		size_t rest = input.len - at;

		resp_feed(&parser, input.p + at, rest < piece_bytes ? rest : piece_bytes);
		take_commands(&parser, &result);
	}
	if (parser.failure)
		buf_printf(&result, "failure %d after %zu commands: %s", (int)parser.failure, parser.commands, parser.error);
	else if (resp_is_inside_command(&parser))
		buf_puts(&result, "incomplete");
	resp_release(&parser);
	return result;
}

static void check_parse(struct wire_text input, size_t piece_bytes, const struct buf *expected)
{
	struct buf result = parse(input, piece_bytes);

	CHECK(wire_text_equal(text_of(&result), text_of(expected)));
	buf_release(&result);
}

static void check_cuts(struct wire_text input)
{
	struct buf whole = parse(input, input.len);

	check_parse(input, 1, &whole);
	check_parse(input, 2 + input.len % 13, &whole);
	buf_release(&whole);
}

/* check_cuts compares the fast path with the states, which alone can take single bytes. */
static void check_fast_path_is_taken(struct wire_text command)
{
	struct resp_parser parser = {};

	resp_feed(&parser, command.p, command.len);
	CHECK(parser.whole_commands == 1);
	resp_release(&parser);
}

static void check_arguments(struct wire_text first, struct wire_text second)
{
	struct wire_text words[] = { first, second };
	struct resp_arguments arguments = { .at = words, .count = 2 };
	struct buf array = {}, line = {};

	put_array(&array, &arguments);
	check_parse(text_of(&array), array.len, &array);
	if (first.len + second.len <= QUOTED_BYTES_MAX) {
		if (first.len && second.len)
			check_fast_path_is_taken(text_of(&array));
		put_inline(&line, &arguments);
		check_parse(text_of(&line), line.len, &array);
	}
	buf_release(&array);
	buf_release(&line);
}

/* --- Patterns --- */

/* Returns the length of the first element of a pattern. */
static size_t element_length(struct wire_text pattern)
{
	size_t len = 1;

	if (pattern.p[0] != '[')
		return pattern.p[0] == '\\' && pattern.len > 1 ? 2 : 1;
	if (len < pattern.len && pattern.p[len] == '^')
		len++;
	while (len < pattern.len && pattern.p[len] != ']') {
		if (pattern.p[len] == '\\' && len + 1 < pattern.len)
			len += 2;
		else if (len + 2 < pattern.len && pattern.p[len + 1] == '-')
			len += 3;
		else
			len++;
	}
	return len < pattern.len ? len + 1 : len;
}

static bool pattern_matches(struct wire_text pattern, struct wire_text text)
{
	int64_t steps_left = INT64_MAX;

	return pattern_match(pattern, text, &steps_left) == PATTERN_MATCHES;
}

/* Dynamic programming, without the matcher's backtracking.  The matcher only judges one element against one byte. */
static bool matches_by_table(struct wire_text pattern, struct wire_text text)
{
	bool reached[GLOB_BYTES_MAX + 1] = { true };    /* the elements so far match this many bytes */

	while (pattern.len) {
		struct wire_text element = { pattern.p, element_length(pattern) };

		if (element.p[0] == '*') {
			for (size_t n = 1; n <= text.len; n++)
				reached[n] |= reached[n - 1];
		} else {
			for (size_t n = text.len; n > 0; n--)
				reached[n] = reached[n - 1] && pattern_matches(element, (struct wire_text){ text.p + n - 1, 1 });
			reached[0] = false;
		}
		pattern.p += element.len;
		pattern.len -= element.len;
	}
	return reached[text.len];
}

static void check_pattern(struct wire_text pattern, struct wire_text text)
{
	bool matches = pattern_matches(pattern, text);
	struct buf prefix = {};

	CHECK(text.len > GLOB_BYTES_MAX || matches == matches_by_table(pattern, text));
	pattern_put_prefix(&prefix, pattern);
	if (matches) {
		CHECK(prefix.len <= text.len);
		CHECK(wire_text_equal(text_of(&prefix), (struct wire_text){ text.p, prefix.len }));
	}
	buf_release(&prefix);
}

static void check_escaped_pattern(struct wire_text text)
{
	struct buf pattern = {};

	for (size_t i = 0; i < text.len; i++) {
		buf_putc(&pattern, '\\');
		buf_putc(&pattern, text.p[i]);
	}
	CHECK(pattern_matches(text_of(&pattern), text));
	CHECK(!text.len || !pattern_matches(text_of(&pattern), (struct wire_text){ text.p, text.len - 1 }));
	buf_release(&pattern);
}

/* --- Encodings --- */

/* The store returns the canonical form of what it was sent. */
static struct wire_value read_canonical(const struct buf *json)
{
	struct json_scan why;
	struct wire_value value = value_read(json->at, json->len, &why);

	CHECK(value.kind != WIRE_ABSENT && canon_is(value.json));
	return value;
}

static void check_key(struct wire_text key, unsigned database)
{
	struct buf json = {}, decoded = {};
	struct wire_value value;

	encoding_put_key(&json, database, key);
	value = read_canonical(&json);
	CHECK(encoding_key_fits(database, key) == (json.len <= REDIS_KEY_BYTES_MAX));
	CHECK(!encoding_decode_key(&decoded, (database + 1) % REDIS_DATABASES, value) && !decoded.len);
	CHECK(encoding_decode_key(&decoded, database, value) && wire_text_equal(text_of(&decoded), key));
	buf_release(&json);
	buf_release(&decoded);
}

static void check_value(struct wire_text bytes)
{
	struct buf json = {}, scratch = {};
	struct wire_text decoded;
	struct wire_value value;

	encoding_put_value(&json, bytes);
	value = read_canonical(&json);
	decoded = encoding_decode_value(&value, &scratch);
	CHECK(decoded.p && wire_text_equal(decoded, bytes));
	buf_release(&json);
	buf_release(&scratch);
}

/* The hash has two fields, unless the texts are equal. */
static void check_hash(struct wire_text a, struct wire_text b)
{
	struct fields original = {}, decoded = {};
	struct buf json = {};
	struct wire_value value;

	fields_set(&original, a, a);
	fields_set(&original, b, a);
	fields_set(&original, a, b);
	encoding_put_fields(&json, REDIS_HASH, &original);
	value = read_canonical(&json);
	CHECK(encoding_decode_fields(value.json, &decoded) == REDIS_HASH);
	CHECK(decoded.count == original.count && decoded.size == original.size);
	CHECK(wire_text_equal(fields_get(&decoded, a), b) && wire_text_equal(fields_get(&decoded, b), a));
	fields_release(&original);
	fields_release(&decoded);
	buf_release(&json);
}

/* A listing must show only the keys that a command can reach.  A value without an address would count as missing. */
static void check_foreign_json(struct wire_text text, unsigned database)
{
	struct buf canonical = {}, key = {}, encoded = {}, scratch = {};
	struct json_scan why;
	struct wire_value value = value_read(text.p, text.len, &why);

	if (value.kind == WIRE_ABSENT)
		return;
	canon_add(&canonical, value.json);
	value = read_canonical(&canonical);
	CHECK(encoding_decode_value(&value, &scratch).p != nullptr);
	if (encoding_decode_key(&key, database, value)) {
		encoding_put_key(&encoded, database, text_of(&key));
		CHECK(wire_text_equal(text_of(&encoded), value.json));
	}
	buf_release(&canonical);
	buf_release(&key);
	buf_release(&encoded);
	buf_release(&scratch);
}

/* The first line of the input also serves as a pattern and a key, and the rest as a text and a value. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct wire_text input = { (const char *)data, size }, first = input, rest = { "", 0 };
	const char *newline;

	if (!size)
		return 0;
	newline = memchr(input.p, '\n', size);
	if (newline) {
		first.len = (size_t)(newline - input.p);
		rest = (struct wire_text){ newline + 1, size - first.len - 1 };
	}
	check_cuts(input);
	check_arguments(first, rest);
	check_pattern(first, rest);
	check_escaped_pattern(rest);
	check_key(first, 0);
	check_key(rest, size % REDIS_DATABASES);
	check_value(rest);
	check_hash(first, rest);
	check_foreign_json(first, 0);
	check_foreign_json(first, 1);
	return 0;
}
