/* sort: see sort.h.  Insertion sort for few items; otherwise a radix sort over the digits in which the keys differ. */
#include "lib/core/kit/sort.h"

#include <string.h>

enum { DIGIT_BITS = 11, DIGITS = 1 << DIGIT_BITS, FEW = 48 };

static inline uint64_t key(const void *keys, size_t stride, uint32_t item)
{
	uint64_t k;

	memcpy(&k, (const char *)keys + item * stride, sizeof(k));
	return k;
}

static void insertion_sort(const void *keys, size_t stride, uint32_t *items, uint32_t count)
{
	for (uint32_t i = 1; i < count; i++) {
		uint32_t item = items[i], at = i;

		for (; at && key(keys, stride, items[at - 1]) > key(keys, stride, item); at--)
			items[at] = items[at - 1];
		items[at] = item;
	}
}

static void sort_by_digit(const void *keys, size_t stride, const uint32_t *from, uint32_t *to, uint32_t count,
			  int shift)
{
	uint32_t start[DIGITS + 1] = {};

	for (uint32_t i = 0; i < count; i++)
		start[(key(keys, stride, from[i]) >> shift & (DIGITS - 1)) + 1]++;
	for (uint32_t d = 1; d < DIGITS; d++)
		start[d] += start[d - 1];
	for (uint32_t i = 0; i < count; i++)
		to[start[key(keys, stride, from[i]) >> shift & (DIGITS - 1)]++] = from[i];
}

void sort_by_key(const void *keys, size_t stride, uint32_t *items, uint32_t *spare, uint32_t count)
{
	uint32_t *sorted = items;
	uint64_t differing = 0;
	bool in_order = true;

	if (count <= FEW) {
		insertion_sort(keys, stride, items, count);
		return;
	}
	for (uint32_t i = 1; i < count; i++) {
		uint64_t previous = key(keys, stride, items[i - 1]), k = key(keys, stride, items[i]);

		in_order &= previous <= k;
		differing |= previous ^ k;
	}
	for (int shift = 0; !in_order && shift < 64; shift += DIGIT_BITS) {
		uint32_t *to = sorted == items ? spare : items;

		if (!(differing >> shift & (DIGITS - 1)))
			continue;
		sort_by_digit(keys, stride, sorted, to, count, shift);
		sorted = to;
	}
	if (sorted != items)
		memcpy(items, sorted, count * sizeof(*items));
}
