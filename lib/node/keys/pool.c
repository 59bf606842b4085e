/*
 * pool: see pool.h.
 *
 * Slabs are cut from regions of the size of a huge page, and are aligned to their size.  So an object's address leads to
 * its slab, and objects need no header.
 *
 * Invariant: a slab is in at most one list.  Full slabs are in none, and vacant slabs have no valid header.
 */
#include "lib/node/keys/pool.h"
#include "lib/base/err.h"
#include "lib/node/keys/mapped.h"
#include "lib/node/keys/pool_sanitizer.h"

#include <assert.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>

enum {
	REGION_BYTES = 2 << 20,
	SMALL_REGIONS = 2,              /* the first regions have small pages, so that a small store stays small */
	HEADER_BYTES = 64,
	GRAIN_BITS = 4,                 /* sizes are multiples of 16 */
	PAGE_BYTES = 4096, MIB_BITS = 20,
	FILL_LEVELS = 16,               /* by which an evacuation orders the slabs */
	CLASS_BITS = 4,                 /* there are 16 classes from one power of two to the next */
};

/* a pool is fragmented if it has fewer live bytes than this per byte of its gaps, not counting the slack */
#define LIVE_PER_GAP KNOB(POOL_LIVE_PER_GAP, 2)

struct free_object {
	struct free_object *next;
};

struct slab {
	struct linked_node link;
	struct free_object *free;
	uint32_t object_bytes;
	uint32_t objects;
	uint32_t used_bytes;            /* the offset of the first object that was never allocated */
	uint32_t resident_bytes;        /* at least used_bytes; more if the slab was reused or has a huge page */
	bool is_sparse;
};

static_assert(sizeof(struct slab) <= HEADER_BYTES, "the objects start after the header");

struct pool_region {
	char *start;
	unsigned holes;                 /* one bit for each slab that is unmapped */
};

static bool uses_huge_pages, unmaps_purged;

/* --- Size classes --- */

/* The sizes of neighbouring classes differ by 2 to the power of the result. */
static unsigned step_bits(size_t bytes)
{
	unsigned top_bit = 31 - (unsigned)__builtin_clz((unsigned)(bytes - 1) | 1U << (GRAIN_BITS + CLASS_BITS));

	return top_bit - CLASS_BITS;
}

static size_t class_of(size_t bytes)
{
	unsigned bits = step_bits(bytes);

	return ((size_t)(bits - GRAIN_BITS) << CLASS_BITS) + ((bytes - 1) >> bits);
}

size_t pool_usable_bytes(size_t bytes)
{
	assert(bytes);
	if (bytes > POOL_OBJECT_BYTES_MAX)
		return bytes;
	return ((bytes - 1) | (((size_t)1 << step_bits(bytes)) - 1)) + 1;
}

static size_t capacity_of(size_t object_bytes)
{
	return (POOL_SLAB_BYTES - HEADER_BYTES) / object_bytes;
}

/* --- Regions --- */

static void *align_down(void *address, size_t alignment)
{
	return (char *)address - (uintptr_t)address % alignment;
}

static void make_writable(void *start, size_t bytes)
{
	if (mprotect(start, bytes, PROT_READ | PROT_WRITE))
		die_of_memory(bytes);
}

