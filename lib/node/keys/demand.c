/* demand: see demand.h */
#include "lib/node/keys/demand.h"
#include "lib/base/clock.h"
#include "lib/node/keys/session_inside.h"
#include "lib/node/keys/txn.h"

#include <string.h>

enum {
	OPERATION_BYTES = sizeof(struct op) + sizeof(struct entry) + 4 * sizeof(uint32_t),
	NEW_ITEM_BYTES = 100,           /* of a key without its text, or of a binding */
	NEW_TIMER_BYTES = 48,
};

static const struct record *find_record(const struct kv *kv, struct wire_text text)
{
	struct buf scratch = {};
	struct key key = key_make(&kv->records, canon(text, &scratch));
	const struct record *r = records_find(&kv->records, &key);

	buf_release(&scratch);
	return r;
}

static bool adds_timer(const struct kv *kv, const struct op *op)
{
	const struct record *r = op->kind == OP_TTL && op->number > 0 ? find_record(kv, op->key) : nullptr;

	return r && !r->timer;
}

/* Returns the number of values that the reply can have.  A failed condition returns one. */
static uint64_t add_operations(const struct kv *kv, const struct op_list *ops, struct kv_demand *demand)
{
	bool has_condition = false;
	uint64_t reads = 0;

	for (uint32_t i = 0; i < ops->count; i++) {
		const struct op *op = &ops->at[i];

		demand->operation_bytes += OPERATION_BYTES + (op_grows(op) ? NEW_ITEM_BYTES : 0);
		demand->timer_bytes += adds_timer(kv, op) ? NEW_TIMER_BYTES : 0;
		reads += op->kind == OP_READ || op->kind == OP_GET;
		has_condition |= op_rows[op->kind].is_condition;
	}
	return later(reads, has_condition);
}

struct kv_demand kv_demand(const struct kv *kv, struct wire_text body, uint64_t unapplied_bytes)
{
	struct wire_walk start = { body.p, body.p + body.len };
	struct kv_demand demand = {};
	uint64_t values = 0;
	struct request q;

	if (WIRE_TAKE(&start, "{\"type\":\"write\""))
		return demand;
	if (!request_read(&q, body.p, body.len)) {
		if (q.type == REQUEST_txn)
			values = add_operations(kv, &q.ops, &demand);
		else if (q.type == REQUEST_list)
			values = q.limit;
		else
			values = q.key.p && request_rows[q.type].reply == REPLY_LONG;
	}
	if (values)
		demand.reply_bytes = earlier(values * (pool_object_bytes_max(&kv->records.pool) + unapplied_bytes + body.len),
					     KV_VALUE_BYTES_MAX);
	/* Such a reply repeats the operations. */
	if (demand.operation_bytes && !q.brief)
		demand.reply_bytes += body.len;
	request_release(&q);
	return demand;
}

static uint64_t value_bytes(const struct kv *kv, struct wire_text key)
{
	const struct record *r = find_record(kv, key);

	return r ? record_value(r).len : 0;
}

/* A read may return a value that the transaction has written before.  It fails at the first value beyond its limit. */
static uint64_t bytes_of_reads(const struct kv *kv, const struct op_list *ops)
{
	uint64_t sum = 0, written = 0, of_condition = 0;

	for (const struct op *op = ops->at; op < ops->at + ops->count && sum <= KV_TXN_BYTES_MAX; op++) {
		if (op->kind == OP_READ || op->kind == OP_GET)
			sum += later(value_bytes(kv, op->key), written);
		else if (op_rows[op->kind].is_condition)
			of_condition = later(of_condition, value_bytes(kv, op->key));
		else if (op_grows(op))
			written = later(written, op->value.len);
	}
	return later(sum, of_condition);
}

static uint64_t reply_bytes(const struct kv *kv, const struct request *q, size_t command_len)
{
	if (q->type == REQUEST_txn)
		return bytes_of_reads(kv, &q->ops) + (q->brief ? 0 : command_len);
	if (q->type == REQUEST_list)
		return earlier(earlier(q->limit * pool_object_bytes_max(&kv->records.pool), kv_snapshot_bytes(kv)), KV_LIST_BYTES_MAX);
	return q->key.p && request_rows[q->type].reply == REPLY_LONG ? value_bytes(kv, q->key) : 0;
}

static uint64_t other_replies_bytes(const struct kv *kv, const struct request *q)
{
	const struct session *s = session_find(&kv->sessions, q->session);
	uint64_t bytes = 0;

	for (size_t place = 0; s && place < KV_ANSWERS_KEPT; place++)
		bytes += place == q->seq % KV_ANSWERS_KEPT ? 0 : session_reply_bytes(&kv->sessions, s, place);
	return bytes;
}

/* The commands of a batch have short replies. */
struct kv_reply_demand kv_reply_demand(const struct kv *kv, struct wire_text command)
{
	struct kv_reply_demand demand = {};
	struct request q;

	if (!wire_text_starts(command, wire_text_of("{")) || wire_text_starts(command, wire_text_of("{\"type\":\"write\"")))
		return demand;
	if (!request_read(&q, command.p, command.len))
		demand.bytes = reply_bytes(kv, &q, command.len);
	if (demand.bytes && q.seq && demand.bytes <= KV_ANSWER_BYTES_MAX) {
		demand.stored_bytes = demand.bytes;
		demand.session_bytes = other_replies_bytes(kv, &q);
	}
	request_release(&q);
	return demand;
}

uint64_t kv_operation_bytes(uint64_t count)
{
	return count * (OPERATION_BYTES + NEW_ITEM_BYTES);
}

/* Each operation starts with a bracket. */
uint64_t kv_operation_bytes_max(struct wire_text text)
{
	const char *end = text.p + text.len;
	uint64_t count = 0;

	for (const char *p = text.p; count < KV_TXN_OPS_MAX && (p = memchr(p, '[', (size_t)(end - p))); p++)
		count++;
	return kv_operation_bytes(count);
}
