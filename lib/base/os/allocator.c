/* allocator: see allocator.h */
#include "lib/base/os/allocator.h"
#include "lib/base/err.h"

#include <stdlib.h>

#ifdef __GLIBC__

#include <malloc.h>

enum { TOP_PAD_DEFAULT = 128 << 10, MMAP_MAX_DEFAULT = 65536 };

void allocator_trim(void)
{
	malloc_trim(0);
}

void allocator_stay_small(int large_bytes)
{
	mallopt(M_ARENA_MAX, 1);
	mallopt(M_MMAP_THRESHOLD, large_bytes);
	mallopt(M_TRIM_THRESHOLD, large_bytes);
}

void allocator_keep(int kept_bytes)
{
	mallopt(M_MMAP_THRESHOLD, kept_bytes / 2);
	mallopt(M_TRIM_THRESHOLD, kept_bytes);
}

void allocator_start_large_steps(int step_bytes)
{
	mallopt(M_TOP_PAD, step_bytes);
	/* malloc maps large blocks one by one unless the heap has room for them, so the first step is forced. */
	mallopt(M_MMAP_MAX, 0);
	free(must_malloc((size_t)step_bytes));
	mallopt(M_MMAP_MAX, MMAP_MAX_DEFAULT);
}

void allocator_stop_large_steps(void)
{
	mallopt(M_TOP_PAD, TOP_PAD_DEFAULT);
}

#else

void allocator_trim(void)
{
}

void allocator_stay_small(int large_bytes)
{
	(void)large_bytes;
}

void allocator_keep(int kept_bytes)
{
	(void)kept_bytes;
}

void allocator_start_large_steps(int step_bytes)
{
	(void)step_bytes;
}

void allocator_stop_large_steps(void)
{
}

#endif
