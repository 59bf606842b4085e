/* reclaim: see reclaim.h.  lib/node/keys/shrink.h describes the steps. */
#include "lib/node/reclaim.h"
#include "lib/base/os/allocator.h"
#include "lib/core/kit/knob.h"
#include "lib/node/keys/memory.h"
#include "lib/node/keys/shrink.h"
#include "lib/node/runtime.h"

#define PERIOD_NS KNOB(RECLAIM_PERIOD_NS, 1000000000)

void reclaim_turn(struct node *node)
{
	struct reclaim *reclaim = &node->reclaim;
	struct kv *kv = apply_keys(node->apply);

	if (!kv || (!reclaim->running && node->env.now_ns < reclaim->due_ns && !kv_has_many_gaps(kv)))
		return;
	reclaim->due_ns = node->env.now_ns + PERIOD_NS;
	if (!reclaim->running)
		kv_shrink_begin(kv);
	if (kv_shrink_step(kv)) {
		reclaim->running = true;
		node->repeat_turn = true;
		return;
	}
	/* The keys are not in malloc's heap, so this call is short. */
	if (reclaim->running)
		allocator_trim();
	node->repeat_turn |= reclaim->running && kv_has_many_gaps(kv);
	reclaim->running = false;
}

void reclaim_while_loading(struct node *node)
{
	struct kv *kv = apply_keys(node->apply);

	space_measure_memory(node->space);
	while (kv && kv_is_congested(kv)) {
		kv_shrink_begin(kv);
		while (kv_shrink_step(kv))
			continue;
	}
}

uint64_t reclaim_deadline(const struct node *node)
{
	const struct kv *kv = apply_keys(node->apply);

	if (!kv || !kv_can_shrink(kv))
		return UINT64_MAX;
	return node->reclaim.due_ns;
}
