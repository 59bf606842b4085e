/*
 * sort: a stable sort of item numbers by 64-bit keys.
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

#endif
