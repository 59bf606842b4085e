/* demand: see demand.h */
#include "lib/node/keys/demand.h"
#include "lib/base/clock.h"
#include "lib/node/keys/txn.h"

#include <string.h>

enum {
	OPERATION_BYTES = sizeof(struct op) + sizeof(struct entry) + 4 * sizeof(uint32_t),
	NEW_ITEM_BYTES = 100,           /* of a key without its text, or of a binding */
	NEW_TIMER_BYTES = 48,
};

static bool adds_timer(const struct kv *kv, const struct op *op)
{
	struct buf scratch = {};
	const struct record *r;
	struct key key;

	if (op->kind != OP_TTL || op->number <= 0)
		return false;
	key = key_make(&kv->records, canon(op->key, &scratch));
	r = records_find(&kv->records, &key);
	buf_release(&scratch);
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
