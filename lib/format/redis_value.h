/*
 * redis_value: the forms in which kv-redis stores hashes and sets, and the outline that a node sends in place of a value.
 *
 *     {"hash":[[NAME,VALUE],...]}
 *     {"redis-set-5f0c9a7e31d4b862":[MEMBER,...]}
 *
 * Any other value is a string to Redis clients.  Programs stored values such as {"set":[1]} before kv-redis had sets, so
 * the name for sets has random digits.
 */
#ifndef FORMAT_REDIS_VALUE_H
#define FORMAT_REDIS_VALUE_H

#include "lib/base/json/cursor.h"

#define REDIS_HASH_NAME "hash"
#define REDIS_SET_NAME "redis-set-5f0c9a7e31d4b862"

enum redis_type { REDIS_STRING, REDIS_HASH, REDIS_SET, REDIS_TYPES };

/* Returns the type of valid JSON.  For a hash or a set, it also starts the walk over its elements. */
enum redis_type redis_value_walk(struct wire_text json, struct wire_walk *);

static inline enum redis_type redis_value_type(struct wire_text json)
{
	struct wire_walk unused;

	return *json.p == '{' ? redis_value_walk(json, &unused) : REDIS_STRING;
}

/* Returns a short value unchanged, and for any other a constant of the same type. */
struct wire_text redis_value_outline(struct wire_text json);
/* True for those constants. */
bool redis_value_is_outline(struct wire_text json);
/* Returns the bytes that an outline adds to a request's total of bytes read.  Objects count, because they must be scanned. */
size_t redis_value_outline_cost(struct wire_text json);

#endif
