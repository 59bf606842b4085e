/* scratch: see scratch.h. */
#include "cmd/simtime/tracer/scratch.h"
#include "lib/base/err.h"

#include <assert.h>

enum { RED_ZONE_BYTES = 256 };          /* the program may use this much below its stack pointer */

void scratch_borrow(struct thread *t, struct remote_scratch *scratch, const void *from, size_t bytes)
{
	assert(bytes <= sizeof(scratch->saved));
	scratch->at = (registers_stack_pointer(&t->regs) - RED_ZONE_BYTES - bytes) & ~UINT64_C(15);
	scratch->bytes = bytes;
	if (tracee_read(t, scratch->at, scratch->saved, bytes) && tracee_poke(t, scratch->at, from, bytes))
		return;
	if (!tracee_was_killed(t))
		die(EXIT_SYSTEM, "thread %d has no room on its stack for a look at its descriptors", t->id);
}

void scratch_restore(struct thread *t, const struct remote_scratch *scratch, void *to)
{
	tracee_read(t, scratch->at, to, scratch->bytes);
	tracee_poke(t, scratch->at, scratch->saved, scratch->bytes);
}

void scratch_relocate(struct call *c, unsigned pointer_args, uint64_t base)
{
	for (unsigned i = 0; i < sizeof(c->args) / sizeof(*c->args); i++)
		if (pointer_args & POINTER_ARG(i))
			c->args[i] += base;
}
