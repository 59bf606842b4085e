/*
 * heap: a binary min-heap in the caller's array.  items[0] is the first item.
 *
 *     add         heap_put(&order, context, items, count + 1, count, &item), then count++
 *     remove      heap_remove(&order, context, items, count--, place)
 *     reorder     heap_put(&order, context, items, count, place, &items[place])
 *
 * Declare the order `static const`: the compiler then inlines its functions.
 */
#ifndef KIT_HEAP_H
#define KIT_HEAP_H

#include <assert.h>
#include <stddef.h>
#include <string.h>

enum { HEAP_ITEM_BYTES_MAX = 16 };

struct heap_order {
	size_t size;                    /* of an item */
	bool (*before)(const void *context, const void *a, const void *b);
	void (*moved)(const void *item, size_t place);  /* optional: receives each item's new place */
};

[[gnu::always_inline]]
static inline void heap_store(const struct heap_order *o, char *items, size_t place, const void *item)
{
	memcpy(items + place * o->size, item, o->size);
	if (o->moved)
		o->moved(item, place);
}

/* Replaces the item at `place` in a heap of `count` items, and restores the order. */
[[gnu::always_inline]]
static inline void heap_put(const struct heap_order *o, const void *context, void *array, size_t count, size_t place,
			    const void *new_item)
{
	alignas(max_align_t) char item[HEAP_ITEM_BYTES_MAX];
	char *items = array;

	assert(o->size <= sizeof(item) && place < count);
	memcpy(item, new_item, o->size);
	for (; place && o->before(context, item, items + (place - 1) / 2 * o->size); place = (place - 1) / 2)
		heap_store(o, items, place, items + (place - 1) / 2 * o->size);
	for (size_t child; (child = 2 * place + 1) < count; place = child) {
		child += child + 1 < count &&
			 o->before(context, items + (child + 1) * o->size, items + child * o->size);
		if (!o->before(context, items + child * o->size, item))
			break;
		heap_store(o, items, place, items + child * o->size);
	}
	heap_store(o, items, place, item);
}

/* Removes the item at `place` from a heap of `count` items. */
[[gnu::always_inline]]
static inline void heap_remove(const struct heap_order *o, const void *context, void *array, size_t count, size_t place)
{
	if (place + 1 < count)
		heap_put(o, context, array, count - 1, place, (char *)array + (count - 1) * o->size);
}

#endif
