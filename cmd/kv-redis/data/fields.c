/* fields: see fields.h */
#include "cmd/kv-redis/data/fields.h"
#include "lib/base/err.h"
#include "cmd/kv-redis/data/keyed_hash.h"
#include "cmd/kv-redis/protocol/allowance.h"

#include <stdlib.h>

enum { INDEX_BYTES = 24 };      /* per field */

struct span { size_t offset, len; };

struct field {
	struct span name, value;        /* in `text` */
	size_t insertion;               /* the position of its last one */
	bool exists;
};

void fields_release(struct fields *f)
{
	free(f->known);
	free(f->insertions);
	index_release(&f->by_name, &f->memory);
	buf_release(&f->text);
	*f = (struct fields){};
}

size_t fields_memory_bytes(const struct fields *f)
{
	return f->text.len + f->known_count * sizeof(*f->known) + f->insertion_count * sizeof(*f->insertions);
}

static struct wire_text text_of(const struct fields *f, struct span span)
{
	return (struct wire_text){ f->text.at + span.offset, span.len };
}

static struct span store(struct fields *f, struct wire_text text)
{
	struct span span = { f->text.len, text.len };

	/* An empty text needs an address too. */
	(void)buf_room(&f->text, text.len);
	buf_add(&f->text, text.p, text.len);
	return span;
}

static struct field *find(const struct fields *f, struct wire_text name, uint64_t hash)
{
	uint32_t id;

	for (struct index_probe p = index_probe(&f->by_name, hash); index_next(&p, &id); )
		if (wire_text_equal(text_of(f, f->known[id].name), name))
			return &f->known[id];
	return nullptr;
}

static struct field *find_or_add(struct fields *f, struct wire_text name)
{
	uint64_t hash = keyed_hash(name);
	struct field *field = find(f, name, hash);

	if (field)
		return field;
	MUST_RESERVE(f->known, f->known_room, f->known_count + 1);
	if (!index_add(&f->by_name, &f->memory, hash, (uint32_t)f->known_count))
		die(EXIT_SYSTEM, "out of memory");
	f->known[f->known_count] = (struct field){ .name = store(f, name) };
	return &f->known[f->known_count++];
}

struct wire_text fields_get(const struct fields *f, struct wire_text name)
{
	const struct field *field = find(f, name, keyed_hash(name));

	if (!field || !field->exists)
		return (struct wire_text){};
	return text_of(f, field->value);
}

static void insert(struct fields *f, struct field *field)
{
	MUST_RESERVE(f->insertions, f->insertion_room, f->insertion_count + 1);
	field->insertion = f->insertion_count++;
	f->insertions[field->insertion] = (uint32_t)(field - f->known);
	field->exists = true;
	f->count++;
	f->size += field->name.len + field->value.len + FIELDS_OVERHEAD_BYTES;
}

static void compact(struct fields *f)
{
	struct fields old = { .text = f->text };

	f->text = (struct buf){};
	f->replaced_bytes = 0;
	for (struct field *field = f->known; field < f->known + f->known_count; field++) {
		field->name = store(f, text_of(&old, field->name));
		field->value = store(f, text_of(&old, field->value));
	}
	buf_release(&old.text);
}

bool fields_set(struct fields *f, struct wire_text name, struct wire_text value)
{
	struct field *field;
	bool is_new;

	if (!allowance_take(sizeof(*field) + INDEX_BYTES + name.len + value.len))
		return false;
	field = find_or_add(f, name);
	is_new = !field->exists;
	if (is_new)
		insert(f, field);
	f->size = f->size - field->value.len + value.len;
	f->replaced_bytes += field->value.len;
	field->value = store(f, value);
	if (f->replaced_bytes > f->text.len / 2 + f->known_count)
		compact(f);
	return is_new;
}

bool fields_delete(struct fields *f, struct wire_text name)
{
	struct field *field = find(f, name, keyed_hash(name));

	if (!field || !field->exists)
		return false;
	field->exists = false;
	f->count--;
	f->size -= field->name.len + field->value.len + FIELDS_OVERHEAD_BYTES;
	return true;
}

bool fields_next(const struct fields *f, size_t *cursor, struct wire_text *name, struct wire_text *value)
{
	while (*cursor < f->insertion_count) {
		size_t insertion = (*cursor)++;
		const struct field *field = &f->known[f->insertions[insertion]];

		if (field->exists && field->insertion == insertion) {
			*name = text_of(f, field->name);
			*value = text_of(f, field->value);
			return true;
		}
	}
	return false;
}
