/*
 * A value that fits is written over the one before.  One that does not moves its record to memory with a
 * quarter more than it needs, so that values which grow do not move every time; one that leaves more than
 * half of the room empty moves it, too.  The pool rounds a size up by as much as a sixteenth, also that of a long key.
 *
 * Invariant: a record is in the table and in the tree, or in neither.
 */
#include "lib/node/keys/records.h"
#include "lib/core/kit/splitmix.h"
#include "lib/node/keys/mapped.h"

#include <assert.h>
#include <stddef.h>
#include <string.h>

enum {
	SPARE_BYTES = 128,              /* never too many to be left empty */
	NEAR_BYTES = 64,                /* that come from memory at once */
};

void records_init(struct records *records, uint64_t seed)
{
	uint64_t words[2] = { seed, seed ^ SPLITMIX_GAMMA };

	_Static_assert(sizeof(words) == sizeof(records->seed), "two words");
	memcpy(records->seed, words, sizeof(words));
	records->pool = (struct pool){ 0 };
	table_init_in_pool(&records->table, &records->pool);
	tree_init(&records->tree, &records->pool);
	records->count = records->bytes = 0;
}

static size_t record_bytes(const struct record *r)
{
	return offsetof(struct record, text) + r->key_len + r->room;
}

static void record_free(struct records *records, struct record *r)
{
	pool_free(&records->pool, r, record_bytes(r));
}

void records_release(struct records *records)
{
	struct tree_walk walk;
	struct record *r;

	tree_seek(&walk, &records->tree, (struct wire_text){ 0 }, false);
	while ((r = tree_next(&walk)))
		record_free(records, r);
	tree_release(&records->tree);
	table_release(&records->table);
	pool_release(&records->pool);
}

/* Of one hash: nearly always the record, and looking at its key would be waiting for it. */
static bool any(const void *item, const void *key)
{
	(void)item, (void)key;
	return true;
}

void records_expect(const struct records *records, uint64_t hash, enum records_step step)
{
	const struct table *table = &records->table;
	const char *record;

	if (step == RECORDS_SEGMENT) {
		__builtin_prefetch(*table_place(table, hash));
	} else if (step == RECORDS_SLOT) {
		__builtin_prefetch(table_slot_of(table, hash));
	} else {
		record = table_find(table, hash, any, NULL);
		if (!record)
			return;         /* what is nowhere takes longest to find */
		__builtin_prefetch(record, 1);
		__builtin_prefetch(record + NEAR_BYTES, 1);
		__builtin_prefetch(record + 2 * (size_t)NEAR_BYTES, 1);
	}
}

void records_prefetch_all(const struct records *records, const struct key *keys, size_t count)
{
	for (size_t i = 0; i < count; i++)
		records_expect(records, keys[i].hash, RECORDS_SEGMENT);
	for (size_t i = 0; i < count; i++)
		records_expect(records, keys[i].hash, RECORDS_SLOT);
	for (size_t i = 0; i < count; i++)
		records_expect(records, keys[i].hash, RECORDS_RECORD);
}

static struct record *record_new(struct records *records, struct wire_text key, size_t room)
{
	size_t bytes = pool_usable_bytes(offsetof(struct record, text) + key.len + room);
	struct record *r = pool_alloc(&records->pool, bytes);

	room = bytes - offsetof(struct record, text) - key.len;
	assert(key.len <= UINT32_MAX && room < UINT32_C(1) << 28);
	r->key_len = (uint32_t)key.len;
	r->room = (uint32_t)room;
	r->value_len = 0;
	r->bound = r->lock = false;
	r->timer = TIMER_NONE;
	r->timer_place = 0;
	memcpy(r->text, key.p, key.len);
	return r;
}

static void record_set(struct record *r, struct value value, uint64_t index)
{
	char *p = r->text + r->key_len;

	if (value.head.p != p)
		memmove(p, value.head.p, value.head.len);
	if (value.tail.len)
		memcpy(p + value.head.len, value.tail.p, value.tail.len);
	r->value_len = (uint32_t)(value.head.len + value.tail.len);
	r->index = index;
}

static void settle(struct records *records)
{
	/* All of them at once: one after the other each would wait for the memory. */
	for (unsigned i = 0; i < records->soons; i++)
		__builtin_prefetch(table_slot_of(&records->table, records->soon[i].hash), 1);
	for (unsigned i = 0; i < records->soons; i++)
		table_add(&records->table, records->soon[i].hash, records->soon[i].r);
	records->soons = 0;
}

struct record *records_put(struct records *records, const struct key *key, struct record *r, struct value value,
			   uint64_t index)
{
	size_t len = value.head.len + value.tail.len;
	struct record *old = r;

	settle(records);
	if (r && len <= r->room && r->room <= 2 * len + SPARE_BYTES + r->key_len / 16) {
		records->bytes = records->bytes - r->value_len + len;
		record_set(r, value, index);
		return r;
	}
	r = record_new(records, key->text, old ? len + len / 4 : len);
	if (len > POOL_OBJECT_BYTES_MAX)
		mapped_prefault(r->text + r->key_len, len);
	record_set(r, value, index);
	if (old) {
		r->timer = old->timer;
		r->timer_place = old->timer_place;
		records->bytes = records->bytes - old->value_len + len;
		table_replace(&records->table, key->hash, old, r);
		tree_replace(&records->tree, key->text, r);
		record_free(records, old);
		return r;
	}
	records->bytes += r->key_len + len;
	records->count++;
	table_add(&records->table, key->hash, r);
	tree_add(&records->tree, r);
	return r;
}

struct record *records_load(struct records *records, const struct key *key, struct wire_text value, uint64_t index)
{
	struct record *r = record_new(records, key->text, value.len);

	record_set(r, (struct value){ .head = value }, index);
	if (!tree_add_last(&records->tree, r)) {
		settle(records);
		if (records_find(records, key)) {
			record_free(records, r);
			return NULL;
		}
		tree_add(&records->tree, r);
	}
	records->bytes += r->key_len + value.len;
	records->count++;
	__builtin_prefetch(*table_place(&records->table, key->hash));
	records->soon[records->soons].hash = key->hash;
	records->soon[records->soons++].r = r;
	if (records->soons == RECORDS_SOON)
		settle(records);
	return r;
}

void records_delete(struct records *records, const struct key *key, struct record *r)
{
	settle(records);
	table_remove(&records->table, key->hash, r);
	tree_remove(&records->tree, key->text);
	records->bytes -= r->key_len + r->value_len;
	records->count--;
	record_free(records, r);
}

struct record *records_move(struct records *records, uint64_t hash, struct record *r)
{
	struct record **item, *moved;

	settle(records);
	item = tree_move_path(&records->tree, record_key(r));
	moved = pool_move(&records->pool, r, record_bytes(r));
	if (moved != r)
		table_replace(&records->table, hash, r, moved);
	*item = moved;
	return moved;
}
