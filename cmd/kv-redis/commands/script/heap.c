/* heap: see heap.h */
#include "cmd/kv-redis/commands/script/heap.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/base/os/allocator.h"
#include "lib/core/kit/linked.h"
#include "cmd/kv-redis/protocol/limits.h"
#include "cmd/kv-redis/protocol/allowance.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

enum {
	REGION_BYTES = REDIS_SCRIPT_MEMORY_BYTES_MAX,
	ALIGNMENT = 8,                  /* Lua stores nothing wider than a double */
	KEPT_BYTES = 1 << 20,           /* a reset returns further memory to the system */
	BLOCK_OVERHEAD_BYTES = 32,      /* the header, and that of malloc */
};

struct header { struct linked_node link; };

static struct {
	enum heap_mode mode;
	char *region;
	size_t region_bytes;            /* in use */
	struct linked_list blocks;      /* from malloc */
	size_t block_bytes, peak_block_bytes;
} heap;

/* --- Images --- */

static void free_blocks(void)
{
	for (struct header *h = LINKED_FIRST(&heap.blocks, struct header, link), *next; h; h = next) {
		next = LINKED_NEXT(h, link);
		free(h);
	}
	heap.blocks = (struct linked_list){};
	if (heap.peak_block_bytes > KEPT_BYTES)
		allocator_trim();
	heap.block_bytes = heap.peak_block_bytes = 0;
}

static void map_region(void)
{
	heap.region = mmap(nullptr, REGION_BYTES, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
	if (heap.region == MAP_FAILED)
		die_of_memory(REGION_BYTES);
}

void heap_reset(const struct heap_image *image, enum heap_mode mode)
{
	if (!heap.region)
		map_region();
	free_blocks();
	if (heap.region_bytes > KEPT_BYTES)
		madvise(heap.region + KEPT_BYTES, REGION_BYTES - KEPT_BYTES, MADV_DONTNEED);
	heap.mode = mode;
	heap.region_bytes = 0;
	if (image) {
		heap.region_bytes = image->bytes;
		memcpy(heap.region, image->contents, image->bytes);
	}
}

struct heap_image *heap_save(void)
{
	struct heap_image *image = must_malloc(sizeof(*image) + heap.region_bytes);

	assert(heap.mode == HEAP_BUILD);
	image->bytes = heap.region_bytes;
	memcpy(image->contents, heap.region, image->bytes);
	return image;
}

/* --- Blocks --- */

static bool has_room(size_t bytes)
{
	size_t used = heap.region_bytes + heap.block_bytes + BLOCK_OVERHEAD_BYTES;

	return used <= REDIS_SCRIPT_MEMORY_BYTES_MAX && bytes <= REDIS_SCRIPT_MEMORY_BYTES_MAX - used;
}

/* Lua frees and allocates continually, so only a new peak counts. */
static bool is_allowed(size_t bytes)
{
	size_t growth = bytes + BLOCK_OVERHEAD_BYTES, reusable = heap.peak_block_bytes - heap.block_bytes;

	return allowance_take(growth - earlier(reusable, growth));
}

static void *allocate_in_region(size_t bytes)
{
	char *block = heap.region + heap.region_bytes;

	heap.region_bytes += (bytes + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT;
	return block;
}

static void *allocate_block(size_t bytes)
{
	struct header *h = malloc(sizeof(*h) + bytes);

	if (!h)
		return nullptr;
	linked_list_prepend(&heap.blocks, &h->link);
	heap.block_bytes += bytes + BLOCK_OVERHEAD_BYTES;
	heap.peak_block_bytes = later(heap.peak_block_bytes, heap.block_bytes);
	return h + 1;
}

static bool is_in_region(const void *block)
{
	return (uintptr_t)block - (uintptr_t)heap.region < REGION_BYTES;
}

/* The space of a block in the region stays in use until the next reset. */
static void free_block(void *block, size_t bytes)
{
	struct header *h;

	if (!block || is_in_region(block))
		return;
	h = (struct header *)block - 1;
	linked_list_remove(&h->link);
	free(h);
	heap.block_bytes -= bytes + BLOCK_OVERHEAD_BYTES;
}

void *heap_resize(void *block, size_t old_bytes, size_t new_bytes)
{
	void *moved;

	if (!new_bytes) {
		free_block(block, old_bytes);
		return nullptr;
	}
	if (new_bytes <= old_bytes && is_in_region(block))
		return block;
	if (!has_room(new_bytes) || !is_allowed(new_bytes))
		return nullptr;
	moved = heap.mode == HEAP_BUILD ? allocate_in_region(new_bytes) : allocate_block(new_bytes);
	if (moved && block) {
		memcpy(moved, block, earlier(old_bytes, new_bytes));
		free_block(block, old_bytes);
	}
	return moved;
}
