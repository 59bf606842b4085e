/* redis_value: see redis_value.h. */
#include "lib/format/redis_value.h"

enum { SHORT_BYTES = 128, SCANNED_PER_COUNTED_BYTE = 8 };

static const char *const outlines[REDIS_TYPES] = {
	[REDIS_STRING] = "\"...\"",
	[REDIS_HASH] = "{\"" REDIS_HASH_NAME "\":[[\"...\",0]]}",
	[REDIS_SET] = "{\"" REDIS_SET_NAME "\":[\"...\"]}",
};

static bool are_pairs(struct wire_walk elements)
{
	struct wire_value part[2];
	struct wire_text pair;

	while (!wire_walk_ended(&elements))
		if (wire_walk_tuple(&elements, &pair, part, 2) != 2)
			return false;
	return true;
}

enum redis_type redis_value_walk(struct wire_text json, struct wire_walk *elements)
{
	struct wire_value array, other_value;
	struct wire_text name, other_name;
	struct wire_walk object;

	if (!wire_walk_object(&object, json) || !wire_walk_member(&object, &name, &array) ||
	    wire_walk_member(&object, &other_name, &other_value) || !wire_walk_init(elements, array.json) ||
	    wire_walk_ended(elements))
		return REDIS_STRING;
	if (wire_text_is(name, REDIS_SET_NAME))
		return REDIS_SET;
	return wire_text_is(name, REDIS_HASH_NAME) && are_pairs(*elements) ? REDIS_HASH : REDIS_STRING;
}

/* Binary strings are objects too, and are often long. */
static bool needs_scan(struct wire_text json)
{
	return *json.p == '{' && !wire_text_starts(json, wire_text_of("{\"base64\":"));
}

struct wire_text redis_value_outline(struct wire_text json)
{
	if (json.len <= SHORT_BYTES)
		return json;
	return wire_text_of(outlines[needs_scan(json) ? redis_value_type(json) : REDIS_STRING]);
}

bool redis_value_is_outline(struct wire_text json)
{
	return json.len <= SHORT_BYTES && wire_text_is(json, outlines[redis_value_type(json)]);
}

size_t redis_value_outline_cost(struct wire_text json)
{
	return needs_scan(json) ? json.len / SCANNED_PER_COUNTED_BYTE : 0;
}
