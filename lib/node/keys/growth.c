/* growth: how large a snapshot of the state is, and which requests can make it larger. */
#include "lib/node/keys/op.h"
#include "lib/node/keys/state.h"

/* Typical bytes of a snapshot's line, apart from a key, a value, an index and long answers. */
enum { KEY_LINE_BYTES = 37, SESSION_LINE_BYTES = 192, LEASE_LINE_BYTES = 256, OTHER_BYTES = 1024 };
enum { TIMER_BYTES = 28 };

uint64_t kv_snapshot_bytes(const struct kv *kv)
{
	uint64_t digits = 1;

	for (uint64_t index = kv->applied; index >= 10; index /= 10)
		digits++;
	return kv->records.bytes + kv->records.count * (KEY_LINE_BYTES + digits) + kv->sessions.kept_bytes +
	       kv_timers(kv) * TIMER_BYTES + deletions_bytes(&kv->deletions, kv->applied) +
	       kv->sessions.count * SESSION_LINE_BYTES + (uint64_t)kv->leases.count * LEASE_LINE_BYTES + OTHER_BYTES;
}

static uint64_t value_bytes(const struct kv *kv, struct wire_text key_json)
{
	struct buf scratch = { 0 };
	struct key key = key_make(&kv->records, canon(key_json, &scratch));
	const struct record *r = records_find(&kv->records, &key);

	buf_release(&scratch);
	return r ? r->value_len : 0;
}

/* Values that a request both reads and deletes only move into its reply.  A reply above the limit is not stored. */
static bool reply_grows(uint64_t read, uint64_t deleted)
{
	return read > deleted + KV_ANSWER_SMALL_BYTES && read <= KV_ANSWER_BYTES_MAX;
}

static bool txn_grows(const struct kv *kv, const struct request *q)
{
	uint64_t read = 0, deleted = 0;
	struct wire_walk walk;
	const char *fault;
	struct op op;

	if (!wire_walk_init(&walk, q->txn))
		return true;
	while (op_next(&walk, &op, &fault)) {
		if (fault || (op_changes(&op) && op.kind != OP_DELETE && op.kind != OP_TTL))
			return true;
		if (q->seq && (op.kind == OP_READ || op.kind == OP_GET))
			read += value_bytes(kv, op.key);
		else if (q->seq && op.kind == OP_DELETE)
			deleted += value_bytes(kv, op.key);
	}
	return reply_grows(read, deleted);
}

static bool request_grows(const struct kv *kv, const struct request *q)
{
	switch (q->type) {
	case REQUEST_WRITE:
	case REQUEST_CAS:
	case REQUEST_LIST:
		return true;
	case REQUEST_READ:
		return reply_grows(value_bytes(kv, q->key), 0);
	case REQUEST_TXN:
		return txn_grows(kv, q);
	case REQUEST_LEASE:
		return !lease_find(kv, wire_text_of(q->lease));
	default:
		return false;
	}
}

bool kv_grows(const struct kv *kv, struct wire_text body)
{
	struct request q;
	bool grows = request_read(&q, body.p, body.len) || request_grows(kv, &q);

	request_release(&q);
	return grows;
}
