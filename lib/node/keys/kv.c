/* kv: see kv.h and state.h */
#include "lib/node/keys/state.h"
#include "lib/base/err.h"

#include <assert.h>
#include <stdlib.h>

/* Most answers are one of these. */
static const struct session_words answers[] = {
	SESSION_WORDS("", ""),
	SESSION_WORDS(SESSION_TOO_LONG, SESSION_TOO_LONG),
	SESSION_WORDS(ANSWER_WRITE_OK, ANSWER_WRITE_OK),
	SESSION_WORDS(ANSWER_CAS_OK, ANSWER_CAS_OK),
	SESSION_WORDS(ANSWER_DELETE_OK, ANSWER_DELETE_OK),
	SESSION_WORDS(ANSWER_NO_KEY, ANSWER_NO_KEY),
	{ { 0 }, { 0 } },
};

struct kv *kv_new(uint64_t seed)
{
	struct kv *kv = must_calloc(1, sizeof(*kv));

	records_init(&kv->records, seed);
	leases_init(&kv->leases, kv->records.seed);
	kv->version = 1;
	sessions_init(&kv->sessions, answers, kv->records.seed);
	kv->sessions.before_change = snapshot_before_session;
	kv->sessions.ctx = kv;
	kv->changes = changes_new();
	return kv;
}

void kv_free(struct kv *kv)
{
	if (!kv)
		return;
	for (size_t i = 0; i < KV_AHEAD; i++)
		request_release(&kv->expected[i].q);
	snapshot_release(&kv->snapshot);
	leases_release(&kv->leases);
	timers_release(&kv->expiry.timers);
	deletions_reset(&kv->deletions, 0);
	sessions_release(&kv->sessions);
	records_release(&kv->records);
	changes_free(kv->changes);
	buf_release(&kv->shrink.key);
	free(kv);
}

/* --- Changes --- */

struct record *state_update(struct kv *kv, uint64_t index, const struct key *key, struct record *r, struct value value)
{
	changes_add(kv->changes, index, key, r, value);
	if (r && kv->snapshot.on)
		snapshot_before_record(kv, r);
	if (r && r->bound)
		lease_unbind(kv, key->hash, r);
	r = records_put(&kv->records, key, r, value, index);
	if (r->timer)
		timers_relocate(&kv->expiry.timers, r);
	return r;
}

struct record *state_put(struct kv *kv, uint64_t index, const struct key *key, struct record *r, struct value value)
{
	r = state_update(kv, index, key, r, value);
	if (r->timer)
		timers_remove(&kv->expiry.timers, r);
	return r;
}

void state_delete(struct kv *kv, uint64_t index, const struct key *key, struct record *r)
{
	if (kv->rules.records_deletions)
		deletions_record(&kv->deletions, key->text, index);
	if (!r)
		return;
	changes_add(kv->changes, index, key, r, (struct value){ 0 });
	if (kv->snapshot.on)
		snapshot_before_record(kv, r);
	if (r->bound)
		lease_unbind(kv, key->hash, r);
	timers_remove(&kv->expiry.timers, r);
	records_delete(&kv->records, key, r);
}

/* --- Figures --- */

uint64_t kv_keys(const struct kv *kv)
{
	return kv->records.count;
}

uint64_t kv_bytes(const struct kv *kv)
{
	return kv->records.bytes;
}

uint64_t kv_leases(const struct kv *kv)
{
	return kv->leases.count;
}

uint32_t kv_version(const struct kv *kv)
{
	return kv->version;
}

uint64_t kv_sessions(const struct kv *kv)
{
	return kv->sessions.count;
}

uint64_t kv_stamp(const struct kv *kv)
{
	return kv->sessions.stamp;
}

/* The hash of the text that follows what `so_far` is the hash of. */
static uint64_t fold(uint64_t so_far, uint64_t number, struct wire_text text)
{
	uint64_t words[2] = { so_far, number };
	uint8_t seed[crypto_shorthash_KEYBYTES];

	memcpy(seed, words, sizeof(seed));
	return records_hash(seed, text.p, text.len);
}

static uint64_t session_fingerprint(const struct sessions *sessions, const struct session *s)
{
	uint64_t hash = fold(s->last, s->seq, (struct wire_text){ .p = s->id, .len = s->id_len });

	for (uint64_t seq = session_first(s); seq <= s->seq; seq++)
		hash = fold(hash, seq - session_first(s), session_text(sessions, s, seq));
	if (s->guarded)
		hash = fold(hash, 1, wire_text_of("guarded"));
	return s->stamp ? fold(hash, s->stamp, (struct wire_text){ 0 }) : hash;
}

static uint64_t lease_fingerprint(const struct lease *lease)
{
	uint64_t hash = fold(lease->index, lease->last, lease_name(lease));

	hash = fold(hash, lease->ttl_ms, lease->lock ? record_key(lease->lock->record) : (struct wire_text){ 0 });
	if (lease->idle)
		hash = fold(fold(hash, lease->idle_ms, (struct wire_text){ 0 }), lease->counted_ms,
			    (struct wire_text){ 0 });
	for (const struct bound *b = lease->bound; b; b = b->next)
		hash += fold(lease->index, 2, record_key(b->record));
	return hash;
}

static uint64_t expiry_fingerprint(const struct expiry *e)
{
	const struct key_timers *t = &e->timers;
	uint64_t sum = fold(e->clock_us, e->last_tick, wire_text_of("clock"));

	for (size_t i = 0; i < t->pending_count; i++)
		sum += fold(t->pending[i].ttl_ms, t->pending[i].index, record_key(t->pending[i].record));
	for (size_t i = 0; i < t->running_count; i++)
		sum += fold(t->running[i].deadline_us, 0, record_key(t->running[i].record));
	return sum;
}

static uint64_t deletions_fingerprint(const struct deletions *d)
{
	uint64_t sum = fold(d->floor, 0, wire_text_of("floor"));

	for (size_t bucket = 0; d->index && bucket < KV_DELETION_BUCKETS; bucket++)
		if (d->index[bucket])
			sum += fold(bucket, d->index[bucket], wire_text_of("deleted"));
	return sum;
}

/* A sum, so that no order matters. */
uint64_t kv_fingerprint(const struct kv *kv)
{
	struct tree_walk walk;
	const struct record *r;
	uint64_t sum = 0;

	tree_seek(&walk, &kv->records.tree, (struct wire_text){ 0 }, false);
	while ((r = tree_next(&walk)))
		sum += fold(fold(0, r->index, record_key(r)), 1, record_value(r));
	for (const struct session *s = kv->sessions.oldest; s; s = s->newer)
		sum += session_fingerprint(&kv->sessions, s);
	for (const struct lease *lease = kv->leases.oldest; lease; lease = lease->newer)
		sum += lease_fingerprint(lease);
	if (kv->rules.has_offset)
		sum += fold(kv->offset, kv->jumped, (struct wire_text){ "offset", 6 });
	if (kv->rules.has_timers)
		sum += expiry_fingerprint(&kv->expiry) + deletions_fingerprint(&kv->deletions);
	if (kv->sessions.strict)
		sum += fold(kv->sessions.forgotten, kv->sessions.stamp, (struct wire_text){ "stamp", 5 });
	for (size_t i = 0; i < kv->sessions.shares.count; i++) {
		const struct share *share = shares_at(&kv->sessions.shares, i);

		if (share->forgotten > kv->sessions.forgotten)
			sum += fold(share->forgotten, share->client, (struct wire_text){ "client", 6 });
	}
	return kv->rules.has_leases ? fold(sum, kv->leases.since, (struct wire_text){}) : sum;
}
