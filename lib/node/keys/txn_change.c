/* txn_change: the operations of a transaction that change a key: w, d, append, add, bind and ttl. */
#include "lib/node/keys/txn.h"

#include <stdio.h>

/* The list without its end: the bracket and white space. */
static struct wire_text open_list(struct wire_text list)
{
	list.len--;
	while (list.len > 1 && (unsigned char)list.p[list.len - 1] <= ' ')
		list.len--;
	return list;
}

static void set(struct entry *e, struct wire_text value)
{
	e->head = value;
	e->tail.len = 0;
}

static const char *append(const struct txn *txn, struct entry *e, const struct op *op)
{
	if (!e->head.p)
		set(e, (struct wire_text){ .p = "[]", .len = 2 });
	if (*e->head.p != '[')
		return "append to a value that is no list";
	if (e->head.len + e->tail.len + op->value.len + 2 > KV_VALUE_BYTES_MAX)
		return KV_LIMIT_TEXT(txn->kv, "append to a list that would be too long", "the limit is 12 MiB");
	if (e->tail.len)
		e->tail.len--;
	else
		e->head = open_list(e->head);
	if (e->tail.len || e->head.len > 1)
		buf_putc(&e->tail, ',');
	buf_add(&e->tail, op->value.p, op->value.len);
	buf_putc(&e->tail, ']');
	return nullptr;
}

static const char *add(struct entry *e, const struct op *op)
{
	const struct wire_value value = { .kind = WIRE_NUMBER, .json = e->head };       /* if it is one */
	int64_t sum = 0;

	if (e->head.p && !wire_i64(&value, &sum))
		return "add to a value that is no whole number of at most 2^53";
	sum += op->number;
	if (sum > (int64_t)WIRE_NUMBER_MAX || sum < -(int64_t)WIRE_NUMBER_MAX)
		return "add to a sum beyond 2^53";
	set(e, (struct wire_text){ .p = e->number, .len = (size_t)snprintf(e->number, NUMBER_BYTES, "%lld", (long long)sum) });
	return nullptr;
}

static const char *bind(struct txn *txn, struct entry *e, const struct op *op)
{
	struct wire_value value = { .kind = WIRE_STRING, .json = op->value, .escaped = true };

	if (!e->head.p)
		return "bind a key that does not exist";
	e->lease = lease_named(txn->kv, &value);
	if (!e->lease)
		return ANSWER_NO_LEASE;
	/* Perhaps some of them are bound to it already, or to another: a txn is short beside the limit. */
	if (e->lease->bound_count + ++txn->binds > KV_LEASE_KEYS_MAX)
		return KV_LIMIT_TEXT(txn->kv, "too many keys are bound to the lease", "the limit is 10000");
	return nullptr;
}

/* Unlike other changes, this one leaves the key bound to its lease. */
static const char *set_ttl(const struct txn *txn, struct entry *e, const struct op *op)
{
	if (!txn->kv->rules.has_timers)
		return "'ttl' before the log has the mark of version 4";
	if (!e->head.p)
		return "'ttl' for a key that does not exist";
	if (!e->changed && e->record->bound)
		e->lease = lease_of(txn->kv, e->record);
	e->changed = true;
	e->ttl = op->number;
	return nullptr;
}

const char *txn_change(struct txn *txn, struct entry *e, const struct op *op)
{
	if (op->kind == OP_TTL)
		return set_ttl(txn, e, op);
	e->changed = true;
	e->lease = nullptr;
	switch (op->kind) {
	case OP_WRITE:
		set(e, op->value);
		e->ttl = TTL_NONE;
		return nullptr;
	case OP_DELETE:
		set(e, (struct wire_text){});
		e->ttl = TTL_NONE;
		return nullptr;
	case OP_APPEND:
		return append(txn, e, op);
	case OP_ADD:
		return add(e, op);
	default:
		return bind(txn, e, op);
	}
}
