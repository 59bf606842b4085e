/* due: a binary heap of what is due. */
#include "lib/core/fault/inside.h"
#include "lib/core/kit/heap.h"

#include <assert.h>

static bool earlier(const void *context, const void *left, const void *right)
{
	const struct fault_due *a = *(struct fault_due *const *)left, *b = *(struct fault_due *const *)right;

	(void)context;
	if (a->at_ns != b->at_ns)
		return a->at_ns < b->at_ns;
	if (a->planned != b->planned)
		return b->planned;
	return a->number < b->number;
}

static void moved(const void *item, size_t place)
{
	(*(struct fault_due *const *)item)->place = place;
}

static const struct heap_order order = { sizeof(struct fault_due *), earlier, moved };

void fault_heap_add(struct fault_heap *h, struct fault_due *d)
{
	assert(h->count < h->room);
	heap_put(&order, NULL, h->due, h->count + 1, h->count, &d);
	h->count++;
}

void fault_heap_remove(struct fault_heap *h, struct fault_due *d)
{
	assert(d->place < h->count);
	heap_remove(&order, NULL, h->due, h->count--, d->place);
}
