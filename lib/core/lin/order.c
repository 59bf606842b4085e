/* order: what changed the state, and among it what did not. */
#include "lib/core/lin/inside.h"

bool lin_order_make(struct lin_order *order, struct memory *memory, const uint32_t *changes, uint32_t changes_count,
		    const struct lin_place *places, uint32_t count)
{
	/* Two positions before each change and at the end: for the other operations, and for those that come last. */
	size_t starts = 2 * ((size_t)changes_count + 1);
	uint32_t *start, at = 0;

	if (!MEMORY_NEW(memory, start, starts) || !MEMORY_NEW(memory, order->ops, (size_t)changes_count + count))
		return false;
	for (uint32_t i = 0; i < count; i++)
		start[2 * (size_t)places[i].after + places[i].last]++;
	for (size_t i = 0; i < starts; i++) {
		uint32_t here = start[i];

		start[i] = at;
		at += here;
		if (i % 2 && i / 2 < changes_count)
			order->ops[at++] = changes[i / 2];
	}
	for (uint32_t i = 0; i < count; i++)
		order->ops[start[2 * (size_t)places[i].after + places[i].last]++] = places[i].op;
	order->count = at;
	memory_free(memory, start);
	return true;
}
