/*
 * txn: operations on several keys, all or none of them.
 *
 * They are run first on the side: each key that occurs has an entry, whose value is the record's until the txn changes
 * it.  Only when all have gone through are the entries that were changed stored, in the order of their
 * first operation.  Appends to a list are gathered behind it (struct value), so the list is not copied.
 *
 * What they bring of sessions is taken last.
 *
 * Invariant: until then nothing in the kv has changed, so texts may be slices of records.
 */
#include "lib/node/keys/txn.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/format/redis_value.h"

#include <assert.h>
#include <stdlib.h>

enum {
	ECHO_BYTES = 256 << 10,                 /* room in an answer for the keys beside the largest value */
	STEP = 4,                               /* operations between two steps of records_expect */
	AHEAD = STEP * RECORDS_STEPS,
	LOCAL_OPS = 2048,
};

/* Stack memory for a txn of the usual size.  malloc would map and clear new pages for each one. */
struct local_memory {
	struct entry entry[LOCAL_OPS + 1];
	uint32_t place[2 * LOCAL_OPS];
};

/* --- Keys --- */

static void txn_init(struct txn *txn, const struct kv *kv, uint32_t ops, struct buf *answer, struct local_memory *local)
{
	uint32_t places = 2;

	while (places < 2 * ops)
		places *= 2;
	*txn = (struct txn){ .kv = kv, .mask = places - 1, .answer = answer, .start = answer->len };
	txn->known = kv->applied;
	if (ops <= LOCAL_OPS) {
		txn->entry = local->entry;
		txn->place = memset(local->place, 0, places * sizeof(*txn->place));
	} else {
		txn->entry = must_malloc((ops + 1u) * sizeof(*txn->entry));
		txn->place = must_calloc(places, sizeof(*txn->place));
	}
}

static void txn_release(struct txn *txn, const struct local_memory *local)
{
	for (uint32_t i = 0; i < txn->entries; i++)
		if (txn->entry[i].tail.at)
			buf_release(&txn->entry[i].tail);
	for (uint32_t i = 0; i < txn->rewritten_count; i++)
		buf_release(&txn->rewritten[i]);
	free(txn->rewritten);
	if (txn->entry == local->entry)
		return;
	free(txn->entry);
	free(txn->place);
}

static bool same_key(const struct key *a, const struct key *b)
{
	return a->hash == b->hash && wire_text_equal(a->text, b->text);
}

static struct key key_of(struct txn *txn, const struct op *op)
{
	struct buf *scratch;

	if (op->is_key_canonical)
		return key_make(&txn->kv->records, op->key);
	MUST_RESERVE(txn->rewritten, txn->rewritten_room, txn->rewritten_count + 1);
	scratch = &txn->rewritten[txn->rewritten_count++];
	*scratch = (struct buf){};
	return key_make(&txn->kv->records, canon(op->key, scratch));
}

static struct entry *entry_of(struct txn *txn, const struct key *key)
{
	struct entry *e = &txn->entry[txn->entries];
	uint64_t i;

	for (i = key->hash & txn->mask; txn->place[i]; i = (i + 1) & txn->mask) {
		struct entry *old = &txn->entry[txn->place[i] - 1];

		if (same_key(&old->key, key))
			return old;
	}
	txn->place[i] = ++txn->entries;
	e->key = *key;
	e->record = records_find(&txn->kv->records, &e->key);
	e->changed = false;
	e->lease = nullptr;
	e->ttl = TTL_KEEP;
	e->head = e->record ? record_value(e->record) : (struct wire_text){};
	e->tail = (struct buf){};
	return e;
}

/* --- Answers --- */

static bool refuse(struct txn *txn, const char *why)
{
	txn->answer->len = txn->start;
	answer_error(txn->answer, WIRE_ABORT, why);
	return false;
}

/* The key of a lock, which only leases change.  Of a thousand operations people have to find the one. */
static bool refuse_lock(struct txn *txn, const struct op *op)
{
	struct buf why = {};

	answer_shown(&why, op->json);
	buf_puts(&why, ": " WIRE_KEY_IS_LOCK);
	buf_putc(&why, '\0');
	(void)refuse(txn, why.at);
	buf_release(&why);
	return false;
}

static bool returns_value(const struct op *op)
{
	return op->kind == OP_READ || op->kind == OP_GET;
}

static void put_separator(struct txn *txn, const struct op *op)
{
	if (txn->is_brief && !returns_value(op) && op->kind != OP_ADD)
		return;
	if (txn->results++)
		buf_putc(txn->answer, ',');
}

/* Repeats an operation that returns nothing. */
static void echo(struct txn *txn, const struct op *op)
{
	if (!txn->is_brief)
		answer_text(txn->answer, op->json);
}

static uint64_t remaining_ms(const struct txn *txn, const struct entry *e)
{
	if (e->ttl != TTL_KEEP)
		return (uint64_t)e->ttl;
	return e->record ? expiry_remaining_ms(&txn->kv->expiry, e->record, txn->is_logged) : 0;
}

