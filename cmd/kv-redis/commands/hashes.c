/* hashes: the commands on hashes.  A hash is one value of the store, so each change writes all its fields. */
#include "cmd/kv-redis/commands/collection.h"

#include <stdckdint.h>
#include <stdio.h>

/* --- Reading --- */

void redis_hget(struct call *c)
{
	struct view_entry *e = collection_read(c, REDIS_HASH);

	if (e)
		call_put_value(c, fields_get(view_fields(e), c->argv[2]));
}

void redis_hmget(struct call *c)
{
	struct view_entry *e = collection_read(c, REDIS_HASH);

	if (!e)
		return;
	resp_put_array(c->out, c->argc - 2);
	for (size_t i = 2; i < c->argc; i++)
		call_put_value(c, fields_get(view_fields(e), c->argv[i]));
}

void redis_hgetall(struct call *c)
{
	struct view_entry *e = collection_read(c, REDIS_HASH);

	if (!e)
		return;
	resp_put_map(c->out, c->state->protocol, view_fields(e)->count);
	collection_put(c, view_fields(e), COLLECTION_NAMES | COLLECTION_VALUES);
}

static void put_column(struct call *c, enum collection_parts part)
{
	struct view_entry *e = collection_read(c, REDIS_HASH);

	if (!e)
		return;
	resp_put_array(c->out, view_fields(e)->count);
	collection_put(c, view_fields(e), part);
}

void redis_hkeys(struct call *c)
{
	put_column(c, COLLECTION_NAMES);
}

void redis_hvals(struct call *c)
{
	put_column(c, COLLECTION_VALUES);
}

void redis_hstrlen(struct call *c)
{
	struct view_entry *e = collection_read(c, REDIS_HASH);

	if (e)
		resp_put_integer(c->out, (int64_t)fields_get(view_fields(e), c->argv[2]).len);
}

void redis_hexists(struct call *c)
{
	collection_contains(c, REDIS_HASH);
}

void redis_hlen(struct call *c)
{
	collection_count(c, REDIS_HASH);
}

void redis_hscan(struct call *c)
{
	collection_scan(c, REDIS_HASH);
}

/* --- Writing --- */

void redis_hset(struct call *c)
{
	int64_t added = call_require_pairs(c, 2) ? collection_add(c, REDIS_HASH) : -1;

	if (added >= 0)
		resp_put_integer(c->out, added);
}

void redis_hmset(struct call *c)
{
	if (call_require_pairs(c, 2) && collection_add(c, REDIS_HASH) >= 0)
		resp_put_status(c->out, "OK");
}

void redis_hsetnx(struct call *c)
{
	struct view_entry *e = collection_read(c, REDIS_HASH);

	if (!e)
		return;
	if (fields_get(view_fields(e), c->argv[2]).p)
		resp_put_integer(c->out, 0);
	else if (collection_set(c, e, c->argv[2], c->argv[3]))
		resp_put_integer(c->out, 1);
}

void redis_hdel(struct call *c)
{
	collection_remove(c, REDIS_HASH);
}

static void set_integer(struct call *c, struct view_entry *e, int64_t number)
{
	char digits[sizeof("-9223372036854775808")];
	struct wire_text value = { digits, (size_t)snprintf(digits, sizeof(digits), "%jd", (intmax_t)number) };

	if (collection_set(c, e, c->argv[2], value))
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
	e = collection_read(c, REDIS_HASH);
	if (!e)
		return;
	value = fields_get(view_fields(e), c->argv[2]);
	if (value.p && !resp_parse_integer(value, &sum))
		resp_put_error(c->out, "ERR hash value is not an integer");
	else if (ckd_add(&sum, sum, amount))
		resp_put_error(c->out, RESP_OVERFLOW);
	else
		set_integer(c, e, sum);
}
