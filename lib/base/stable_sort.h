/*
 * stable_sort: like qsort, but equal items keep their order.
 *
 * glibc's qsort is stable and musl's is not. Use this function wherever two items can compare equal and yet differ, so that
 * the result does not depend on the C library.
 */
#ifndef BASE_STABLE_SORT_H
#define BASE_STABLE_SORT_H

#include <stddef.h>

/* `items` may be nullptr if `count` is 0. */
void stable_sort(void *items, size_t count, size_t item_bytes, int (*compare)(const void *, const void *));

#endif
