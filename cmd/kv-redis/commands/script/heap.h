/*
 * heap: the memory of the process's one Lua state.
 *
 * While an image is being built, all blocks come from a region at a fixed address.  A copy of that region is therefore
 * a complete Lua state, and copying it back undoes everything that a script did.  While a script runs, new blocks come
 * from malloc, and the heap lists them for the next reset.  No reset looks at Lua's data, so a script may be abandoned
 * at any point outside these functions.
 */
#ifndef KV_REDIS_SCRIPT_HEAP_H
#define KV_REDIS_SCRIPT_HEAP_H

#include <stddef.h>

struct heap_image {
	size_t bytes;
	char contents[];
};

enum heap_mode { HEAP_BUILD, HEAP_RUN };

/* Replaces all blocks with those of the image, or with none if it is nullptr. */
void heap_reset(const struct heap_image *, enum heap_mode);
/* Requires HEAP_BUILD.  The caller frees the image. */
struct heap_image *heap_save(void);

/* Works as lua_Alloc does.  Returns nullptr beyond REDIS_SCRIPT_MEMORY_BYTES_MAX, or beyond the allowance. */
void *heap_resize(void *block, size_t old_bytes, size_t new_bytes);

#endif
