/*
 * Invariants: a record is marked `lock` while it has a struct lock, and `bound` while it has a struct bound, never
 * both.  Ending a lease changes keys through state_put and state_delete, as any command does.
 */
#include "lib/node/keys/state.h"
#include "lib/base/err.h"

#include <assert.h>
#include <stdlib.h>

void leases_init(struct leases *leases, const uint8_t seed[16])
{
	*leases = (struct leases){ .soonest_ns = UINT64_MAX };
	table_init(&leases->table);
	table_init(&leases->bound);
	shares_init(&leases->shares, seed);
}

void leases_release(struct leases *leases)
{
	struct lease *lease, *newer;
	struct bound *b, *next;

	for (lease = leases->oldest; lease; lease = newer) {
		newer = lease->newer;
		for (b = lease->bound; b; b = next) {
			next = b->next;
			free(b);
		}
		if (lease->lock && lease->lock->last == lease)
			free(lease->lock);
		free(lease);
	}
	table_release(&leases->table);
	table_release(&leases->bound);
	shares_release(&leases->shares);
}

/* --- By name --- */

static uint64_t hash_of(const struct kv *kv, struct wire_text name)
{
	return records_hash(kv->records.seed, name.p, name.len);
}

static bool same_name(const void *item, const void *key)
{
	return wire_text_equal(lease_name(item), *(const struct wire_text *)key);
}

struct lease *lease_find(const struct kv *kv, struct wire_text name)
{
	return table_find(&kv->leases.table, hash_of(kv, name), same_name, &name);
}

struct lease *lease_named(const struct kv *kv, const struct wire_value *name)
{
	char text[KV_LEASE_BYTES_MAX + 1];

	if (!wire_string(name, text, KV_LEASE_BYTES_MAX))
		return nullptr;
	return lease_find(kv, (struct wire_text){ .p = text, .len = strlen(text) });
}

struct lease *lease_new(struct kv *kv, struct wire_text name, uint64_t ttl_ms, uint64_t index)
{
	struct leases *leases = &kv->leases;
	struct lease *lease = must_calloc(1, sizeof(*lease) + name.len);

	lease->name_len = (uint32_t)name.len;
	memcpy(lease->name, name.p, name.len);
	lease->ttl_ms = (uint32_t)ttl_ms;
	lease->index = lease->last = index;
	lease->older = leases->newest;
	*(lease->older ? &lease->older->newer : &leases->oldest) = lease;
	leases->newest = lease;
	leases->count++;
	lease->share = shares_open(&leases->shares, client_id_of(name));
	shares_add(&leases->shares, lease->share, SHARE_COUNT, 1);
	table_add(&leases->table, hash_of(kv, name), lease);
	return lease;
}

static void lease_free(struct kv *kv, struct lease *lease)
{
	struct leases *leases = &kv->leases;

	if (leases->search == lease)
		leases->search = lease->newer;
	*(lease->older ? &lease->older->newer : &leases->oldest) = lease->newer;
	*(lease->newer ? &lease->newer->older : &leases->newest) = lease->older;
	leases->count--;
	leases->idle -= lease->idle;
	shares_add(&leases->shares, lease->share, SHARE_COUNT, -1);
	if (!lease->share->amount[SHARE_COUNT])
		shares_close(&leases->shares, lease->share);
	table_remove(&leases->table, hash_of(kv, lease_name(lease)), lease);
	free(lease);
}

/* --- By id --- */

bool lease_has_id(const struct lease *lease, const struct wire_value *id)
{
	uint64_t number;

	return lease && (id->kind == WIRE_ABSENT || (wire_u64(id, &number) && number == lease->index));
}

static bool names_id(const struct kv *kv, const struct request *q)
{
	return q->lease_id.kind != WIRE_ABSENT && kv->rules.obeys_lease_id;
}

bool lease_guard(const struct kv *kv, const struct request *q, struct buf *answer)
{
	if (!names_id(kv, q) || lease_has_id(lease_named(kv, &q->lease_name), &q->lease_id))
		return true;
	answer_error(answer, WIRE_ABORT, ANSWER_NO_LEASE);
	return false;
}

/* --- Bound keys --- */

static bool same_record(const void *item, const void *key)
{
	return ((const struct bound *)item)->record == key;
}

