/* growth: how large a snapshot of the state is, and which requests can make it larger. */
#include "lib/node/keys/state.h"

/* Typical bytes of a snapshot's line, apart from a key, a value, an index, a session's id and its replies. */
enum { KEY_LINE_BYTES = 37, SESSION_LINE_BYTES = 104, LEASE_LINE_BYTES = 256, OTHER_BYTES = 1024 };
enum { TIMER_BYTES = 28 };
/* A dropped reply takes this much, before version 5 and from it on. */
enum { DROPPED_BYTES = 100, ABBREVIATED_BYTES = 2 };

uint64_t growth_session_bytes(const struct kv *kv, uint64_t count)
{
	return count ? count * SESSION_LINE_BYTES + kv->sessions.id_bytes * count / kv->sessions.count : 0;
}

static uint64_t dropped_reply_bytes(const struct kv *kv)
{
	return kv->sessions.dropped * (kv->rules.drops_replies ? ABBREVIATED_BYTES : DROPPED_BYTES);
}

/* It leaves out the digits of the indexes, so that it changes only when a command changes keys or leases. */
uint64_t kv_data_bytes(const struct kv *kv)
{
	return kv->records.bytes + kv->records.count * KEY_LINE_BYTES + kv_timers(kv) * TIMER_BYTES +
	       (uint64_t)kv->leases.count * LEASE_LINE_BYTES + kv->leases.waiting_bytes + OTHER_BYTES;
}

uint64_t kv_snapshot_bytes(const struct kv *kv)
{
	uint64_t digits = 1;

	for (uint64_t index = kv->applied; index >= 10; index /= 10)
		digits++;
	return kv_data_bytes(kv) + kv->records.count * digits + kv->sessions.reply_bytes +
	       deletions_bytes(&kv->deletions, kv->applied) + growth_session_bytes(kv, kv->sessions.count) + dropped_reply_bytes(kv);
}

bool kv_grows(const struct kv *kv, struct wire_text body)
{
	struct request q;
	bool grows = request_read(&q, body.p, body.len);

	if (!grows && request_rows[q.type].effect == EFFECT_WRITES)
		grows = !request_handlers[q.type]->grows || request_handlers[q.type]->grows(kv, &q);
	request_release(&q);
	return grows;
}
