/* op: see op.h */
#include "lib/node/keys/op.h"
#include "lib/base/err.h"
#include "lib/base/json/canon.h"
#include "lib/base/json/skip.h"
#include "lib/node/keys/request.h"
#include "lib/node/keys/session.h"

#include <assert.h>
#include <string.h>

enum { ELEMENTS_MAX = 4, SPARE_OPS_MAX = 4096 };

/* The memory of a released list.  Without it, malloc would map and clear new pages for each long transaction. */
static struct op_list spare;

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
	return nullptr;
}

static const char *take_value(struct op *op, const struct wire_value *value)
{
	char name[KV_LEASE_BYTES_MAX + 1];

	switch (op->kind) {
	case OP_READ:
		return wire_null(value) ? nullptr : "the value of a read in 'txn' must be null";
	case OP_ADD:
		return wire_i64(value, &op->number) ? nullptr : "'add' in 'txn' needs an integer from -2^53 to 2^53";
	case OP_BIND:
		return wire_string(value, name, KV_LEASE_BYTES_MAX) && *name ? nullptr :
		       "'bind' in 'txn' needs a lease name, a string of 1 to 64 bytes";
	case OP_UNCHANGED:
		return wire_i64(value, &op->number) && op->number >= 0 ? nullptr :
		       "'unchanged' in 'txn' needs an index, a non-negative integer";
	case OP_ABSENT:
		return wire_i64(value, &op->number) && op->number >= 0 ? nullptr :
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

static bool takes_only_key(enum op_kind kind)
{
	return op_rows[kind].operands == OPERANDS_KEY;
}

static const char *take(struct op *op, const struct wire_value *element, size_t elements)
{
	bool known = elements && op_kind_of(&element[0], &op->kind);

	op->value = (struct wire_text){};
	if (known && takes_only_key(op->kind)) {
		if (elements != 2)
			return "'d', 'get' and 'missing' in 'txn' take exactly one argument, the key";
		op->key = element[1].json;
		return nullptr;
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
	return take_value(op, &element[2]);
}

/* Parses any operation at s->p, and advances past it.  Returns nullptr, or the text for error 12. */
static const char *parse_general(struct skip *s, struct op *op)
{
	struct wire_value element[ELEMENTS_MAX];
	size_t elements = wire_walk_tuple(&(struct wire_walk){ s->p, s->end }, &op->json, element, ELEMENTS_MAX);
	const char *fault = take(op, element, elements);
	struct buf scratch = {};

	if (fault)
		return fault;
	s->p += op->json.len;
	fault = request_key_fault(canon(op->key, &scratch));
	op->is_key_canonical = !scratch.at;
	buf_release(&scratch);
	return fault;
}

/* --- The fast path --- */

static bool take_frequent_kind(struct wire_walk *w, enum op_kind *kind)
{
	if (WIRE_TAKE(w, "[\"w\","))
		*kind = OP_WRITE;
	else if (WIRE_TAKE(w, "[\"get\","))
		*kind = OP_GET;
	else if (WIRE_TAKE(w, "[\"unchanged\","))
		*kind = OP_UNCHANGED;
	else if (WIRE_TAKE(w, "[\"ttl\","))
		*kind = OP_TTL;
	else if (WIRE_TAKE(w, "[\"missing\","))
		*kind = OP_MISSING;
	else if (WIRE_TAKE(w, "[\"d\","))
		*kind = OP_DELETE;
	else if (WIRE_TAKE(w, "[\"r\","))
		*kind = OP_READ;
	else
		return false;
	return true;
}

static bool is_valid_string_write(const struct op *op)
{
	return op->kind == OP_WRITE && *op->value.p == '"' && op->value.len <= KV_VALUE_BYTES_MAX;
}

/*
 * Parses a valid operation of a frequent kind, without white space, whose key is a string without escapes.  Returns false,
 * and does not advance, for any other.  The enclosing array is valid JSON, so a byte follows each element.
 */
static bool parse_compact(struct skip *from, struct op *op)
{
	struct wire_walk w = { from->p, from->end };
	struct wire_value key, value;
	struct skip s = { .start = from->start, .end = from->end, .checked = true };

	if (!take_frequent_kind(&w, &op->kind) || *w.p != '"')
		return false;
	s.p = w.p;
	if (!skip_value(&s, &key) || key.escaped || key.json.len > KV_KEY_BYTES_MAX)
		return false;
	op->key = key.json;
	op->is_key_canonical = true;
	op->value = (struct wire_text){};
	if (!takes_only_key(op->kind)) {
		if (*s.p++ != ',' || !skip_value(&s, &value))
			return false;
		op->value = value.json;
		if (!is_valid_string_write(op) && take_value(op, &value))
			return false;
	}
	if (*s.p++ != ']')
		return false;
	op->json = (struct wire_text){ from->p, (size_t)(s.p - from->p) };
	from->p = s.p;
	return true;
}

/* --- Lists --- */

const char *op_list_parse(struct op_list *list, struct wire_walk *walk)
{
	struct skip s = { .start = walk->p, .end = walk->end, .p = walk->p, .checked = true };

	*list = spare;
	spare = (struct op_list){};
	if (*s.p != '[')
		return "'txn' must be an array";
	for (bool more = skip_open(&s, '['); more; more = skip_comma(&s)) {
		const char *fault = nullptr;

		if (list->count == KV_TXN_OPS_MAX)
			return "'txn' has more than 100000 operations";
		if (list->count == list->room)
			MUST_RESERVE(list->at, list->room, list->count + 1);
		if (parse_compact(&s, &list->at[list->count]))
			list->compact_count++;
		else
			fault = parse_general(&s, &list->at[list->count]);
		if (fault)
			return fault;
		list->count++;
	}
	assert(*s.p == ']');
	walk->p = s.p + 1;
	return nullptr;
}

void op_list_release(struct op_list *list)
{
	if (list->room > spare.room && list->room <= SPARE_OPS_MAX) {
		free(spare.at);
		spare = (struct op_list){ .at = list->at, .room = list->room };
	} else {
		free(list->at);
	}
	*list = (struct op_list){};
}
