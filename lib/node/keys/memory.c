/* memory: see memory.h */
#include "lib/node/keys/memory.h"
#include "lib/base/clock.h"
#include "lib/node/keys/state.h"

enum {
	MALLOC_BYTES = 16,              /* that malloc adds to a block, on average */
	TABLE_BYTES = 40,               /* per item of a table that has just grown */
	KEPT_BYTES = 192,               /* per session that stores the texts of replies */
	LEASE_LINES_BYTES = 384,        /* a snapshot copies all leases at its start */
	LOADED_LINE_BYTES = 24,         /* that a key takes in memory beyond its line, at least */
};

/* --- Measuring --- */

static uint64_t session_bytes(const struct sessions *s)
{
	uint64_t with_texts = earlier(s->count, s->kept_bytes / 16);

	return s->count * (sizeof(struct session) + MALLOC_BYTES + TABLE_BYTES) + s->id_bytes + with_texts * KEPT_BYTES +
	       s->kept_bytes + s->kept_bytes / 8;
}

static uint64_t lease_bytes(const struct leases *l)
{
	uint64_t lease = sizeof(struct lease) + KV_LEASE_BYTES_MAX + sizeof(struct lock) + LEASE_LINES_BYTES;

	return l->count * (lease + 2 * (uint64_t)MALLOC_BYTES + TABLE_BYTES) +
	       l->bound_count * (sizeof(struct bound) + MALLOC_BYTES + TABLE_BYTES);
}

static uint64_t timer_bytes(const struct key_timers *t)
{
	return t->pending_room * sizeof(*t->pending) + t->running_room * sizeof(*t->running);
}

struct kv_memory kv_memory(const struct kv *kv)
{
	const struct pool *pool = &kv->records.pool;
	uint64_t gaps = pool_gap_bytes(pool), lasting_gaps = pool_lasting_gap_bytes(pool);
	uint64_t lines = kv->records.count + kv->sessions.count + kv->leases.count;
	struct kv_memory m = {
		.sessions = session_bytes(&kv->sessions),
		.gaps = gaps - earlier(gaps, lasting_gaps),
		.largest_record = pool_largest_bytes(pool),
		.largest_session = earlier(kv->sessions.kept_bytes, KV_ANSWERS_KEPT * (uint64_t)KV_ANSWER_BYTES_MAX),
	};

	m.state = pool->live_bytes + pool->large_bytes + lasting_gaps + timer_bytes(&kv->expiry.timers) +
		  lease_bytes(&kv->leases) + kv->snapshot.locks.copied_bytes + m.sessions;
	m.state = later(m.state, kv_memory_of_snapshot(kv_snapshot_bytes(kv), lines));
	return m;
}

uint64_t kv_memory_of_snapshot(uint64_t bytes, uint64_t lines)
{
	return bytes + lines * LOADED_LINE_BYTES;
}

/* --- Limits --- */

void kv_set_limits(struct kv *kv, struct kv_limits limits)
{
	kv->limits = limits;
	changes_set_limit(kv->changes, limits.history);
}

static bool gaps_exceed(const struct kv *kv, uint64_t bytes)
{
	const struct pool *pool = &kv->records.pool;
	uint64_t gaps = pool_gap_bytes(pool), limit = bytes + POOL_SLACK_BYTES;

	return bytes && gaps > limit && gaps > limit + pool_lasting_gap_bytes(pool);
}

bool kv_has_many_gaps(const struct kv *kv)
{
	return gaps_exceed(kv, (kv->limits.gaps + 1) / 2);
}

bool kv_is_congested(const struct kv *kv)
{
	return (kv->limits.copies && kv->snapshot.early.len > kv->limits.copies) || gaps_exceed(kv, kv->limits.gaps);
}

bool kv_snapshot_has_overflowed(const struct kv *kv)
{
	return kv->snapshot.has_overflowed;
}
