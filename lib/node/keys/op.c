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

static const char *after_space(const char *p)
{
	while ((unsigned char)*p <= ' ')
		p++;
	return p;
}

/* Advances the walk past `end`, the last byte of the current element. */
static void go_on(struct wire_walk *walk, const char *end)
{
	end = after_space(end + 1);
	walk->p = *end == ',' ? after_space(end + 1) : walk->end;
}

/* Consumes the next value.  Returns its number of elements, capped at ELEMENTS_MAX + 1, or 0 if it is not an array. */
static int elements_of(struct wire_walk *walk, struct wire_value element[ELEMENTS_MAX + 1], struct wire_text *json)
{
	const char *start = walk->p, *end = after_space(start + 1);
	struct wire_walk inside = { .p = end, .end = walk->end };
	int n = 0;

	if (*start != '[' || *end == ']') {
		(void)wire_walk_next(walk, &element[0]);
		*json = element[0].json;
		return 0;
	}
	do {
		bool more = wire_walk_next(&inside, &element[n]);

		assert(more);
		end = after_space(element[n].json.p + element[n].json.len);
		n += n <= ELEMENTS_MAX;
	} while (*end != ']' && n <= ELEMENTS_MAX);
	if (n > ELEMENTS_MAX) {
		(void)wire_walk_next(walk, &element[0]);
		return n;
	}
	*json = (struct wire_text){ .p = start, .len = (size_t)(end + 1 - start) };
	go_on(walk, end);
	return n;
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
		if (wire_text_equal(text, kinds[i])) {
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

	op->value = value->json;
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

static const char *take(struct op *op, const struct wire_value *element, int elements)
{
	bool known = elements && kind_of(&element[0], &op->kind);

	op->value = (struct wire_text){ 0 };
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
	return take_value(op, &element[2]);
}

bool op_next(struct wire_walk *walk, struct op *op, const char **fault)
{
	struct wire_value element[ELEMENTS_MAX + 1];
	int elements;

	if (wire_walk_ended(walk))
		return false;
	elements = elements_of(walk, element, &op->json);
	*fault = take(op, element, elements);
	return true;
}