struct lease *lease_of(const struct kv *kv, const struct record *r)
{
	struct key key = key_make(&kv->records, record_key(r));
	const struct bound *b = table_find(&kv->leases.bound, key.hash, same_record, r);

	return b->lease;
}

void lease_bind(struct kv *kv, struct lease *lease, uint64_t hash, struct record *r)
{
	struct bound *b = must_malloc(sizeof(*b));

	assert(!r->bound && !r->lock);
	*b = (struct bound){ .record = r, .hash = hash, .lease = lease, .next = lease->bound };
	if (b->next)
		b->next->previous = b;
	lease->bound = b;
	lease->bound_count++;
	kv->leases.bound_count++;
	table_add(&kv->leases.bound, hash, b);
	r->bound = true;
}

void lease_unbind(struct kv *kv, uint64_t hash, struct record *r)
{
	struct bound *b = table_find(&kv->leases.bound, hash, same_record, r);

	if (b->next)
		b->next->previous = b->previous;
	*(b->previous ? &b->previous->next : &b->lease->bound) = b->next;
	b->lease->bound_count--;
	kv->leases.bound_count--;
	table_remove(&kv->leases.bound, hash, b);
	free(b);
	r->bound = false;
}

static int key_order(const void *va, const void *vb)
{
	const struct bound *const *a = va, *const *b = vb;

	return canon_order(record_key((*a)->record), record_key((*b)->record));
}

/* Deletes in key order, so that all nodes record the changes in the same order. */
static void delete_bound(struct kv *kv, uint64_t index, const struct lease *lease)
{
	uint32_t count = lease->bound_count, n = 0;
	const struct bound **all = must_malloc((count + 1u) * sizeof(struct bound *));

	for (const struct bound *b = lease->bound; b; b = b->next)
		all[n++] = b;
	assert(n == count);
	qsort(all, count, sizeof(struct bound *), key_order);
	for (n = 0; n < count; n++)
		state_delete(kv, index, &(struct key){ .text = record_key(all[n]->record), .hash = all[n]->hash }, all[n]->record);
	free(all);
}

/* --- Locks --- */

/* Stores the lease's name in the lock's key, which makes the lease the holder. */
static struct record *put_holder(struct kv *kv, uint64_t index, const struct key *key, struct record *r, const struct lease *lease)
{
	struct buf name = {};

	wire_put_string(&name, lease->name, lease->name_len);
	r = state_put(kv, index, key, r, (struct value){ .head = { .p = name.at, .len = name.len } });
	buf_release(&name);
	return r;
}

static struct lock *lock_of(const struct kv *kv, const struct record *r)
{
	struct wire_value value = { .kind = WIRE_STRING, .json = record_value(r), .escaped = true };
	const struct lease *holder = lease_named(kv, &value);

	assert(holder);
	return holder->lock;
}

bool lease_join(struct kv *kv, struct lease *lease, uint64_t hash, struct record *r)
{
	struct lock *lock = r->lock ? lock_of(kv, r) : must_calloc(1, sizeof(*lock));

	if (!r->lock) {
		*lock = (struct lock){ .record = r, .hash = hash, .holder = lease };
		r->lock = true;
	}
	if (lock->last && lock->last->index > lease->index)
		return false;
	lease->lock = lock;
	lease->ahead = lock->last;
	if (lease->ahead) {
		lease->ahead->behind = lease;
		kv->leases.waiting_bytes += r->key_len;
	}
	lock->last = lease;
	return true;
}

/* Removes the lease from its lock's queue.  If it held the lock, the next lease gets the lock. */
static void leave(struct kv *kv, uint64_t index, struct lease *lease)
{
	struct lock *lock = lease->lock;
	struct key key = { .text = record_key(lock->record), .hash = lock->hash };

	if (lease->ahead || lease->behind)
		kv->leases.waiting_bytes -= key.text.len;
	if (lease->behind)
		lease->behind->ahead = lease->ahead;
	else
		lock->last = lease->ahead;
	if (lease->ahead) {
		lease->ahead->behind = lease->behind;
	} else if (lease->behind) {
		lock->holder = lease->behind;
		lock->record = put_holder(kv, index, &key, lock->record, lock->holder);
		lock->record->lock = true;
	} else {
		locks_before_end(&kv->snapshot.locks, lock);
		state_delete(kv, index, &key, lock->record);
		free(lock);
	}
}

