/*
 * arena: many small objects that never move, cut from a few large blocks of a `struct memory`, which frees them.
 */
#ifndef HISTORY_ARENA_H
#define HISTORY_ARENA_H

#include "lib/core/kit/memory.h"

/* All zero is an empty arena. */
struct arena {
	char *block;                    /* the newest */
	size_t used, bytes;             /* of that block */
};

/* Returns bytes that are not zeroed, or nullptr if memory runs out.  `align` is 1 or 8. */
void *arena_take(struct arena *, struct memory *, size_t bytes, size_t align);

#endif
