/* memory: see memory.h.  Each block starts with a header that holds its size and links it into its owner's list. */
#include "lib/core/kit/memory.h"

#include <assert.h>
#include <stdckdint.h>
#include <stdlib.h>
#include <string.h>

struct memory_block {
	alignas(max_align_t) struct memory_block *previous;
	struct memory_block *next;
	size_t bytes;
};

static bool fits(const struct memory *m, size_t old_bytes, size_t count, size_t size)
{
	size_t bytes;

	if (ckd_mul(&bytes, count, size) || bytes > SIZE_MAX / 2)
		return false;
	for (; m && bytes > old_bytes; m = m->parent)
		if (m->max && m->used + (bytes - old_bytes) > m->max)
			return false;
	return true;
}

static void recount(struct memory *m, size_t old_bytes, size_t bytes)
{
	for (; m; m = m->parent) {
		assert(m->used >= old_bytes);
		m->used += bytes - old_bytes;
		if (m->peak < m->used)
			m->peak = m->used;
	}
}

/* Points the neighbours to a block that is new or has moved. */
static void *attach(struct memory *m, struct memory_block *b, size_t bytes)
{
	*(b->previous ? &b->previous->next : &m->blocks) = b;
	if (b->next)
		b->next->previous = b;
	recount(m, b->bytes, bytes);
	b->bytes = bytes;
	return b + 1;
}

void *memory_array(struct memory *m, size_t count, size_t size)
{
	struct memory_block *b = fits(m, 0, count, size) ? calloc(1, sizeof(*b) + count * size) : nullptr;

	if (!b)
		return nullptr;
	b->next = m->blocks;
	return attach(m, b, count * size);
}

void *memory_resize(struct memory *m, void *block, size_t count, size_t size)
{
	struct memory_block *b = block ? (struct memory_block *)block - 1 : nullptr;

	b = fits(m, b ? b->bytes : 0, count, size) ? realloc(b, sizeof(*b) + count * size) : nullptr;
	if (b && !block)
		*b = (struct memory_block){ .next = m->blocks };
	return b ? attach(m, b, count * size) : nullptr;
}

void memory_free(struct memory *m, void *block)
{
	struct memory_block *b = block ? (struct memory_block *)block - 1 : nullptr;

	if (!b)
		return;
	assert(b->previous || m->blocks == b);
	*(b->previous ? &b->previous->next : &m->blocks) = b->next;
	if (b->next)
		b->next->previous = b->previous;
	recount(m, b->bytes, 0);
	free(b);
}

void memory_release(struct memory *m)
{
	for (struct memory_block *b = m->blocks, *next; b; b = next) {
		next = b->next;
		recount(m, b->bytes, 0);
		free(b);
	}
	m->blocks = nullptr;
}

bool memory_enlarge(struct memory *m, void *array_at, void *room_at, size_t room_bytes, size_t need, size_t size)
{
	bool narrow = room_bytes == sizeof(uint32_t);
	size_t most = narrow ? UINT32_MAX : SIZE_MAX / 2;
	size_t room = narrow ? *(uint32_t *)room_at : *(size_t *)room_at;
	void *array;

	assert(narrow || room_bytes == sizeof(size_t));
	room += room / 2 + 16;
	room = room < need ? need : room > most ? most : room;
	if (need > most || !fits(nullptr, 0, room, size))
		return false;
	memcpy(&array, array_at, sizeof(array));
	array = m ? memory_resize(m, array, room, size) : realloc(array, room * size);
	if (!array)
		return false;
	memcpy(array_at, &array, sizeof(array));
	if (narrow)
		*(uint32_t *)room_at = (uint32_t)room;
	else
		*(size_t *)room_at = room;
	return true;
}
