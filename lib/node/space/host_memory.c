/* host_memory: see host_memory.h. */
#include "lib/node/space/host_memory.h"
#include "lib/base/os/headroom.h"

#include <sys/param.h>

enum { SMALL_STATE_RESERVE_BYTES = 48 << 20 };

void host_memory_start(struct host_memory *h, uint64_t last_index)
{
	h->is_loaded = true;
	h->stored_index = last_index;
}

/* Returns the memory that the node holds or can still get. */
static int64_t announce(struct host_memory *h, const struct space_context *ctx, uint64_t needed_bytes)
{
	struct headroom_claim claim = { .needed_bytes = needed_bytes, .held_bytes = (uint64_t)h->held };

	if (h->is_loaded && apply_index(ctx->apply) >= MIN(h->stored_index, storage_last_index(ctx->storage)))
		h->is_restored = true;
	if (!h->is_restored)
		claim.needed_bytes = MAX(claim.needed_bytes, headroom_get_claim().needed_bytes);
	headroom_set_claim(claim);
	return (int64_t)MAX(claim.needed_bytes, claim.held_bytes) + headroom_measure(HEADROOM_DATA);
}

void host_memory_update(struct host_memory *h, const struct space_context *ctx, struct budget_use use)
{
	int64_t budget = (int64_t)ctx->env->options->memory.bytes, reserve, needed_reserve, available;

	if (!headroom_is_limited())
		return;
	reserve = (int64_t)budget_reserve(ctx->env->options);
	/* A small state needs little of a large budget reserve, and other programs in the cgroup may use the rest. */
	needed_reserve = MIN(reserve, MAX(SMALL_STATE_RESERVE_BYTES, use.state / 2));
	h->held = (int64_t)headroom_resident_bytes() + use.files;
	available = announce(h, ctx, (uint64_t)MIN(use.state + use.files + use.expected_peak / 2 * 3 + needed_reserve, budget));
	h->taken = MAX(budget - (reserve - needed_reserve) - available, 0);
}
