/* A txn is parsed three times, so each pass scans an operation only once: reading its elements finds its end. */
#include "lib/node/keys/op.h"
#include "lib/base/json/canon.h"
#include "lib/node/keys/request.h"
#include "lib/node/keys/session.h"

#include <assert.h>
#include <string.h>

enum { ELEMENTS_MAX = 4, KIND_BYTES_MAX = 9 };

static const struct wire_text kinds[] = {
	[OP_READ] = { "r", 1 }, [OP_WRITE] = { "w", 1 }, [OP_APPEND] = { "append", 6 },
	[OP_DELETE] = { "d", 1 }, [OP_ADD] = { "add", 3 }, [OP_BIND] = { "bind", 4 },
	[OP_SESSION] = { "session", 7 }, [OP_TTL] = { "ttl", 3 }, [OP_GET] = { "get", 3 },
	[OP_IS] = { "is", 2 }, [OP_MISSING] = { "missing", 7 }, [OP_UNCHANGED] = { "unchanged", 9 },
	[OP_ABSENT] = { "absent", 6 },
};

const char *op_feature_of_version_4(const struct op *op)
{
	return op->kind == OP_TTL || op->kind == OP_GET || op->kind == OP_ABSENT ? kinds[op->kind].p : NULL;
}

static bool kind_of(const struct wire_value *name, enum op_kind *kind)
{
	struct wire_text text = { .p = name->json.p + 1, .len = name->json.len - 2 };
	char decoded[KIND_BYTES_MAX + 1];

	if (name->kind != WIRE_STRING || (name->escaped && !wire_string(name, decoded, KIND_BYTES_MAX)))
		return false;
	if (name->escaped)
		text = (struct wire_text){ .p = decoded, .len = strlen(decoded) };
	for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++)
		if (text.len == kinds[i].len && *text.p == *kinds[i].p && (text.len == 1 || wire_text_equal(text, kinds[i]))) {
			*kind = (enum op_kind)i;
			return true;
		}
	return false;
}

static const char *parse_ttl(struct op *op, const struct wire_value *value)
{
	uint64_t ttl_ms;

	if (request_parse_ttl(value, &ttl_ms))
		op->number = (int64_t)ttl_ms;
	else if (wire_null(value))
		op->number = TTL_NONE;
	else if (wire_is(value, "keep"))
		op->number = TTL_KEEP;
	else
		return "'ttl' in 'txn' needs " REQUEST_TTL_RANGE ", \"keep\" or null";
	return NULL;
}

static const char *take_value(struct op *op, const struct wire_value *value)
{
	char name[KV_LEASE_BYTES_MAX + 1];

	switch (op->kind) {
	case OP_READ:
		return wire_null(value) ? NULL : "the value of a read in 'txn' must be null";
	case OP_ADD:
		return wire_i64(value, &op->number) ? NULL : "'add' in 'txn' needs an integer from -2^53 to 2^53";
	case OP_BIND:
		return wire_string(value, name, KV_LEASE_BYTES_MAX) && *name ? NULL :
		       "'bind' in 'txn' needs a lease name, a string of 1 to 64 bytes";
	case OP_UNCHANGED:
		return wire_i64(value, &op->number) && op->number >= 0 ? NULL :
		       "'unchanged' in 'txn' needs an index, a non-negative integer";
	case OP_ABSENT:
		return wire_i64(value, &op->number) && op->number >= 0 ? NULL :
		       "'absent' in 'txn' needs an index, a non-negative integer";
	case OP_TTL:
		return parse_ttl(op, value);
	default:
		return request_value_fault(op->value);
	}
}

static const char *take_session(struct op *op, const struct wire_value *element)
{
	char id[KV_SESSION_ID_BYTES_MAX + 1];
	uint64_t seq;
	const char *fault = session_of(&element[1], &element[2], id, &seq);

	op->key = element[1].json;
	op->number = (int64_t)seq;
	op->value = element[3].json;
	return fault ? fault : session_answers_fault(seq, op->value);
}

static const char *take(struct op *op, const struct wire_value *element, size_t elements)
{
	bool known = elements && kind_of(&element[0], &op->kind);

	op->value = (struct wire_text){ 0 };
	op->is_key_plain = elements > 1 && element[1].kind == WIRE_STRING && !element[1].escaped;
	if (known && (op->kind == OP_DELETE || op->kind == OP_GET || op->kind == OP_MISSING)) {
		if (elements != 2)
			return "'d', 'get' and 'missing' in 'txn' take exactly one argument, the key";
		op->key = element[1].json;
		return NULL;
	}
	if (elements != (known && op->kind == OP_SESSION ? 4 : 3))
		return "'txn' has an operation with the wrong number of elements";
	if (!known)
		return "'txn' has an unknown operation: use r, get, w, append, d, add, ttl, bind, session, is, "
		       "missing, unchanged or absent";
	if (op->kind == OP_SESSION)
		return take_session(op, element);
	op->key = element[1].json;
	op->value = element[2].json;
	return op->kind == OP_WRITE ? request_value_fault(op->value) : take_value(op, &element[2]);
}

bool op_next(struct wire_walk *walk, struct op *op, const char **fault)
{
	struct wire_value element[ELEMENTS_MAX];
	size_t elements;

	if (wire_walk_ended(walk))
		return false;
	elements = wire_walk_tuple(walk, &op->json, element, ELEMENTS_MAX);
	*fault = take(op, element, elements);
	return true;
}
