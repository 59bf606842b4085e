/*
 * kv_draw: random commands for lib/node/keys, as jansson's trees.  Keys and leases are few, so that commands meet.
 */
#ifndef UNIT_KV_DRAW_H
#define UNIT_KV_DRAW_H

#include "tests/lib/xorshift.h"

#include <jansson.h>
#include <stdint.h>

struct draw {
	uint64_t state;
};

static inline uint32_t draw(struct draw *d, uint32_t below)
{
	return xorshift_below(&d->state, below);
}

static inline json_t *draw_scalar(struct draw *d)
{
	static const char *const strings[] = { "", "a", "ab", "a b", "b", "\n\"\\/", "\xc3\xbc", "\xf0\x9f\x98\x80", "1", "null" };

	switch (draw(d, 6)) {
	case 0: return json_integer((json_int_t)draw(d, 6) - 2);
	case 1: return json_integer(INT64_C(9007199254740990) + draw(d, 6));
	case 2: return json_real(((double)draw(d, 9) - 4) / 4);
	case 3: return draw(d, 2) ? json_null() : json_boolean(draw(d, 2));
	default: return json_string(strings[draw(d, sizeof(strings) / sizeof(strings[0]))]);
	}
}

static inline json_t *draw_json(struct draw *d, int depth)
{
	static const char *const names[] = { "a", "b", "a b", "\xc3\xbc", "\"" };
	json_t *container;

	switch (depth ? draw(d, 8) : 0) {
	case 6:
		container = json_array();
		for (uint32_t n = draw(d, 4); n > 0; n--)
			json_array_append_new(container, draw_json(d, depth - 1));
		return container;
	case 7:
		container = json_object();
		for (uint32_t n = draw(d, 4); n > 0; n--)
			json_object_set_new(container, names[draw(d, 5)], draw_json(d, depth - 1));
		return container;
	default:
		return draw_scalar(d);
	}
}

static inline json_t *draw_key(struct draw *d)
{
	return draw(d, 8) ? draw_scalar(d) : draw_json(d, 2);
}

static inline json_t *draw_lease(struct draw *d)
{
	static const char *const names[] = { "a", "b", "\xc3\xbc", "\"", "c d", "e" };

	return json_string(names[draw(d, 6)]);
}

static inline json_t *draw_op(struct draw *d, unsigned index)
{
	json_t *key = draw_key(d);

	switch (draw(d, 14)) {
	case 0: case 1: case 2:
		return json_pack("[s,o,n]", "r", key);
	case 3: case 4:
		return json_pack("[s,o,o]", "w", key, draw(d, 3) ? json_array() : draw_json(d, 1));
	case 5:
		return json_pack("[s,o]", "d", key);
	case 6: case 7:
		return json_pack("[s,o,o]", "add", key, json_integer(draw(d, 9) ? (json_int_t)draw(d, 9) - 4 : INT64_C(9007199254740990)));
	case 8:
		return json_pack("[s,o,o]", "bind", key, draw_lease(d));
	case 9:
		return json_pack("[s,o,o]", "is", key, draw_scalar(d));
	case 10:
		return json_pack("[s,o]", "missing", key);
	case 11:
		return json_pack("[s,o,i]", "unchanged", key, (int)(index - draw(d, index < 100 ? index : 100)));
	default:
		return json_pack("[s,o,o]", "append", key, draw_json(d, 1));
	}
}

static inline json_t *draw_txn(struct draw *d, unsigned index)
{
	json_t *txn = json_array();

	for (uint32_t n = draw(d, 6); n > 0; n--)
		json_array_append_new(txn, draw_op(d, index));
	return txn;
}

static inline json_t *draw_lease_command(struct draw *d, unsigned index)
{
	json_t *body = json_pack("{s:s,s:o}", "type", "lease", "lease", draw_lease(d));

	switch (draw(d, 6)) {
	case 0:
		json_object_set_new(body, "type", json_string("release"));
		return body;
	case 1:
		json_object_set_new(body, "type", json_string("expire"));
		json_object_set_new(body, "index", json_integer(index - draw(d, index < 40 ? index : 40)));
		json_object_set_new(body, "since", json_integer(0));
		return body;
	default:
		json_object_set_new(body, "ttl", json_integer(draw(d, 9) ? 1000 : 2000));
		if (draw(d, 4))
			json_object_set_new(body, "lock", draw(d, 3) ? json_string("b") : draw_key(d));
		return body;
	}
}

static inline json_t *draw_list(struct draw *d)
{
	json_t *body = json_pack("{s:s}", "type", "list");

	if (draw(d, 2))
		json_object_set_new(body, "prefix", json_string(draw(d, 2) ? "a" : ""));
	if (draw(d, 2))
		json_object_set_new(body, "after", draw_key(d));
	if (draw(d, 2))
		json_object_set_new(body, "limit", json_integer(1 + draw(d, 9)));
	return body;
}

/* That may be applied at this index. */
static inline json_t *draw_command(struct draw *d, unsigned index)
{
	json_t *body;

	switch (draw(d, 12)) {
	case 10: case 11:
		return draw_lease_command(d, index);
	case 0: case 1: case 2:
		return json_pack("{s:s,s:o,s:o}", "type", "write", "key", draw_key(d), "value", draw_json(d, 2));
	case 3:
		return json_pack("{s:s,s:o}", "type", "delete", "key", draw_key(d));
	case 4: case 5:
		body = json_pack("{s:s,s:o,s:o,s:o}", "type", "cas", "key", draw_key(d), "from", draw_scalar(d),
				 "to", draw_json(d, 1));
		if (draw(d, 2))
			json_object_set_new(body, "create_if_not_exists", json_boolean(draw(d, 2)));
		return body;
	case 6: case 7:
		return json_pack("{s:s,s:o}", "type", "txn", "txn", draw_txn(d, index));
	case 8:
		body = json_pack("{s:s,s:o}", "type", "read", "key", draw_key(d));
		if (draw(d, 2))
			json_object_set_new(body, "index", json_true());
		return body;
	default:
		return draw_list(d);
	}
}

#endif
