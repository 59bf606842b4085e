/* timetable: see timetable.h */
#include "cmd/netfault/lockstep/turn/timetable.h"
#include "lib/base/err.h"
#include "lib/core/fault/fault.h"
#include "lib/core/kit/heap.h"

#include <assert.h>
#include <stdlib.h>

static bool before(const void *context, const void *one, const void *other)
{
	const struct timetable_entry *a = *(struct timetable_entry *const *)one, *b = *(struct timetable_entry *const *)other;

	(void)context;
	return a->due_ns != b->due_ns ? a->due_ns < b->due_ns : a->number < b->number;
}

static void moved(const void *item, size_t place)
{
	(*(struct timetable_entry *const *)item)->place = place;
}

static const struct heap_order order = { sizeof(struct timetable_entry *), before, moved };

void timetable_init(struct timetable *t, size_t count)
{
	*t = (struct timetable){ .count = count };
	t->entry = must_calloc(count, sizeof(*t->entry));
	t->heap = must_calloc(count, sizeof(*t->heap));
	for (size_t i = 0; i < count; i++) {
		t->entry[i] = (struct timetable_entry){ .due_ns = FAULT_NEVER, .index = i, .place = i };
		t->heap[i] = &t->entry[i];
	}
}

void timetable_release(struct timetable *t)
{
	free(t->entry);
	free(t->heap);
}

void timetable_set(struct timetable *t, size_t index, uint64_t due_ns, uint64_t now_ns)
{
	struct timetable_entry *e = &t->entry[index];

	assert(t->heap[e->place] == e);
	if (e->due_ns == due_ns && due_ns > now_ns)
		return;
	e->due_ns = due_ns;
	e->number = ++t->changes;
	heap_put(&order, nullptr, t->heap, t->count, e->place, &e);
}
