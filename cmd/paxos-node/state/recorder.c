/* See recorder.h. */
#include "cmd/paxos-node/state/recorder.h"

#include <assert.h>

struct pending_step {
	uint64_t number;
	uint64_t records;               /* the step is durable once this many records are */
	struct store_pos start;
};

void recorder_init(struct recorder *recorder, struct node *node)
{
	*recorder = (struct recorder){ .node = node };
}

void recorder_release(struct recorder *recorder)
{
	buf_release(&recorder->text);
	buf_release(&recorder->pending_steps);
}

struct store_pos recorder_end_with_value(struct recorder *recorder, struct wire_text value)
{
	struct store_part parts[] = { { recorder->text.at, recorder->text.len }, { value.p, value.len }, { "}", 1 } };

	assert(recorder->text.len > 0);
	return node_record(recorder->node, parts, 3);
}

void recorder_end(struct recorder *recorder)
{
	struct store_pos pos = recorder_end_with_value(recorder, wire_text_of(""));

	recorder->segment = pos.segment;
}

void recorder_add_step(struct recorder *recorder, uint64_t step, struct store_pos start)
{
	struct pending_step pending = { .number = step, .records = node_records(recorder->node), .start = start };

	assert(step > 0);
	buf_add(&recorder->pending_steps, &pending, sizeof(pending));
}

uint64_t recorder_flushed(struct recorder *recorder)
{
	uint64_t durable_records = node_records_durable(recorder->node);
	uint64_t durable_step = 0;

	while (recorder->pending_steps.len) {
		struct pending_step pending;

		memcpy(&pending, recorder->pending_steps.at, sizeof(pending));
		if (pending.records > durable_records)
			break;
		assert(pending.number > durable_step);
		durable_step = pending.number;
		if (pending.start.segment)
			recorder->durable_step_start = pending.start;
		buf_drop(&recorder->pending_steps, sizeof(pending));
	}
	/* Without pending records there may be no further flush, so the old segments must be released now. */
	if (durable_records < node_records(recorder->node))
		recorder->replaced_before = recorder->replaced;
	else
		recorder->replaced_before = (struct store_pos){};
	recorder->replaced = (struct store_pos){};
	return durable_step;
}

void recorder_retain(struct recorder *recorder, struct store_pos pos)
{
	recorder->replaced = store_pos_older(recorder->replaced, pos);
}

struct store_pos recorder_oldest_retained(const struct recorder *recorder)
{
	return store_pos_older(recorder->replaced, recorder->replaced_before);
}
