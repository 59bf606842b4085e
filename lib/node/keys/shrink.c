/* shrink: see shrink.h */
#include "lib/node/keys/shrink.h"
#include "lib/node/keys/state.h"

#include <assert.h>

/* The most that one step does. */
enum { STEP_SLABS = 16, STEP_SEGMENTS = 128, STEP_RECORDS = 1024 };
#define STEP_RECORD_BYTES KNOB(SHRINK_STEP_BYTES, 512 << 10)

/* --- Evacuation --- */

static bool has_record(const void *item, const void *record)
{
	const struct bound *bound = item;

	return bound->record == record;
}

/* A lock's value is the name of its holder. */
static struct lock *lock_of(const struct kv *kv, const struct record *r)
{
	struct wire_value name = { .kind = WIRE_STRING, .json = record_value(r), .escaped = true };
	struct lease *holder = lease_named(kv, &name);

	assert(holder);
	assert(holder->lock->record == r);
	return holder->lock;
}

/* Moves the record if its slab is sparse, and updates all pointers to it.  Returns its address. */
static struct record *move_record(struct kv *kv, struct record *r)
{
	uint64_t hash = key_make(&kv->records, record_key(r)).hash;
	struct bound *bound = nullptr;
	struct lock *lock = nullptr;

	if (r->bound)
		bound = table_find(&kv->leases.bound, hash, has_record, r);
	if (r->lock)
		lock = lock_of(kv, r);
	r = records_move(&kv->records, hash, r);
	if (bound)
		bound->record = r;
	if (lock)
		lock->record = r;
	if (r->timer)
		timers_relocate(&kv->expiry.timers, r);
	return r;
}

/* False: the last record has been visited. */
static bool move_records(struct kv *kv)
{
	struct buf *last = &kv->shrink.key;
	struct record *batch[STEP_RECORDS], *r = nullptr;
	struct tree_walk walk;
	size_t count = 0, bytes = 0;

	/* The walk ends before the first move, which may move the tree's nodes too. */
	tree_seek(&walk, &kv->records.tree, (struct wire_text){ last->at, last->len }, true);
	while (count < STEP_RECORDS && bytes < STEP_RECORD_BYTES && (r = tree_next(&walk))) {
		batch[count++] = r;
		bytes += r->key_len + r->room;
	}
	if (!count)
		return false;
	for (size_t i = 0; i < count; i++)
		r = move_record(kv, batch[i]);
	last->len = 0;
	buf_add(last, r->text, r->key_len);
	return true;
}

static void evacuate(struct kv *kv)
{
	struct shrink *shrink = &kv->shrink;

	if (!shrink->table_done) {
		for (int i = 0; i < STEP_SEGMENTS && !shrink->table_done; i++)
			shrink->table_done = !table_move_segment(&kv->records.table, &shrink->hash);
		return;
	}
	if (move_records(kv))
		return;
	tree_move_root(&kv->records.tree);
	pool_end_evacuation(&kv->records.pool);
	buf_release(&shrink->key);
	*shrink = (struct shrink){ .purging = true };
}

/* A snapshot identifies the records whose timers have started by their addresses. */
static bool records_are_pinned(const struct kv *kv)
{
	return kv->snapshot.started.directory;
}

/* --- Rounds --- */

bool kv_can_shrink(const struct kv *kv)
{
	const struct pool *pool = &kv->records.pool;

	return pool_has_surplus(pool) || pool->evacuating || pool_is_fragmented(pool) || kv_has_many_gaps(kv) ||
	       changes_can_pack(kv->changes);
}

void kv_shrink_begin(struct kv *kv)
{
	struct pool *pool = &kv->records.pool;
	bool is_urgent = kv_has_many_gaps(kv);

	/* A purge is much faster, so it comes first if it suffices for half of the gaps. */
	if (!pool->evacuating && (pool_is_fragmented(pool) || (is_urgent && pool->empty_bytes < kv_memory(kv).gaps / 2)))
		pool_begin_evacuation(pool);
	kv->shrink.purging = pool->evacuating || pool_has_surplus(pool) || is_urgent;
	changes_begin_packing(kv->changes);
}

bool kv_shrink_step(struct kv *kv)
{
	struct pool *pool = &kv->records.pool;

	if (kv->shrink.purging && pool_purge(pool, STEP_SLABS))
		return true;
	if (pool->evacuating && !records_are_pinned(kv)) {
		evacuate(kv);
		return true;
	}
	kv->shrink.purging = false;
	return changes_pack(kv->changes);
}

size_t kv_slab_bytes(const struct kv *kv)
{
	return kv->records.pool.resident_bytes;
}