/* `ulimit -d` counts only writable memory, so it ignores the space for the alignment, and the slabs that are not in use yet. */
static char *map_region(void)
{
	size_t bytes = 2 * (size_t)REGION_BYTES;
	char *start = mmap(nullptr, bytes, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	char *region, *end;

	if (start == MAP_FAILED)
		die_of_memory(bytes);
	region = align_down(start + REGION_BYTES, REGION_BYTES);
	end = region + REGION_BYTES;
	(void)munmap(start, (size_t)(region - start));
	if (end < start + bytes)
		(void)munmap(end, (size_t)(start + bytes - end));
	ADD_ROOTS(region, REGION_BYTES);
	return region;
}

static void add_vacant(struct pool *pool, void *slab)
{
	MUST_RESERVE(pool->vacant.at, pool->vacant.room, pool->vacant.count + 1);
	pool->vacant.at[pool->vacant.count++] = slab;
}

static void add_empty(struct pool *pool, struct slab *slab)
{
	linked_list_prepend(&pool->empty, &slab->link);
	pool->empty_bytes += slab->resident_bytes;
}

void pool_use_huge_pages(bool on)
{
	uses_huge_pages = on;
}

void pool_unmap_purged(bool on)
{
	unmaps_purged = on;
}

/* The slabs of a huge page are resident from the start. */
static void add_region(struct pool *pool)
{
	char *region = map_region();
	bool is_small = pool->regions.count < SMALL_REGIONS, is_huge = !is_small && uses_huge_pages && !pool->evacuating;

	MUST_RESERVE(pool->regions.at, pool->regions.room, pool->regions.count + 1);
	pool->regions.at[pool->regions.count++] = (struct pool_region){ .start = region };
	if (is_huge || (!is_small && !unmaps_purged))
		make_writable(region, REGION_BYTES);
	if (is_small)
		(void)madvise(region, REGION_BYTES, MADV_NOHUGEPAGE);
	else if (is_huge)
		(void)madvise(region, REGION_BYTES, MADV_HUGEPAGE);
	for (size_t end = REGION_BYTES; end; end -= POOL_SLAB_BYTES) {
		struct slab *slab = (void *)(region + end - POOL_SLAB_BYTES);

		if (is_huge) {
			slab->resident_bytes = POOL_SLAB_BYTES;
			pool->resident_bytes += POOL_SLAB_BYTES;
			add_empty(pool, slab);
		} else {
			add_vacant(pool, slab);
		}
	}
}

static void unmap(void *start, size_t bytes)
{
	UNPOISON(start, bytes);
	(void)munmap(start, bytes);
}

/* Other mappings may lie in the holes. */
static void release_region(const struct pool_region *region)
{
	REMOVE_ROOTS(region->start, REGION_BYTES);
	if (!region->holes) {
		unmap(region->start, REGION_BYTES);
		return;
	}
	for (size_t i = 0; i < REGION_BYTES / POOL_SLAB_BYTES; i++)
		if (!(region->holes >> i & 1))
			unmap(region->start + i * POOL_SLAB_BYTES, POOL_SLAB_BYTES);
}

static void unmap_slab(struct pool *pool, struct slab *slab)
{
	struct pool_region *region = pool->regions.at;

	while (region->start != align_down(slab, REGION_BYTES))
		region++;
	region->holes |= 1U << ((char *)slab - region->start) / POOL_SLAB_BYTES;
	unmap(slab, POOL_SLAB_BYTES);
	if (region->holes != (1U << REGION_BYTES / POOL_SLAB_BYTES) - 1)
		return;
	release_region(region);
	*region = pool->regions.at[--pool->regions.count];
}

void pool_release(struct pool *pool)
{
	for (size_t i = 0; i < pool->regions.count; i++)
		release_region(&pool->regions.at[i]);
	free(pool->regions.at);
	free((void *)pool->vacant.at);
	*pool = (struct pool){};
}

/* --- Slabs --- */

static struct slab *take_empty(struct pool *pool)
{
	struct slab *slab = LINKED_FIRST(&pool->empty, struct slab, link);

	linked_list_remove(&slab->link);
	pool->empty_bytes -= slab->resident_bytes;
	return slab;
}

/* An evacuation prefers vacant slabs: a few objects in a reused slab would keep all its pages resident. */
static struct slab *take_unused(struct pool *pool)
{
	struct slab *slab;

	if (!pool->vacant.count && (pool->evacuating || !pool->empty.first))
		add_region(pool);
	if (!pool->vacant.count || (!pool->evacuating && pool->empty.first))
		return take_empty(pool);
	slab = pool->vacant.at[--pool->vacant.count];
	make_writable(slab, POOL_SLAB_BYTES);
	slab->resident_bytes = 0;
	return slab;
}

static void add_partial(struct pool *pool, struct slab *slab)
{
	linked_list_prepend(&pool->partial[class_of(slab->object_bytes)], &slab->link);
}

static struct slab *start_slab(struct pool *pool, size_t bytes)
{
	struct slab *slab = take_unused(pool);

	*slab = (struct slab){
		.object_bytes = (uint32_t)pool_usable_bytes(bytes),
		.used_bytes = HEADER_BYTES,
		.resident_bytes = slab->resident_bytes,
	};
	pool->class[class_of(bytes)].object_bytes = slab->object_bytes;
	POISON((char *)slab + HEADER_BYTES, POOL_SLAB_BYTES - HEADER_BYTES);
	add_partial(pool, slab);
	return slab;
}

static bool is_full(const struct slab *slab)
{
	return !slab->free && slab->used_bytes + slab->object_bytes > POOL_SLAB_BYTES;
}

/* --- Objects --- */

static void *take_object(struct pool *pool, struct slab *slab)
{
	struct free_object *object = slab->free;

	if (object) {
		UNPOISON(object, slab->object_bytes);
		slab->free = object->next;
		return object;
	}
	object = (void *)((char *)slab + slab->used_bytes);
	UNPOISON(object, slab->object_bytes);
	slab->used_bytes += slab->object_bytes;
	if (slab->used_bytes > slab->resident_bytes) {
		pool->resident_bytes += slab->used_bytes - slab->resident_bytes;
		slab->resident_bytes = slab->used_bytes;
	}
	return object;
}

static size_t *large_count_of(struct pool *pool, size_t bytes)
{
	return &pool->large_count[MIN(bytes >> MIB_BITS, POOL_LARGE_CLASSES - 1)];
}

/* The object's header may start another page. */
static size_t mapped_bytes(size_t bytes)
{
	return (bytes + HEADER_BYTES + PAGE_BYTES - 1) / PAGE_BYTES * PAGE_BYTES;
}

static void *alloc_large(struct pool *pool, size_t bytes)
{
	pool->large_bytes += mapped_bytes(bytes);
	++*large_count_of(pool, bytes);
	return mapped_alloc(bytes);
}

static void free_large(struct pool *pool, void *object, size_t bytes)
{
	pool->large_bytes -= mapped_bytes(bytes);
	--*large_count_of(pool, bytes);
	mapped_free(object);
}

void *pool_alloc(struct pool *pool, size_t bytes)
{
	struct slab *slab;
	void *object;

	assert(bytes);
	if (bytes > POOL_OBJECT_BYTES_MAX)
		return alloc_large(pool, bytes);
	slab = LINKED_FIRST(&pool->partial[class_of(bytes)], struct slab, link);
	if (!slab)
		slab = start_slab(pool, bytes);
	object = take_object(pool, slab);
	slab->objects++;
	pool->class[class_of(bytes)].objects++;
	pool->live_bytes += slab->object_bytes;
	if (is_full(slab))
		linked_list_remove(&slab->link);
	return object;
}

static void free_in_slab(struct pool *pool, struct slab *slab, struct free_object *object)
{
	assert(slab->objects);
	if (is_full(slab))
		add_partial(pool, slab);
	object->next = slab->free;
	slab->free = object;
	POISON(object, slab->object_bytes);
	pool->live_bytes -= slab->object_bytes;
	pool->class[class_of(slab->object_bytes)].objects--;
	slab->objects--;
	if (slab->objects)
		return;
	linked_list_remove(&slab->link);
	add_empty(pool, slab);
}

void pool_free(struct pool *pool, void *object, size_t bytes)
{
	if (bytes > POOL_OBJECT_BYTES_MAX)
		free_large(pool, object, bytes);
	else
		free_in_slab(pool, align_down(object, POOL_SLAB_BYTES), object);
}

size_t pool_gap_bytes(const struct pool *pool)
{
	return pool->resident_bytes - pool->live_bytes;
}

/* A class keeps the end of each slab, and free places for less than one slab. */
size_t pool_lasting_gap_bytes(const struct pool *pool)
{
	size_t bytes = 0;

	for (size_t i = 0; i < POOL_CLASSES; i++) {
		size_t objects = pool->class[i].objects, object_bytes = pool->class[i].object_bytes, capacity;

		if (!objects)
			continue;
		capacity = capacity_of(object_bytes);
		bytes += (objects / capacity + 1) * (POOL_SLAB_BYTES - capacity * object_bytes) +
			 MIN(objects * object_bytes / 3, POOL_SLAB_BYTES);
	}
	return bytes;
}

size_t pool_largest_bytes(const struct pool *pool)
{
	size_t mib = POOL_LARGE_CLASSES - 1;

	while (mib && !pool->large_count[mib])
		mib--;
	return mib << MIB_BITS;
}

size_t pool_object_bytes_max(const struct pool *pool)
{
	if (pool->large_bytes)
		return MIN(pool->large_bytes, pool_largest_bytes(pool) + ((size_t)1 << MIB_BITS));
	for (size_t i = POOL_CLASSES; i-- > 0;)
		if (pool->class[i].objects)
			return pool->class[i].object_bytes;
	return 0;
}

/* --- Returning memory --- */

static void vacate(struct pool *pool, struct slab *slab)
{
	/* Otherwise khugepaged would fill the gap again. */
	(void)madvise(align_down(slab, REGION_BYTES), REGION_BYTES, MADV_NOHUGEPAGE);
	(void)madvise(slab, POOL_SLAB_BYTES, MADV_DONTNEED);
	add_vacant(pool, slab);
}

bool pool_has_surplus(const struct pool *pool)
{
	return pool->empty_bytes > POOL_SLACK_BYTES + pool->live_bytes / 8;
}

bool pool_purge(struct pool *pool, size_t count)
{
	if (!pool->empty.first)
		return false;
	for (; count && pool->empty.first; count--) {
		struct slab *slab = take_empty(pool);

		pool->resident_bytes -= slab->resident_bytes;
		if (unmaps_purged)
			unmap_slab(pool, slab);
		else
			vacate(pool, slab);
	}
	return true;
}

/* An evacuation leaves gaps of at most a third of the live bytes, so it does not cause the next one. */
bool pool_is_fragmented(const struct pool *pool)
{
	size_t gap_bytes = pool->resident_bytes - pool->empty_bytes - pool->live_bytes;

	return gap_bytes > POOL_SLACK_BYTES + pool->live_bytes / LIVE_PER_GAP;
}

/* If a small class still has many gaps once no slab fits into the others, one more slab goes.  It fills all their gaps. */
static void choose_sparse(struct pool *pool, size_t class)
{
	size_t capacity = capacity_of(pool->class[class].object_bytes), tolerated_places = pool->class[class].objects / 3;
	struct linked_list *partial = &pool->partial[class];
	struct linked_list by_fill[FILL_LEVELS] = {};
	size_t free_places = 0;
	struct slab *slab;

	while ((slab = LINKED_FIRST(partial, struct slab, link))) {
		linked_list_remove(&slab->link);
		linked_list_prepend(&by_fill[(size_t)slab->objects * FILL_LEVELS / capacity], &slab->link);
		free_places += capacity - slab->objects;
	}
	for (size_t level = 0; level < FILL_LEVELS; level++) {
		while ((slab = LINKED_FIRST(&by_fill[level], struct slab, link))) {
			bool has_gaps = slab->objects * slab->object_bytes < slab->resident_bytes / 4 * 3;

			slab->is_sparse = free_places >= capacity || (has_gaps && free_places > tolerated_places);
			free_places -= slab->is_sparse ? MIN(capacity, free_places) : 0;
			linked_list_remove(&slab->link);
			linked_list_prepend(slab->is_sparse ? &pool->sparse : partial, &slab->link);
		}
	}
}

void pool_begin_evacuation(struct pool *pool)
{
	assert(!pool->evacuating);
	pool->evacuating = true;
	for (size_t i = 0; i < POOL_CLASSES; i++)
		if (pool->partial[i].first)
			choose_sparse(pool, i);
}

void *pool_move(struct pool *pool, void *object, size_t bytes)
{
	struct slab *slab = align_down(object, POOL_SLAB_BYTES);
	void *moved;

	if (bytes > POOL_OBJECT_BYTES_MAX || !slab->is_sparse)
		return object;
	moved = pool_alloc(pool, bytes);
	memcpy(moved, object, slab->object_bytes);
	free_in_slab(pool, slab, object);
	return moved;
}

void pool_end_evacuation(struct pool *pool)
{
	assert(pool->evacuating);
	pool->evacuating = false;
	while (pool->sparse.first) {
		struct slab *slab = LINKED_FIRST(&pool->sparse, struct slab, link);

		linked_list_remove(&slab->link);
		slab->is_sparse = false;
		add_partial(pool, slab);
	}
}