/* `["get",KEY,INDEX]`, with the value if the key exists, and then with the remaining time if it has a timer. */
static void answer_get(struct txn *txn, const struct op *op, const struct entry *e)
{
	struct buf *answer = txn->answer;
	uint64_t ttl_ms = remaining_ms(txn, e);

	answer_constant(answer, "[\"get\",");
	answer_text(answer, op->key);
	buf_putc(answer, ',');
	buf_u64(answer, e->head.p ? index_of(txn, e) : txn->kv->applied);
	if (e->head.p) {
		buf_putc(answer, ',');
		add_value(answer, e);
	}
	if (ttl_ms) {
		buf_putc(answer, ',');
		buf_u64(answer, ttl_ms);
	}
	buf_putc(answer, ']');
}

/* `["KIND",KEY,VALUE]`, with one more element perhaps. */
static void answer_op(struct txn *txn, const struct op *op, const struct entry *e)
{
	struct buf *answer = txn->answer;

	if (op->kind == OP_GET) {
		answer_get(txn, op, e);
		return;
	}
	if (op->kind != OP_READ && op->kind != OP_ADD) {
		echo(txn, op);
		return;
	}
	if (op->kind == OP_READ)
		answer_constant(answer, "[\"r\",");
	else
		answer_constant(answer, "[\"add\",");
	answer_text(answer, op->key);
	buf_putc(answer, ',');
	if (op->kind == OP_ADD) {
		answer_text(answer, op->value);
		buf_putc(answer, ',');
	}
	if (e->head.p)
		add_value(answer, e);
	else
		answer_constant(answer, "null");
	buf_putc(answer, ']');
}

/* --- Sessions --- */

static struct wire_value session_name(const struct op *op)
{
	return (struct wire_value){ .kind = WIRE_STRING, .json = op->key, .escaped = true };
}

/* Nothing in the state can speak against it, but the txn's own session is in use. */
static bool run_session(struct txn *txn, const struct op *op)
{
	char id[KV_SESSION_ID_BYTES_MAX + 1];
	const struct wire_value name = session_name(op);

	txn->answers += op->value.len;
	if (txn->answers > KV_TXN_SESSIONS_BYTES_MAX)
		return refuse(txn, KV_LIMIT_TEXT(txn->kv, "the answers of its sessions are too long", "the limit is 16 MiB"));
	if (txn->session && wire_string(&name, id, KV_SESSION_ID_BYTES_MAX) && !strcmp(id, txn->session))
		return refuse(txn, "the session is that of the request itself");
	echo(txn, op);
	return true;
}

static void merge_sessions(struct kv *kv, uint64_t index, const struct request *q)
{
	char id[KV_SESSION_ID_BYTES_MAX + 1];

	for (uint32_t i = 0; i < q->ops.count; i++) {
		const struct op *op = &q->ops.at[i];
		struct wire_value name = session_name(op);

		if (op->kind == OP_SESSION && wire_string(&name, id, KV_SESSION_ID_BYTES_MAX))
			session_merge(&kv->sessions, index, id, (uint64_t)op->number, op->value);
	}
}

/* --- All of them --- */

/* The reply repeats the operations, which count against the limit only in a txn of version 1. */
static bool is_too_long(const struct txn *txn, const struct op *op, const struct entry *e)
{
	size_t more = op->json.len + (returns_value(op) ? e->head.len + e->tail.len : 0);

	/* One operation alone can read any value. */
	if (txn->fourth)
		return (txn->read > KV_TXN_BYTES_MAX && txn->ops > 1) ||
		       txn->answer->len - txn->start + more > KV_VALUE_BYTES_MAX + ECHO_BYTES;
	/* A reply has to fit into a line between nodes, which has room for a request and a little more. */
	if (txn->kv->rules.limits_txn_reply && txn->read > KV_TXN_BYTES_MAX / 8 &&
	    txn->answer->len - txn->start + more > KV_VALUE_BYTES_MAX)
		return true;
	return (txn->second ? txn->read : txn->answer->len - txn->start + more) > KV_TXN_BYTES_MAX;
}

/* Consumes the next position of `outline` if it is this one. */
static bool is_outlined(struct txn *txn, uint32_t at)
{
	struct wire_walk rest = txn->outlined;
	struct wire_value element;
	uint64_t position;

	if (!wire_walk_next(&rest, &element) || !wire_u64(&element, &position) || position != at)
		return false;
	txn->outlined = rest;
	return true;
}

