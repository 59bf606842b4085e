/* lower_bound: binary search in an array of structs that is sorted by a uint64_t field. */
#ifndef KIT_LOWER_BOUND_H
#define KIT_LOWER_BOUND_H

#include <stddef.h>
#include <stdint.h>

/*
 * Returns the first index i in [first, end) with items[i].field >= key, or `end` if there is none.
 * `items` may be nullptr if the range is empty.  A field of another type than uint64_t does not compile.
 */
#define LOWER_BOUND(items, first, end, field, key) \
	_Generic((items)->field, uint64_t: lower_bound_u64)( \
		items, sizeof(*(items)), offsetof(typeof(*(items)), field), first, end, key)

static inline size_t lower_bound_u64(const void *items, size_t stride, size_t offset, size_t first, size_t end, uint64_t key)
{
	while (first < end) {
		size_t middle = first + (end - first) / 2;
		const void *field = (const char *)items + middle * stride + offset;

		if (*(const uint64_t *)field < key)
			first = middle + 1;
		else
			end = middle;
	}
	return first;
}

#endif
