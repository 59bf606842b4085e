/* view: see view.h */
#include "cmd/kv-redis/data/view.h"
#include "lib/base/err.h"
#include "cmd/kv-redis/data/encoding.h"
#include "cmd/kv-redis/data/keyed_hash.h"
#include "cmd/kv-redis/protocol/limits.h"
#include "cmd/kv-redis/protocol/allowance.h"

#include <assert.h>
#include <stdlib.h>

enum {
	ENTRIES_MAX = 2 * REDIS_OPERATIONS_MAX,         /* discarded runs leave entries behind */
	KEPT_ENTRIES = 4096, KEPT_BYTES = 1 << 20,
	INTEGER_BYTES = 20,
	REFETCHES_MAX = 2,
};

/* The value of a hash or set, which only shows that the key exists. */
static const struct wire_text FIELDS_VALUE = { "", 0 };

/* --- Entries --- */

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
	return nullptr;
}

const struct view_entry *view_find(const struct view *v, struct wire_text key)
{
	return find_entry(v, key, keyed_hash(key));
}

/* Returns the entry of the key that has been appended to `keys` at this offset. */
static struct view_entry *find_or_add_entry(struct view *v, size_t offset)
{
	struct wire_text json = { v->keys.at + offset, v->keys.len - offset };
	struct view_entry *e;
	uint64_t hash;

	/* A repeated run mostly meets its keys in the order in which the first run has added them. */
	if (v->predicted < v->count && wire_text_equal(view_key(v, &v->entries[v->predicted]), json)) {
		v->keys.len = offset;
		return &v->entries[v->predicted++];
	}
	hash = keyed_hash(json);
	e = find_entry(v, json, hash);
	if (!e && (v->count == ENTRIES_MAX || !allowance_take(sizeof(*e) + json.len))) {
		v->too_many_keys |= v->count == ENTRIES_MAX;
		e = &v->overflow;
		*e = (struct view_entry){ .storage = e->storage, .fields = e->fields };
	}
	if (e) {
		v->keys.len = offset;
		return e;
	}
	MUST_RESERVE(v->entries, v->room, v->count + 1);
	if (!index_add(&v->by_key, &v->memory, hash, (uint32_t)v->count))
		die(EXIT_SYSTEM, "out of memory");
	v->entries[v->count] = (struct view_entry){ .key_offset = offset, .key_len = json.len };
	if (v->predicted == v->count)
		v->predicted++;
	return &v->entries[v->count++];
}

struct view_entry *view_entry(struct view *v, unsigned database, struct wire_text key)
{
	size_t offset = v->keys.len;

	encoding_put_key(&v->keys, database, key);
	return find_or_add_entry(v, offset);
}

struct view_entry *view_json_entry(struct view *v, struct wire_text key)
{
	size_t offset = v->keys.len;

	buf_add(&v->keys, key.p, key.len);
	return find_or_add_entry(v, offset);
}

/* --- Commands --- */

static void reserve_change(struct view *v, struct view_entry *e)
{
	v->operations += !e->may_change;
	e->may_change = true;
}

struct fields *view_fields(struct view_entry *e)
{
	if (!e->fields)
		e->fields = must_calloc(1, sizeof(*e->fields));
	return e->fields;
}

static void clear_fields(struct view_entry *e)
{
	if (e->fields)
		fields_release(e->fields);
	e->type = REDIS_STRING;
}

/* A string without escapes needs no copy. */
static size_t decoded_bytes(const struct wire_value *stored)
{
	return stored->kind == WIRE_STRING && !stored->escaped ? 0 : stored->json.len;
}

static void decode_stored(const struct view *v, struct view_entry *e)
{
	struct wire_value stored = e->stored.value;

	stored.json.p = v->fetched.at + e->stored_offset;
	e->ttl_ms = e->stored.ttl_ms;
	if (*stored.json.p == '{')
		e->type = encoding_decode_fields(stored.json, view_fields(e));
	e->value = e->type == REDIS_STRING ? encoding_decode_value(&stored, &e->storage) : FIELDS_VALUE;
}

bool view_exists(struct view *v, struct view_entry *e, bool may_change)
{
	if (may_change)
		reserve_change(v, e);
	e->needs_write_right |= may_change;
	if (e->read || e->changed)
		return e->value.p;
	e->read = true;
	v->operations++;
	v->misses += !e->fetched;
	v->wanted += !e->wanted;
	e->wanted = true;
	e->value = VIEW_DELETED;
	e->ttl_ms = 0;
	clear_fields(e);
	if (e->fetched && e->stored.value.kind && allowance_take(decoded_bytes(&e->stored.value)))
		decode_stored(v, e);
	return e->value.p;
}

struct wire_text view_get(struct view *v, struct view_entry *e, bool may_change)
{
	view_exists(v, e, may_change);
	if (e->value_changed)
		return e->value;
	e->wants_value = true;
	if (e->fetched && e->is_outline) {
		v->misses++;
		v->refetches += !v->needs_refetch;
		v->needs_refetch = true;
	}
	return e->value;
}

bool view_prefetch(struct view *v, struct view_entry *e, bool wants_value)
{
	if (e->fetched || e->changed)
		return true;
	view_exists(v, e, true);
	e->wants_value |= wants_value;
	return false;
}

