/* scratch: memory below a thread's stack pointer, which the tracer borrows for the arguments of an injected call. */
#ifndef SIMTIME_SCRATCH_H
#define SIMTIME_SCRATCH_H

#include "cmd/simtime/tracer/tracer.h"

struct remote_scratch {
	uint64_t at;
	size_t bytes;
	char saved[SCRATCH_BYTES_MAX];
};

/* Saves the memory, and fills it from `from`. */
void scratch_borrow(struct thread *, struct remote_scratch *, const void *from, size_t bytes);
/* Copies the memory to `to`, and restores it. */
void scratch_restore(struct thread *, const struct remote_scratch *, void *to);
/* Adds `base` to each argument that has its POINTER_ARG bit set. */
void scratch_relocate(struct call *, unsigned pointer_args, uint64_t base);

#endif