/* Runs the operation and adds it to the answer; false: the answer says why not. */
static bool op_run(struct txn *txn, uint32_t at, const struct op *op, const struct key *key)
{
	const char *refusal = nullptr;
	struct entry *e, outlined;

	put_separator(txn, op);
	if (op->kind == OP_SESSION)
		return run_session(txn, op);
	e = entry_of(txn, key);
	if (!wire_walk_ended(&txn->outlined) && is_outlined(txn, at) && op->kind == OP_GET && e->head.p) {
		txn->read += redis_value_outline_cost(e->head);
		outlined = *e;
		outlined.head = redis_value_outline(e->head);
		e = &outlined;
	}
	if (returns_value(op))
		txn->read += e->head.len + e->tail.len;
	/* Before the value is added: a txn may read a large one many times. */
	if (is_too_long(txn, op, e))
		return refuse(txn, KV_LIMIT_TEXT(txn->kv, "the answer would be too long",
						 "the limits are 4 MiB of values, and 4 or 12 MiB in all, depending on the operations"));
	if (op_rows[op->kind].is_condition && !txn_check(txn, at, op, e))
		return false;
	if (op_changes(op) && e->record && e->record->lock)
		return refuse_lock(txn, op);
	if (op_changes(op))
		refusal = txn_change(txn, e, op);
	if (refusal)
		return refuse(txn, refusal);
	answer_op(txn, op, e);
	return true;
}

/* Runs a group of operations, starting at position `first`.  Their records are prefetched together. */
static bool run_group(struct txn *txn, const struct op_list *list, uint32_t first)
{
	const struct op *ops = list->at + first;
	uint32_t count = (uint32_t)earlier(list->count - first, RECORDS_PREFETCH_KEYS), key_count = 0;
	struct key keys[RECORDS_PREFETCH_KEYS];
	const struct key *key_of_op[RECORDS_PREFETCH_KEYS];

	assert(count);
	for (uint32_t i = 0; i < count; i++) {
		/* Neighbours of different kinds often share their key, such as a write and its `ttl`. */
		if (!i || ops[i].kind == ops[i - 1].kind || !wire_text_equal(ops[i].key, ops[i - 1].key))
			keys[key_count++] = key_of(txn, &ops[i]);
		key_of_op[i] = &keys[key_count - 1];
	}
	records_prefetch_all(&txn->kv->records, keys, key_count);
	for (uint32_t i = 0; i < count; i++)
		if (!op_run(txn, first + i, &ops[i], key_of_op[i]))
			return false;
	return true;
}

static bool txn_run(struct txn *txn, const struct request *q)
{
	if (!lease_guard(txn->kv, q, txn->answer))
		return false;
	txn->second = q->second;
	txn->fourth = q->version >= 4 && (txn->kv->rules.extends_txn || !txn->is_logged);
	txn->is_brief = txn->fourth && q->brief;
	txn->ops = q->ops.count;
	txn->session = q->seq ? q->session : nullptr;
	answer_constant(txn->answer, "\"type\":\"txn_ok\",\"txn\":[");
	for (uint32_t first = 0; first < q->ops.count; first += RECORDS_PREFETCH_KEYS)
		if (!run_group(txn, &q->ops, first))
			return false;
	buf_putc(txn->answer, ']');
	return true;
}

static void store(struct kv *kv, uint64_t index, const struct entry *e)
{
	struct value value = { .head = e->head, .tail = { .p = e->tail.at, .len = e->tail.len } };
	struct record *r = e->record;

	if (!e->head.p) {
		state_delete(kv, index, &e->key, r);
		return;
	}
	if (e->ttl == TTL_KEEP)
		r = state_update(kv, index, &e->key, r, value);
	else
		r = state_put(kv, index, &e->key, r, value);
	if (e->ttl > 0)
		timers_set_pending(&kv->expiry.timers, (struct pending_timer){ r, (uint64_t)e->ttl, index });
	if (e->lease)
		lease_bind(kv, e->lease, e->key.hash, r);
}

static void store_all(struct kv *kv, uint64_t index, const struct txn *txn)
{
	for (uint32_t i = 0; i < txn->entries; i++) {
		/* In a long txn they have left the cache since they were found. */
		for (uint32_t step = 0, at = i + AHEAD; step < RECORDS_STEPS && txn->entries > LOCAL_OPS; step++, at -= STEP)
			if (at < txn->entries)
				records_expect(&kv->records, txn->entry[at].key.hash, step);
		if (txn->entry[i].changed)
			store(kv, index, &txn->entry[i]);
	}
}

void txn_apply(struct kv *kv, uint64_t index, const struct request *q, struct buf *answer)
{
	struct local_memory local;
	struct txn txn;

	txn_init(&txn, kv, q->ops.count, answer, &local);
	txn.known = index - 1;
	txn.is_logged = true;
	if (txn_run(&txn, q)) {
		store_all(kv, index, &txn);
		if (txn.answers)
			merge_sessions(kv, index, q);
	}
	txn_release(&txn, &local);
}

void txn_answer(const struct kv *kv, const struct request *q, struct buf *answer)
{
	struct local_memory local;
	struct wire_value outline;
	struct wire_walk positions;
	struct txn txn;

	txn_init(&txn, kv, q->ops.count, answer, &local);
	/* A logged txn ignores this field. */
	if (q->is_single_pass)
		outline = q->outline;
	else
		wire_body(WIRE_NAMES("outline"), q->body, &outline);
	if (outline.kind != WIRE_ABSENT && wire_walk_init(&positions, outline.json))
		txn.outlined = positions;
	/* Refused or not: the answer says it. */
	(void)txn_run(&txn, q);
	txn_release(&txn, &local);
}
