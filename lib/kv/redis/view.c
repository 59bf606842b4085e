/* view: see view.h */
#include "lib/kv/redis/view.h"
#include "lib/base/err.h"
#include "lib/kv/redis/encoding.h"
#include "lib/kv/redis/limits.h"

#include <assert.h>
#include <sodium.h>
#include <stdlib.h>

enum {
	ENTRIES_MAX = 2 * REDIS_OPERATIONS_MAX,         /* discarded runs leave entries behind */
	KEPT_ENTRIES = 4096, KEPT_BYTES = 1 << 20,
	INTEGER_BYTES = 20,
};

/* --- Entries --- */

/* The hash has a secret, so that an application's users cannot choose keys that collide. */
static uint64_t hash_of(struct wire_text key)
{
	static uint8_t secret[crypto_shorthash_KEYBYTES];
	static bool has_secret;
	uint64_t hash;

	if (!has_secret) {
		crypto_shorthash_keygen(secret);
		has_secret = true;
	}
	crypto_shorthash((uint8_t *)&hash, (const uint8_t *)key.p, key.len, secret);
	return hash;
}

struct wire_text view_key(const struct view *v, const struct view_entry *e)
{
	return (struct wire_text){ v->keys.at + e->key_offset, e->key_len };
}

static struct view_entry *find_entry(const struct view *v, struct wire_text key, uint64_t hash)
{
	uint32_t id;

	for (struct index_probe p = index_probe(&v->by_key, hash); index_next(&p, &id); )
		if (wire_text_equal(view_key(v, &v->entries[id]), key))
			return &v->entries[id];
	return NULL;
}

const struct view_entry *view_find(const struct view *v, struct wire_text key)
{
	return find_entry(v, key, hash_of(key));
}

struct view_entry *view_entry(struct view *v, unsigned database, struct wire_text key)
{
	size_t offset = v->keys.len;
	struct view_entry *e;
	struct wire_text json;
	uint64_t hash;

	encoding_put_key(&v->keys, database, key);
	json = (struct wire_text){ v->keys.at + offset, v->keys.len - offset };
	hash = hash_of(json);
	e = find_entry(v, json, hash);
	if (!e && v->count == ENTRIES_MAX) {
		v->too_many_keys = true;
		e = &v->overflow;
		*e = (struct view_entry){ .storage = e->storage };
	}
	if (e) {
		v->keys.len = offset;
		return e;
	}
	MUST_RESERVE(v->entries, v->room, v->count + 1);
	if (!index_add(&v->by_key, &v->memory, hash, (uint32_t)v->count))
		die(EXIT_SYSTEM, "out of memory");
	v->entries[v->count] = (struct view_entry){ .key_offset = offset, .key_len = json.len };
	return &v->entries[v->count++];
}

/* --- Commands --- */

static void reserve_change(struct view *v, struct view_entry *e)
{
	v->operations += !e->may_change;
	e->may_change = true;
}

struct wire_text view_get(struct view *v, struct view_entry *e, bool may_change)
{
	struct wire_value stored = e->stored.value;

	if (may_change)
		reserve_change(v, e);
	if (e->read || e->changed)
		return e->value;
	e->read = true;
	v->operations++;
	v->misses += !e->fetched;
	v->wanted += !e->wanted;
	e->wanted = true;
	e->value = VIEW_DELETED;
	e->ttl_ms = 0;
	if (e->fetched && stored.kind) {
		stored.json.p = v->fetched.at + e->stored_offset;
		e->value = encoding_decode_value(&stored, &e->storage);
		e->ttl_ms = e->stored.ttl_ms;
	}
	return e->value;
}

static void mark_changed(struct view *v, struct view_entry *e)
{
	reserve_change(v, e);
	v->changes += !e->changed;
	e->changed = true;
}

void view_set_ttl(struct view *v, struct view_entry *e, uint64_t ttl_ms)
{
	mark_changed(v, e);
	e->ttl_changed = true;
	e->ttl_ms = ttl_ms;
}

void view_update(struct view *v, struct view_entry *e, struct wire_text value)
{
	assert(e->read || e->changed);
	mark_changed(v, e);
	e->value_changed = true;
	e->value = value;
}

void view_set(struct view *v, struct view_entry *e, struct wire_text value)
{
	view_set_ttl(v, e, 0);
	view_update(v, e, value);
}

void view_set_integer(struct view *v, struct view_entry *e, int64_t number)
{
	uint64_t magnitude = number < 0 ? -(uint64_t)number : (uint64_t)number;
	char digits[INTEGER_BYTES], *end = digits + sizeof(digits), *start = end;

	do {
		*--start = (char)('0' + magnitude % 10);
		magnitude /= 10;
	} while (magnitude);
	if (number < 0)
		*--start = '-';
	e->storage.len = 0;
	buf_add(&e->storage, start, (size_t)(end - start));
	view_update(v, e, (struct wire_text){ e->storage.at, e->storage.len });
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
	view_update(v, e, (struct wire_text){ e->storage.at, e->storage.len });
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

		e->read = e->changed = e->value_changed = e->ttl_changed = e->may_change = false;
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
	for (size_t i = 0; i < v->count; i++)
		buf_release(&v->entries[i].storage);
	buf_release(&v->overflow.storage);
	index_release(&v->by_key, &v->memory);
	if (v->room > KEPT_ENTRIES) {
		free(v->entries);
		v->entries = NULL;
		v->room = 0;
	}
	v->count = v->wanted = 0;
	buf_clear(&v->keys, KEPT_BYTES);
	buf_clear(&v->fetched, KEPT_BYTES);
	view_begin_run(v);
}

void view_store(struct view *v, struct view_entry *e, const struct stored_key *stored)
{
	e->fetched = true;
	e->stored = *stored;
	e->stored_offset = v->fetched.len;
	if (stored->value.kind)
		buf_add(&v->fetched, stored->value.json.p, stored->value.json.len);
}
