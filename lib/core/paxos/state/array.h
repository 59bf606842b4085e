/* array: the kit's growing arrays, for a core that aborts if memory runs out. */
#ifndef PAXOS_STATE_ARRAY_H
#define PAXOS_STATE_ARRAY_H

#include "lib/core/kit/memory.h"

#include <assert.h>

static inline void paxos_require_memory(bool is_allocated)
{
	assert(is_allocated);
	(void)is_allocated;
}

/* Makes room for `need` elements. */
#define PAXOS_RESERVE(memory, array, room, need) paxos_require_memory(MEMORY_RESERVE(memory, array, room, need))

/* Adds an uninitialized element to a struct with the fields item, count and room, and returns its address. */
#define PAXOS_APPEND(memory, list) \
	(PAXOS_RESERVE(memory, (list).item, (list).room, (list).count + 1), &(list).item[(list).count++])

#endif
