/* view: see view.h */
#include "lib/kv/redis/view.h"
#include "lib/base/err.h"
#include "lib/core/kit/splitmix.h"
#include "lib/kv/redis/encoding.h"

#include <assert.h>

enum { SLOTS = 2 * VIEW_ENTRIES_MAX, KEPT_BYTES = 1 << 20 };

/* --- Entries --- */

/* The table is small enough that colliding keys cannot slow it much, so the hash needs no secret. */
static uint32_t hash_of(struct wire_text key)
{
	uint64_t hash = key.len, word;
	size_t at = 0;

	for (; at + sizeof(word) <= key.len; at += sizeof(word)) {
		memcpy(&word, key.p + at, sizeof(word));
		hash = splitmix_mix(hash ^ word);
	}
	for (word = 0; at < key.len; at++)
		word = word << 8 | (unsigned char)key.p[at];
	return (uint32_t)splitmix_mix(hash ^ word);
}

struct wire_text view_key(const struct view *v, const struct view_entry *e)
{
	return (struct wire_text){ v->keys.at + e->key_offset, e->key_len };
}

/* Returns the slot that has the key, or the free slot for it. */
static uint32_t slot_of(const struct view *v, struct wire_text key)
{
	uint32_t slot = hash_of(key) % SLOTS;

	while (v->slots[slot] && !wire_text_equal(view_key(v, &v->entries[v->slots[slot] - 1]), key))
		slot = (slot + 1) % SLOTS;
	return slot;
}

const struct view_entry *view_find(const struct view *v, struct wire_text key)
{
	uint16_t number = v->slots[slot_of(v, key)];

	return number ? &v->entries[number - 1] : NULL;
}

struct view_entry *view_entry(struct view *v, unsigned database, struct wire_text key)
{
	size_t offset = v->keys.len, len;
	struct view_entry *e = &v->entries[v->count];
	uint32_t slot;

	encoding_put_key(&v->keys, database, key);
	len = v->keys.len - offset;
	slot = slot_of(v, (struct wire_text){ v->keys.at + offset, len });
	if (v->slots[slot]) {
		v->keys.len = offset;
		return &v->entries[v->slots[slot] - 1];
	}
	*e = (struct view_entry){ .key_offset = offset, .key_len = len, .slot = slot, .storage = e->storage };
	if (v->count < VIEW_ENTRIES_MAX) {
		v->slots[slot] = (uint16_t)++v->count;
	} else {
		v->keys.len = offset;
		v->too_many_keys = true;
	}
	return e;
}

/* --- Commands --- */

static void reserve_change(struct view *v, struct view_entry *e)
{
	v->operations += !e->may_change;
	e->may_change = true;
}

struct wire_text view_get(struct view *v, struct view_entry *e, bool may_change)
{
	struct wire_value stored;

	if (may_change)
		reserve_change(v, e);
	if (e->read || e->changed)
		return e->value;
	e->read = true;
	v->operations++;
	v->misses += !e->fetched;
	v->wanted += !e->wanted;
	e->wanted = true;
	stored = view_stored(v, e);
	e->value = stored.kind ? encoding_decode_value(&stored, &e->storage) : (struct wire_text){ 0 };
	return e->value;
}

void view_set(struct view *v, struct view_entry *e, struct wire_text value)
{
	reserve_change(v, e);
	v->changes += !e->changed;
	e->changed = true;
	e->value = value;
}

void view_set_integer(struct view *v, struct view_entry *e, int64_t number)
{
	uint64_t magnitude = number < 0 ? -(uint64_t)number : (uint64_t)number;
	char *end = e->integer + sizeof(e->integer), *start = end;

	do {
		*--start = (char)('0' + magnitude % 10);
		magnitude /= 10;
	} while (magnitude);
	if (number < 0)
		*--start = '-';
	view_set(v, e, (struct wire_text){ start, (size_t)(end - start) });
}

void view_append(struct view *v, struct view_entry *e, struct wire_text suffix)
{
	assert(e->read || e->changed);
	if (!e->value.p || e->value.p != e->storage.at) {
		e->storage.len = 0;
		buf_add(&e->storage, e->value.p, e->value.len);
	}
	/* An empty value needs an address too. */
	(void)buf_room(&e->storage, suffix.len);
	buf_add(&e->storage, suffix.p, suffix.len);
	view_set(v, e, (struct wire_text){ e->storage.at, e->storage.len });
}

void view_guard(struct view *v, struct watch_set *set, size_t count)
{
	MUST_RESERVE(v->guards, v->guard_room, v->guard_count + 1);
	v->guards[v->guard_count++] = set;
	v->operations += count;
}

/* --- Rounds --- */

void view_begin_run(struct view *v)
{
	for (size_t i = 0; i < v->count; i++) {
		struct view_entry *e = &v->entries[i];

		e->read = e->changed = e->may_change = false;
	}
	v->misses = v->changes = v->operations = v->guard_count = 0;
	v->too_many_keys = v->reply_too_long = false;
}

void view_forget(struct view *v)
{
	for (size_t i = 0; i < v->count; i++)
		v->entries[i].fetched = false;
	buf_clear(&v->fetched, KEPT_BYTES);
}

void view_clear(struct view *v)
{
	for (size_t i = 0; i < v->count; i++) {
		v->slots[v->entries[i].slot] = 0;
		buf_release(&v->entries[i].storage);
	}
	buf_release(&v->entries[VIEW_ENTRIES_MAX].storage);
	v->count = v->wanted = 0;
	buf_clear(&v->keys, KEPT_BYTES);
	buf_clear(&v->fetched, KEPT_BYTES);
	view_begin_run(v);
}

void view_store(struct view *v, struct view_entry *e, struct wire_value value, uint64_t index)
{
	e->fetched = true;
	e->may_be_null = false;
	e->stored = value;
	e->stored_offset = v->fetched.len;
	e->index = index;
	if (value.kind)
		buf_add(&v->fetched, value.json.p, value.json.len);
}

struct wire_value view_stored(const struct view *v, const struct view_entry *e)
{
	struct wire_value value = e->stored;

	if (!e->fetched || !value.kind)
		return (struct wire_value){ .kind = WIRE_ABSENT };
	value.json.p = v->fetched.at + e->stored_offset;
	return value;
}
