/* heap: what parties do next, the earliest first; of those at one time the one that was put in first. */
#include "lib/netfault/lockstep/inside.h"
#include "lib/core/kit/heap.h"

static bool before(const void *context, const void *one, const void *other)
{
	const struct party *a = *(struct party *const *)one, *b = *(struct party *const *)other;

	(void)context;
	return a->due_ns != b->due_ns ? a->due_ns < b->due_ns : a->number < b->number;
}

static void moved(const void *item, size_t place)
{
	(*(struct party *const *)item)->place = place;
}

static const struct heap_order order = { sizeof(struct party *), before, moved };

void heap_set(struct lockstep *l, struct party *p, uint64_t due_ns)
{
	if (p->due_ns == due_ns && due_ns > l->run.now_ns)
		return;
	p->due_ns = due_ns;
	p->number = ++l->numbers;
	heap_put(&order, NULL, l->heap, l->parties, p->place, &p);
}
