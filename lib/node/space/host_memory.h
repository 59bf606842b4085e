/*
 * host_memory: the part of the budget that the host's other processes have taken.
 *
 * On a host, connections and Redis commands borrow the budget that the state does not use yet.  The node announces what it
 * needs through lib/base/os/headroom.h, and has less room while they are borrowing.  That header has its own meanings of
 * "headroom" and "claim", which no other module of space uses.
 *
 * Invariant: until the stored state is restored, the node announces at least as much as the previous process did.
 */
#ifndef NODE_SPACE_HOST_MEMORY_H
#define NODE_SPACE_HOST_MEMORY_H

#include "lib/node/space/context.h"

/* All zeros is a host that has taken nothing. */
struct host_memory {
	int64_t taken;
	int64_t held;                   /* the resident memory and the files; 0 unless the host is limited */
	bool is_loaded, is_restored;    /* the directory is loaded; its log is applied up to this index */
	uint64_t stored_index;
};

/* The node's use of its budget, as struct memory_account has it. */
struct budget_use { int64_t state, files, expected_peak; };

/* Call it when the directory is loaded. */
void host_memory_start(struct host_memory *, uint64_t last_index);
/* Announces the node's need, and measures `taken` and `held`.  Does nothing unless the host is limited. */
void host_memory_update(struct host_memory *, const struct space_context *, struct budget_use);

#endif
