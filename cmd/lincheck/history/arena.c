/* arena: see arena.h */
#include "cmd/lincheck/history/arena.h"

/* Blocks start small, so that a short history needs little memory, and double until their overhead is negligible. */
enum { BLOCK_BYTES_MIN = 1 << 12, BLOCK_BYTES_MAX = 1 << 18 };

void *arena_take(struct arena *a, struct memory *m, size_t bytes, size_t align)
{
	size_t at = (a->used + align - 1) & ~(align - 1);

	if (!a->block || at + bytes > a->bytes) {
		struct arena next = { .bytes = a->block ? 2 * a->bytes : BLOCK_BYTES_MIN };

		if (next.bytes > BLOCK_BYTES_MAX)
			next.bytes = BLOCK_BYTES_MAX;
		if (next.bytes < bytes)
			next.bytes = bytes;
		next.block = memory_resize(m, nullptr, next.bytes, 1);
		if (!next.block)
			return nullptr;
		*a = next;
		at = 0;
	}
	a->used = at + bytes;
	return a->block + at;
}
