/* budget: see budget.h */
#include "lib/node/kit/budget.h"
#include "lib/base/clock.h"
#include "lib/base/os/headroom.h"
#include "lib/base/os/thread.h"

enum {
	BASE_BYTES = 16 << 20,          /* the program, its stacks, and the buffers that it keeps */
	WORKER_BYTES = 2 * HELPER_THREAD_STACK_BYTES,   /* its stack, and the buffers that fill while it runs */
	STATE_PER_RESERVE = 4,
};

struct memory_limit budget_granted(const struct node_options *options)
{
	struct memory_limit limit = memory_limit();

	if (limit.counts_mappings && !options->lockstep)
		limit.bytes -= earlier((uint64_t)BUDGET_WORKERS * WORKER_BYTES, limit.bytes / 2);
	return limit;
}

void budget_detect(struct node_options *options)
{
	struct memory_limit *limit = &options->memory;

	if (!options->lockstep)
		headroom_open(true);
	if (limit->bytes || options->lockstep)
		return;
	*limit = budget_granted(options);
	if (limit->bytes == UINT64_MAX)
		limit->bytes = 0;
}

/* The unused pages of buffers and slabs do not shrink with the budget, and a limit that counts mappings counts them too. */
static uint64_t base_bytes(const struct node_options *options)
{
	uint64_t quarter = options->memory.bytes / 4;

	return earlier(BASE_BYTES, options->memory.counts_mappings ? 3 * quarter : quarter);
}

uint64_t budget_state_limit(const struct node_options *options)
{
	return (options->memory.bytes - base_bytes(options)) / (STATE_PER_RESERVE + 1) * STATE_PER_RESERVE;
}

uint64_t budget_reserve(const struct node_options *options)
{
	return options->memory.bytes - budget_state_limit(options);
}

uint64_t budget_used(const struct node_options *options, uint64_t state_bytes)
{
	return base_bytes(options) + state_bytes + state_bytes / STATE_PER_RESERVE;
}
