/*
 * pool: a slab allocator (Bonwick 1994) for the records and their indexes, which returns memory in short steps.
 *
 * malloc keeps freed memory unless it is at the end of the heap, and malloc_trim blocks for as long as the whole heap
 * takes.  Neither can return a page that still has one live object.
 *
 * A slab holds objects of one size class.  A slab without objects is empty: it is still resident, and any class can
 * reuse it.  pool_purge returns its pages to the kernel, which makes it vacant.  During an evacuation, sparse slabs get
 * no new objects, and become empty as their owner passes each object to pool_move.
 *
 * Objects above POOL_OBJECT_BYTES_MAX are mapped one by one (mapped.h).  All objects are aligned
 * to 16 bytes.  The process exits if memory runs out.
 */
#ifndef KEYS_POOL_H
#define KEYS_POOL_H

#include "lib/core/kit/knob.h"
#include "lib/core/kit/linked.h"

#include <stddef.h>

enum {
	POOL_SLAB_BYTES = 256 << 10,
	POOL_OBJECT_BYTES_MAX = 32 << 10,
	POOL_CLASSES = 128,
	POOL_LARGE_CLASSES = 32,                /* of one MiB each */
};
/* unused memory up to this size is not worth returning */
#define POOL_SLACK_BYTES KNOB(POOL_SLACK_BYTES, 1 << 20)

/* All zero is an empty pool.  A pool that is in use cannot be copied. */
struct pool {
	struct linked_list partial[POOL_CLASSES];       /* the slabs that have objects and room for more */
	struct linked_list empty, sparse;
	struct { struct pool_region *at; size_t count, room; } regions;
	struct { void **at; size_t count, room; } vacant;
	size_t live_bytes;                      /* of the objects in slabs */
	size_t resident_bytes, empty_bytes;     /* of all slabs, and of the empty ones */
	struct { size_t objects, object_bytes; } class[POOL_CLASSES];
	size_t large_bytes;                     /* of the mapped objects, in whole pages */
	size_t large_count[POOL_LARGE_CLASSES];
	bool evacuating;
};

/* Makes all large pools of the process grow in huge pages, which are faster, but can take milliseconds each to fault in. */
void pool_use_huge_pages(bool);

/* Makes all pools of the process unmap the slabs that they purge, for a limit that counts mappings.  Each hole costs a mapping. */
void pool_unmap_purged(bool);

/* Unmaps the slabs.  The caller must have freed the objects above POOL_OBJECT_BYTES_MAX. */
void pool_release(struct pool *);

/* The usable size of an object that is allocated with this size. */
size_t pool_usable_bytes(size_t bytes);
[[nodiscard]]
void *pool_alloc(struct pool *, size_t bytes);
/* `bytes` is the allocated or the usable size, here and in pool_move. */
void pool_free(struct pool *, void *object, size_t bytes);

/* The resident bytes of slabs that no object uses. */
size_t pool_gap_bytes(const struct pool *);
/* An upper bound of those that remain after an evacuation and a purge.  It depends only on the live objects. */
size_t pool_lasting_gap_bytes(const struct pool *);
/* The size of the largest object, rounded down to a MiB. */
size_t pool_largest_bytes(const struct pool *);
/* An upper bound of that size. */
size_t pool_object_bytes_max(const struct pool *);

/* True if the empty slabs exceed the slack and an eighth of the live bytes.  A store that grows needs those. */
bool pool_has_surplus(const struct pool *);
/* Returns up to `count` empty slabs to the kernel.  False: there was none. */
bool pool_purge(struct pool *, size_t count);

/* True if an evacuation would free more than the slack and about a third of the memory. */
bool pool_is_fragmented(const struct pool *);
/* Chooses the sparsest slabs whose objects fit into the gaps of the others, so that the pool hardly grows meanwhile. */
void pool_begin_evacuation(struct pool *);
/* Returns the object's address, which is a new one if its slab is being evacuated. */
[[nodiscard]]
void *pool_move(struct pool *, void *object, size_t bytes);
/* The slabs that still have objects return to normal use. */
void pool_end_evacuation(struct pool *);

#endif
