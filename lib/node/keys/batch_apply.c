/*
 * batch_apply: applies the commands of a batch (batch.h), by the same code as single entries.
 *
 * It parses a group of commands first, and fetches their records from memory together.  Each command after the first raises
 * kv->offset by one, which gives it an index of its own.
 */
#include "lib/base/clock.h"
#include "lib/node/keys/batch.h"
#include "lib/node/keys/state.h"

#include <assert.h>

struct parsed {
	struct batch_command command;
	struct request request;
	const char *fault;
};

/* A plain write was validated when it arrived, but no entry may be fatal. */
static const char *parse_plain_write(const struct kv *kv, struct request *q, const struct plain_write *write)
{
	state_prepare_write(kv, q, write->key, write->value);
	if (write->session.len) {
		struct wire_value session = { .kind = WIRE_STRING, .json = write->session };
		struct wire_value seq = { .kind = WIRE_NUMBER, .json = write->seq };
		const char *fault = session_of(&session, &seq, q->session, &q->seq);

		q->stamp = (struct wire_value){ .kind = write->stamp.len ? WIRE_NUMBER : WIRE_ABSENT, .json = write->stamp };
		if (fault)
			return fault;
	}
	if (write->key.len > KV_KEY_BYTES_MAX)
		return request_key_fault(write->key);
	return request_value_fault(write->value);
}

static void parse_group(const struct kv *kv, struct batch *batch, struct parsed *group, struct buf *scratch, size_t count)
{
	struct key keys[RECORDS_PREFETCH_KEYS];
	size_t key_count = 0;

	for (size_t i = 0; i < count; i++) {
		struct parsed *p = &group[i];

		batch_next(batch, &p->command, &scratch[i]);
		if (p->command.write.key.len)
			p->fault = parse_plain_write(kv, &p->request, &p->command.write);
		else
			p->fault = state_parse_request(kv, &p->request, p->command.body.p, p->command.body.len);
		if (!p->fault && p->request.key.p)
			keys[key_count++].hash = p->request.hash;
	}
	if (key_count)
		records_prefetch_all(&kv->records, keys, key_count);
}

void kv_apply_batch(struct kv *kv, uint64_t index, struct batch *batch, struct buf *reply, const struct kv_observer *observer)
{
	struct buf scratch[RECORDS_PREFETCH_KEYS] = {};
	struct parsed group[RECORDS_PREFETCH_KEYS];

	assert(index + kv->offset > kv->applied);
	for (uint32_t position = 0; position < batch->count; position++) {
		struct parsed *p = &group[position % RECORDS_PREFETCH_KEYS];

		if (p == group)
			parse_group(kv, batch, group, scratch, earlier(batch->count - position, RECORDS_PREFETCH_KEYS));
		kv->offset += position > 0;
		kv->applied = index + kv->offset;
		sessions_expire(&kv->sessions, kv->applied);
		reply->len = 0;
		state_apply(kv, kv->applied, &p->request, p->fault, reply);
		request_release(&p->request);
		if (observer)
			observer->applied(observer->context, position, (struct wire_text){ reply->at, reply->len });
	}
	for (size_t i = 0; i < RECORDS_PREFETCH_KEYS; i++)
		buf_release(&scratch[i]);
}