static void mark_changed(struct view *v, struct view_entry *e)
{
	reserve_change(v, e);
	v->writes++;
	v->changes += !e->changed;
	e->changed = true;
}

void view_set_ttl(struct view *v, struct view_entry *e, uint64_t ttl_ms)
{
	mark_changed(v, e);
	e->ttl_changed = true;
	e->ttl_ms = ttl_ms;
}

static void account_storage(struct view *v, struct view_entry *e)
{
	if (e->storage.room > e->storage_bytes)
		allowance_take(e->storage.room - e->storage_bytes);
	v->storage_bytes -= e->storage_bytes;
	e->storage_bytes = e->storage.room;
	if (e->fields)
		e->storage_bytes += fields_memory_bytes(e->fields);
	v->storage_bytes += e->storage_bytes;
}

/* Returns a copy in the entry's storage, unless the value is there already. */
static struct wire_text copy_value(struct view_entry *e, struct wire_text value)
{
	if (value.p && value.p == e->storage.at)
		return value;
	e->storage.len = 0;
	/* An empty value needs an address too. */
	(void)buf_room(&e->storage, value.len);
	buf_add(&e->storage, value.p, value.len);
	return (struct wire_text){ e->storage.at, e->storage.len };
}

void view_update(struct view *v, struct view_entry *e, struct wire_text value)
{
	assert(e->read || e->changed);
	mark_changed(v, e);
	e->value_changed = true;
	e->value = v->copies_values && value.p ? copy_value(e, value) : value;
	clear_fields(e);
	account_storage(v, e);
}

void view_update_copy(struct view *v, struct view_entry *e, struct wire_text value)
{
	view_update(v, e, copy_value(e, value));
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
	view_update_copy(v, e, (struct wire_text){ start, (size_t)(end - start) });
}

void view_append(struct view *v, struct view_entry *e, struct wire_text suffix)
{
	assert(e->read || e->changed);
	copy_value(e, e->value);
	buf_add(&e->storage, suffix.p, suffix.len);
	view_update(v, e, (struct wire_text){ e->storage.at, e->storage.len });
}

void view_update_fields(struct view *v, struct view_entry *e, enum redis_type type)
{
	assert(e->read || e->changed);
	if (!e->fields->count) {
		view_set(v, e, VIEW_DELETED);
		return;
	}
	mark_changed(v, e);
	e->value_changed = true;
	e->type = type;
	e->value = FIELDS_VALUE;
	account_storage(v, e);
}

void view_move(struct view *v, struct view_entry *source, struct view_entry *target)
{
	struct fields *replaced = target->fields;

	view_set_ttl(v, target, source->ttl_ms);
	if (source->type == REDIS_STRING) {
		view_update_copy(v, target, source->value);
	} else {
		target->fields = source->fields;
		source->fields = replaced;
		view_update_fields(v, target, source->type);
	}
	/* A chain of renames must not keep a copy per key. */
	buf_release(&source->storage);
	view_set(v, source, VIEW_DELETED);
}

void view_publish(struct view *v, struct wire_text channel, struct wire_text payload)
{
	size_t before = v->messages.len;

	if (!allowance_take(channel.len + payload.len))
		return;
	v->writes++;
	v->changes += !before;
	v->operations += !before;
	buf_putc(&v->messages, before ? ',' : '[');
	encoding_put_pair(&v->messages, channel, payload);
	v->storage_bytes += v->messages.len - before;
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

		e->read = e->changed = e->value_changed = e->ttl_changed = e->may_change = e->needs_write_right = false;
		e->storage_bytes = 0;
	}
	v->misses = v->changes = v->writes = v->operations = v->guard_count = v->storage_bytes = v->predicted = 0;
	v->too_many_keys = v->reply_too_long = v->needs_refetch = false;
	buf_clear(&v->messages, KEPT_BYTES);
}

void view_forget(struct view *v)
{
	for (size_t i = 0; i < v->count; i++)
		v->entries[i].fetched = false;
	buf_clear(&v->fetched, KEPT_BYTES);
}

static void release_entry(struct view_entry *e)
{
	buf_release(&e->storage);
	clear_fields(e);
	free(e->fields);
	e->fields = nullptr;
}

void view_clear(struct view *v)
{
	for (size_t i = 0; i < v->count; i++)
		release_entry(&v->entries[i]);
	release_entry(&v->overflow);
	index_release(&v->by_key, &v->memory);
	if (v->room > KEPT_ENTRIES) {
		free(v->entries);
		v->entries = nullptr;
		v->room = 0;
	}
	v->count = v->wanted = v->refetches = 0;
	buf_clear(&v->keys, KEPT_BYTES);
	buf_clear(&v->fetched, KEPT_BYTES);
	view_begin_run(v);
}

/* A script that finds out one key at a time which values it needs soon gets them all. */
bool view_wants_outline(const struct view *v, const struct view_entry *e)
{
	return !e->wants_value && v->refetches <= REFETCHES_MAX;
}

void view_store(struct view *v, struct view_entry *e, const struct stored_key *stored)
{
	e->fetched = true;
	e->is_outline = view_wants_outline(v, e) && stored->value.kind && redis_value_is_outline(stored->value.json);
	e->stored = *stored;
	e->stored_offset = v->fetched.len;
	if (stored->value.kind)
		buf_add(&v->fetched, stored->value.json.p, stored->value.json.len);
}
