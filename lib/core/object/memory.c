/* memory: what the checker allocates, counted in bytes asked for, beside what the model has. */
#include "lib/core/object/inside.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

static bool fits(const struct object_memory *m, size_t more)
{
	size_t used = m->now + (m->model && m->model->bytes ? m->model->bytes(m->model->self) : 0);

	return !m->max || (used <= m->max && more <= m->max - used);
}

static void count(struct object_memory *m, size_t bytes)
{
	m->now += bytes;
	m->peak = m->now > m->peak ? m->now : m->peak;
}

void *object_zeros(struct object_memory *m, size_t n, size_t each)
{
	void *array;

	n += !n;
	if (n > SIZE_MAX / each || !fits(m, n * each))
		return NULL;
	array = calloc(n, each);
	if (array)
		count(m, n * each);
	return array;
}

void object_drop(struct object_memory *m, void *array, size_t n, size_t each)
{
	n += !n;
	if (!array)
		return;
	assert(m->now >= n * each);
	m->now -= n * each;
	free(array);
}

bool object_more(struct object_memory *m, void *array, uint32_t *room, size_t each)
{
	enum { FIRST = 16 };
	uint32_t more = *room ? *room + *room / 2 : FIRST;
	void *old, *larger;

	if (more <= *room || !fits(m, (more - *room) * each))
		return false;
	memcpy(&old, array, sizeof(old));
	larger = realloc(old, more * each);
	if (!larger)
		return false;
	count(m, (more - *room) * each);
	memcpy(array, &larger, sizeof(larger));
	*room = more;
	return true;
}
