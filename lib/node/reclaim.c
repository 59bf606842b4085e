/* reclaim: see reclaim.h.  lib/node/keys/shrink.h describes the steps. */
#include "lib/node/reclaim.h"
#include "lib/base/clock.h"
#include "lib/base/os/allocator.h"
#include "lib/core/kit/knob.h"
#include "lib/node/keys/memory.h"
#include "lib/node/keys/shrink.h"
#include "lib/node/runtime.h"

#define PERIOD_NS KNOB(RECLAIM_PERIOD_NS, 1000000000)

enum {
	LARGE_BYTES = 32 << 10,         /* of a buffer */
	BUSY_BYTES = 4 << 20,           /* of input per period */
	KEPT_BYTES = 32 << 20,
	SPARE_BYTES_MIN = 8 * KEPT_BYTES,
};

/* --- The heap --- */

void reclaim_set_up_heap(void)
{
	allocator_stay_small(LARGE_BYTES);
}

/* The budget does not count the gaps in the heap.  Under a limit on mappings, not even a trim would return them. */
static bool has_spare_memory(const struct node *node)
{
	const struct memory_limit *limit = &node->env.options->memory;

	return !limit->bytes || (!limit->counts_mappings && node->counters.memory.spare_bytes >= later(SPARE_BYTES_MIN, limit->bytes / 4));
}

static void tune_heap(struct node *node)
{
	struct reclaim *reclaim = &node->reclaim;
	bool is_busy = node->counters.bytes_in - reclaim->busy_bytes_in >= BUSY_BYTES, kept = reclaim->keeps_buffers;

	if (!is_busy && node->env.now_ns - reclaim->busy_ns < PERIOD_NS)
		return;
	reclaim->busy_ns = node->env.now_ns;
	reclaim->busy_bytes_in = node->counters.bytes_in;
	reclaim->keeps_buffers = is_busy && has_spare_memory(node);
	if (reclaim->keeps_buffers && !kept)
		allocator_keep(KEPT_BYTES);
	if (!reclaim->keeps_buffers && kept) {
		allocator_stay_small(LARGE_BYTES);
		allocator_trim();
		reclaim->has_kept_buffers = true;
	} else if (reclaim->has_kept_buffers && !has_spare_memory(node)) {
		/* malloc still puts large buffers into the gaps of the grown heap, and `free` does not return their pages. */
		allocator_trim();
	}
}

/* --- The store --- */

static void shrink_store(struct node *node)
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

void reclaim_turn(struct node *node)
{
	tune_heap(node);
	shrink_store(node);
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

	if (node->reclaim.keeps_buffers)
		return node->reclaim.busy_ns + PERIOD_NS;
	if (!kv || !kv_can_shrink(kv))
		return UINT64_MAX;
	return node->reclaim.due_ns;
}
