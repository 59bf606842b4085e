/* hashes: the commands on hashes.  A hash is one value of the store, so each change writes all its fields. */
#include "lib/kv/redis/call.h"

#include <stdio.h>

/* Reads the command's key.  Returns NULL, and replies with an error, if it holds a string.  A missing key has no fields. */
static struct view_entry *read_hash(struct call *c)
{
	struct view_entry *e = call_key(c, 1);

	if (call_value(c, e).p && !e->is_hash) {
		resp_put_error(c->out, RESP_WRONG_TYPE);
		return NULL;
	}
	return e;
}

/* --- Reading --- */

void redis_hget(struct call *c)
{
	struct view_entry *e = read_hash(c);

	if (e)
		call_put_value(c, fields_get(view_fields(e), c->argv[2]));
}

void redis_hmget(struct call *c)
{
	struct view_entry *e = read_hash(c);

	if (!e)
		return;
	resp_put_array(c->out, c->argc - 2);
	for (size_t i = 2; i < c->argc; i++)
		call_put_value(c, fields_get(view_fields(e), c->argv[i]));
}

void redis_hgetall(struct call *c)
{
	struct view_entry *e = read_hash(c);
	struct wire_text name, value;

	if (!e)
		return;
	resp_put_map(c->out, c->state->protocol, view_fields(e)->count);
	for (size_t cursor = 0; fields_next(view_fields(e), &cursor, &name, &value); ) {
		call_put_value(c, name);
		call_put_value(c, value);
	}
}

void redis_hexists(struct call *c)
{
	struct view_entry *e = read_hash(c);

	if (e)
		resp_put_integer(c->out, fields_get(view_fields(e), c->argv[2]).p != NULL);
}

void redis_hlen(struct call *c)
{
	struct view_entry *e = read_hash(c);

	if (e)
		resp_put_integer(c->out, (int64_t)view_fields(e)->count);
}

/* --- Writing --- */

static int64_t growth_of(const struct fields *fields, struct wire_text name, struct wire_text value)
{
	struct wire_text old = fields_get(fields, name);

	if (old.p)
		return (int64_t)value.len - (int64_t)old.len;
	return (int64_t)(name.len + value.len + FIELDS_OVERHEAD_BYTES);
}

/* Replies with an error, and returns false, if the hash would exceed its limit. */
static bool require_room(struct call *c, const struct fields *fields, int64_t growth)
{
	if (growth <= 0 || fields->size + (size_t)growth <= REDIS_VALUE_BYTES_MAX)
		return true;
	resp_put_error(c->out, "ERR hash exceeds maximum allowed size (%d MiB)", REDIS_VALUE_BYTES_MAX >> 20);
	return false;
}

/* A name that repeats counts with its last value only. */
static int64_t growth_of_pairs(const struct call *c, const struct fields *fields)
{
	struct fields pairs = { 0 };
	struct wire_text name, value;
	int64_t growth = 0;

	if (c->argc == 4)
		return growth_of(fields, c->argv[2], c->argv[3]);
	for (size_t i = 2; i < c->argc; i += 2)
		fields_set(&pairs, c->argv[i], c->argv[i + 1]);
	for (size_t cursor = 0; fields_next(&pairs, &cursor, &name, &value); )
		growth += growth_of(fields, name, value);
	fields_release(&pairs);
	return growth;
}

/* Returns the number of new fields, or -1 after an error reply. */
static int64_t set_pairs(struct call *c)
{
	struct view_entry *e;
	int64_t added = 0;

	if (!call_require_pairs(c, 2))
		return -1;
	e = read_hash(c);
	if (!e || !require_room(c, view_fields(e), growth_of_pairs(c, view_fields(e))))
		return -1;
	for (size_t i = 2; i < c->argc; i += 2)
		added += fields_set(view_fields(e), c->argv[i], c->argv[i + 1]);
	view_update_hash(c->view, e);
	return added;
}

void redis_hset(struct call *c)
{
	int64_t added = set_pairs(c);

	if (added >= 0)
		resp_put_integer(c->out, added);
}

void redis_hmset(struct call *c)
{
	if (set_pairs(c) >= 0)
		resp_put_status(c->out, "OK");
}

void redis_hdel(struct call *c)
{
	struct view_entry *e = read_hash(c);
	int64_t deleted = 0;

	if (!e)
		return;
	for (size_t i = 2; i < c->argc; i++)
		deleted += fields_delete(view_fields(e), c->argv[i]);
	if (deleted)
		view_update_hash(c->view, e);
	resp_put_integer(c->out, deleted);
}

static void set_integer(struct call *c, struct view_entry *e, int64_t number)
{
	char digits[sizeof("-9223372036854775808")];
	struct wire_text value = { digits, (size_t)snprintf(digits, sizeof(digits), "%jd", (intmax_t)number) };

	if (!require_room(c, view_fields(e), growth_of(view_fields(e), c->argv[2], value)))
		return;
	fields_set(view_fields(e), c->argv[2], value);
	view_update_hash(c->view, e);
	resp_put_integer(c->out, number);
}

void redis_hincrby(struct call *c)
{
	int64_t amount, sum = 0;
	struct wire_text value;
	struct view_entry *e;

	if (!resp_parse_integer(c->argv[3], &amount)) {
		resp_put_error(c->out, RESP_NOT_INTEGER);
		return;
	}
	e = read_hash(c);
	if (!e)
		return;
	value = fields_get(view_fields(e), c->argv[2]);
	if (value.p && !resp_parse_integer(value, &sum))
		resp_put_error(c->out, "ERR hash value is not an integer");
	else if (__builtin_add_overflow(sum, amount, &sum))
		resp_put_error(c->out, RESP_OVERFLOW);
	else
		set_integer(c, e, sum);
}