static void lease_end(struct kv *kv, uint64_t index, struct lease *lease)
{
	if (lease->bound)
		delete_bound(kv, index, lease);
	if (lease->lock)
		leave(kv, index, lease);
	lease_free(kv, lease);
}

/* --- Commands --- */

void lease_answer_token(const struct lease *lease, struct buf *answer)
{
	if (!lease->lock)
		return;
	answer_constant(answer, ",\"token\":");
	if (lease->lock->holder == lease)
		buf_u64(answer, lease->lock->record->index);
	else
		answer_constant(answer, "null");
}

static void answer_lease(const struct lease *lease, struct buf *answer)
{
	answer_constant(answer, "\"type\":\"lease_ok\",\"index\":");
	buf_u64(answer, lease->index);
	lease_answer_token(lease, answer);
}

static bool is_same(const struct lease *lease, const struct request *q)
{
	struct wire_text key = lease->lock ? record_key(lease->lock->record) : (struct wire_text){};

	return lease->ttl_ms == q->ttl_ms && key.len == q->key.len && (!key.len || !memcmp(key.p, q->key.p, key.len));
}

static void lease_again(struct kv *kv, uint64_t index, struct lease *lease)
{
	lease->last = index;
	lease->due_ns = 0;
	lease->over = false;
	lease_set_idle(&kv->leases, lease, false);
	kv->leases.soonest_ns = 0;
}

void lease_apply(struct kv *kv, uint64_t index, const struct request *q, struct buf *answer)
{
	struct wire_text name = { .p = q->lease, .len = strlen(q->lease) };
	struct key key = { .text = q->key, .hash = q->hash };
	struct lease *lease = lease_find(kv, name);
	struct record *r = key.text.p ? records_find(&kv->records, &key) : nullptr;

	if (names_id(kv, q) && !lease_has_id(lease, &q->lease_id)) {
		answer_error(answer, WIRE_NO_KEY, ANSWER_NO_LEASE);
		return;
	}
	if (lease && q->create) {
		answer_error(answer, WIRE_ABORT, "there is a lease of this name");
		return;
	}
	if (lease && !is_same(lease, q)) {
		answer_error(answer, WIRE_ABORT, "there is a lease of this name with another ttl or lock");
		return;
	}
	if (!lease && r && !r->lock) {
		answer_error(answer, WIRE_ABORT, "the key is there and is no lock");
		return;
	}
	if (!lease && !lease_admit(kv, name, answer))
		return;
	if (lease) {
		lease_again(kv, index, lease);
	} else {
		lease = lease_new(kv, name, q->ttl_ms, index);
		if (key.text.p && !r)
			r = put_holder(kv, index, &key, nullptr, lease);
		if (r)
			(void)lease_join(kv, lease, key.hash, r);       /* cannot fail: this lease is the newest */
	}
	answer_lease(lease, answer);
}

void release_apply(struct kv *kv, uint64_t index, const struct request *q, struct buf *answer)
{
	struct lease *lease = lease_find(kv, (struct wire_text){ .p = q->lease, .len = strlen(q->lease) });

	if (!lease || (names_id(kv, q) && !lease_has_id(lease, &q->lease_id))) {
		answer_error(answer, WIRE_NO_KEY, ANSWER_NO_LEASE);
		return;
	}
	lease_end(kv, index, lease);
	answer_constant(answer, "\"type\":\"release_ok\"");
}

/* An expiry may commit after another leader has taken over or the lease was requested again.  It is then ignored. */
void expire_apply(struct kv *kv, uint64_t index, const struct request *q, struct buf *answer)
{
	struct lease *lease = lease_find(kv, (struct wire_text){ .p = q->lease, .len = strlen(q->lease) });

	if (!*q->lease) {
		if (!leases_idle_apply(kv, q->body))
			leases_take_over(kv, index);
	} else if (!lease || lease->last != q->index || kv->leases.since != q->since) {
		answer_error(answer, WIRE_NO_KEY, ANSWER_NO_LEASE);
		return;
	} else {
		lease_end(kv, index, lease);
	}
	answer_constant(answer, "\"type\":\"expire_ok\"");
}
