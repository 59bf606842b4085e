/*
 * sort: a stable sort of item numbers by 64-bit keys, and comparisons of integers for qsort.
 */
#ifndef KIT_SORT_H
#define KIT_SORT_H

#include <stddef.h>
#include <stdint.h>

/*
 * Sorts `items` in ascending order of their keys.  The key of item i is the uint64_t at `keys` + i * `stride` bytes.
 * `spare` is scratch space for `count` items.  Items that are sorted already cost one pass.
 */
void sort_by_key(const void *keys, size_t stride, uint32_t *items, uint32_t *spare, uint32_t count);

static inline int sort_compare_u32(const void *a, const void *b)
{
	const uint32_t *x = a, *y = b;

	return (*x > *y) - (*x < *y);
}

static inline int sort_compare_u64(const void *a, const void *b)
{
	const uint64_t *x = a, *y = b;

	return (*x > *y) - (*x < *y);
}

#endif
