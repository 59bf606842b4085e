/* encoding: see encoding.h */
#include "cmd/kv-redis/data/encoding.h"
#include "lib/base/json/text.h"
#include "lib/base/cli/value.h"
#include "lib/client/bytes.h"
#include "cmd/kv-redis/protocol/limits.h"
#include "cmd/kv-redis/protocol/resp.h"

enum {
	ESCAPE_BYTES = 6,               /* of \u0001 */
	WRAPPER_BYTES = 32,             /* more than a database and a base64 object add */
	SHORT_VALUE_BYTES = 64,         /* a value that stays a string with any number of escapes */
};

static void put_decoded_string(struct buf *out, const struct wire_value *string)
{
	char *room = buf_room(out, string->json.len);

	out->len += wire_decode(string, room);
}

/* --- Keys --- */

void encoding_put_database(struct buf *out, unsigned database)
{
	if (!database)
		return;
	buf_puts(out, "[\"db\",");
	buf_u64(out, database);
	buf_putc(out, ',');
}

void encoding_put_key(struct buf *out, unsigned database, struct wire_text key)
{
	encoding_put_database(out, database);
	if (json_utf8(key.p, key.len))
		wire_put_string(out, key.p, key.len);
	else
		bytes_put(out, key.p, key.len);
	if (database)
		buf_putc(out, ']');
}

bool encoding_key_fits(unsigned database, struct wire_text key)
{
	struct buf json = {};
	bool fits;

	if (key.len <= (REDIS_KEY_BYTES_MAX - WRAPPER_BYTES) / ESCAPE_BYTES)
		return true;
	if (key.len > REDIS_KEY_BYTES_MAX)
		return false;
	encoding_put_key(&json, database, key);
	fits = json.len <= REDIS_KEY_BYTES_MAX;
	buf_release(&json);
	return fits;
}

bool encoding_decode_key(struct buf *out, unsigned database, struct wire_value key)
{
	size_t start = out->len;
	struct wire_value part[4];
	uint64_t number;

	if (database) {
		if (value_elements(key, part, 4) != 3 || !wire_is(&part[0], "db") || !wire_u64(&part[1], &number) ||
		    number != database)
			return false;
		key = part[2];
	}
	if (key.kind == WIRE_STRING) {
		put_decoded_string(out, &key);
		return true;
	}
	/* Valid UTF-8 is encoded as a string, so no command could reach its base64 form. */
	if (bytes_take(out, &key) && !json_utf8(out->at + start, out->len - start))
		return true;
	out->len = start;
	return false;
}

/* --- Values --- */

/* True for the integers that `kv add` and other JSON programs handle exactly. */
static bool is_number(struct wire_text value)
{
	int64_t number;

	return resp_parse_integer(value, &number) && number < (int64_t)WIRE_NUMBER_MAX &&
	       number > -(int64_t)WIRE_NUMBER_MAX;
}

/* True if escapes could more than double the length, as in a run of NULs. */
static bool is_mostly_escapes(struct wire_text value)
{
	size_t added = 0;

	if (value.len <= SHORT_VALUE_BYTES)
		return false;
	for (size_t i = 0; i < value.len; i++) {
		unsigned char c = (unsigned char)value.p[i];

		if (c == '"' || c == '\\' || c == '\n' || c == '\r' || c == '\t')
			added++;
		else if (c < ' ')
			added += ESCAPE_BYTES - 1;
	}
	return added > value.len;
}

void encoding_put_value(struct buf *out, struct wire_text value)
{
	if (is_number(value))
		buf_add(out, value.p, value.len);
	else if (json_utf8(value.p, value.len) && !is_mostly_escapes(value))
		wire_put_string(out, value.p, value.len);
	else
		bytes_put(out, value.p, value.len);
}

struct wire_text encoding_decode_value(const struct wire_value *value, struct buf *scratch)
{
	scratch->len = 0;
	if (value->kind == WIRE_STRING && !value->escaped)
		return (struct wire_text){ value->json.p + 1, value->json.len - 2 };
	if (value->kind == WIRE_STRING)
		put_decoded_string(scratch, value);
	else if (!bytes_take(scratch, value))
		return value->json;
	return (struct wire_text){ scratch->at, scratch->len };
}

/* --- Hashes and sets --- */

void encoding_put_pair(struct buf *out, struct wire_text name, struct wire_text value)
{
	buf_putc(out, '[');
	encoding_put_key(out, 0, name);
	buf_putc(out, ',');
	encoding_put_value(out, value);
	buf_putc(out, ']');
}

void encoding_put_fields(struct buf *out, enum redis_type type, const struct fields *fields)
{
	const char *separator = type == REDIS_HASH ? "{\"" REDIS_HASH_NAME "\":[" : "{\"" REDIS_SET_NAME "\":[";
	struct wire_text name, value;

	for (size_t cursor = 0; fields_next(fields, &cursor, &name, &value); separator = ",") {
		buf_puts(out, separator);
		if (type == REDIS_HASH)
			encoding_put_pair(out, name, value);
		else
			encoding_put_value(out, name);
	}
	buf_puts(out, "]}");
}

enum redis_type encoding_decode_fields(struct wire_text json, struct fields *fields)
{
	struct buf name_scratch = {}, value_scratch = {};
	struct wire_value element, part[2];
	struct wire_walk elements;
	enum redis_type type = redis_value_walk(json, &elements);

	while (type != REDIS_STRING && wire_walk_next(&elements, &element)) {
		if (type == REDIS_SET)
			fields_set(fields, encoding_decode_value(&element, &name_scratch), wire_text_of(""));
		else if (value_elements(element, part, 2) == 2)
			fields_set(fields, encoding_decode_value(&part[0], &name_scratch), encoding_decode_value(&part[1], &value_scratch));
	}
	buf_release(&name_scratch);
	buf_release(&value_scratch);
	return type;
}

const char *encoding_type_name(enum redis_type type)
{
	static const char *const names[REDIS_TYPES] = { [REDIS_STRING] = "string", [REDIS_HASH] = "hash", [REDIS_SET] = "set" };

	return names[type];
}
