/*
 * memory: allocation that is counted, has a limit, and is freed all at once; and arrays that grow.
 *
 * A `struct memory` owns each block that it allocates, so a user needs no cleanup path of its own.  A scope is a memory
 * with a parent: its blocks also count against the parent's limit, and it is released before the parent.
 *
 *     struct memory scratch = { .parent = memory };
 *     ...
 *     memory_release(&scratch);
 *
 * The count is of the bytes requested, without the allocator's overhead.  One thread at a time may use a memory and its
 * scopes.
 */
#ifndef KIT_MEMORY_H
#define KIT_MEMORY_H

#include <stddef.h>
#include <stdint.h>

/* All zero is an empty memory without a limit.  A memory without scopes may be moved. */
struct memory {
	size_t used, peak, max;         /* in bytes; max 0: no limit */
	struct memory *parent;
	struct memory_block *blocks;
};

/* Returns a zeroed array, also for a count of 0.  Returns nullptr if the limit or the system refuses. */
[[nodiscard]]
void *memory_array(struct memory *, size_t count, size_t size);

/* As realloc, for a block of this memory or nullptr.  Added bytes are not zeroed.  On failure the block stays valid. */
[[nodiscard]]
void *memory_resize(struct memory *, void *block, size_t count, size_t size);

/* Frees one block of this memory early.  Accepts nullptr. */
void memory_free(struct memory *, void *block);

/* Frees all blocks.  The memory keeps its peak and its limit, and can be used again. */
void memory_release(struct memory *);

/* Points `array` to `count` zeroed elements; false on failure. */
#define MEMORY_NEW(memory, array, count) (((array) = memory_array(memory, count, sizeof(*(array)))) != nullptr)

/*
 * Makes room for `need` elements in `array`, whose capacity `room` is a uint32_t or a size_t.  New elements are not
 * zeroed.  On failure the result is false and nothing changes.  With a null memory the array is not counted, and its
 * owner calls free.
 */
#define MEMORY_RESERVE(memory, array, room, need) MEMORY_RESERVE_SIZE(memory, array, room, need, sizeof(*(array)))
#define MEMORY_RESERVE_SIZE(memory, array, room, need, size) \
	((size_t)(need) <= (room) || memory_enlarge(memory, &(array), &(room), sizeof(room), need, size))

[[nodiscard]]
bool memory_enlarge(struct memory *, void *array_at, void *room_at, size_t room_bytes, size_t need, size_t size);

#endif
