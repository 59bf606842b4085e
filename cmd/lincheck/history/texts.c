/* texts: see texts.h */
#include "cmd/lincheck/history/texts.h"

#include <sodium.h>
#include <string.h>

_Static_assert(sizeof((struct texts){ 0 }.key) == crypto_shorthash_KEYBYTES, "the key of a hash");

void texts_init(struct texts *t, struct memory *memory)
{
	*t = (struct texts){ .memory = memory };
	randombytes_buf(t->key, sizeof(t->key));
}

void texts_close(struct texts *t)
{
	index_release(&t->index, t->memory);
}

static uint32_t hash_of(const struct texts *t, struct wire_text text)
{
	unsigned char out[crypto_shorthash_BYTES];
	uint32_t hash;

	crypto_shorthash(out, (const unsigned char *)text.p, text.len, t->key);
	memcpy(&hash, out, sizeof(hash));
	return hash;
}

static uint32_t find(const struct texts *t, uint32_t hash, struct wire_text text)
{
	uint32_t number;

	for (struct index_probe p = index_probe(&t->index, hash); index_next(&p, &number); )
		if (!strncmp(texts_text(t, number), text.p, text.len) && !texts_text(t, number)[text.len])
			return number;
	return 0;
}

uint32_t texts_number(struct texts *t, struct wire_text text)
{
	uint32_t hash = hash_of(t, text), number = find(t, hash, text);
	char *copy;

	if (number)
		return number;
	if (t->count == TEXTS_MAX || !MEMORY_RESERVE(t->memory, t->text, t->room, t->count + 1))
		return 0;
	copy = arena_take(&t->arena, t->memory, text.len + 1, 1);
	if (!copy || !index_add(&t->index, t->memory, hash, t->count + 1))
		return 0;
	memcpy(copy, text.p, text.len);
	copy[text.len] = '\0';
	t->text[t->count] = copy;
	return ++t->count;
}

uint32_t texts_find(const struct texts *t, struct wire_text text)
{
	return find(t, hash_of(t, text), text);
}

int texts_compare(const void *va, const void *vb)
{
	const struct wire_text *a = va, *b = vb;
	int order = memcmp(a->p, b->p, a->len < b->len ? a->len : b->len);

	return order ? order : (a->len > b->len) - (a->len < b->len);
}
