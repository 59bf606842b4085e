/*
 * recorder: appends the driver's records, and tracks which steps of the core are durable.
 *
 * Slots are written in any order, and registers have no slots.  So durability is measured in records, not by a log index.
 * The header of each module shows the records that it writes, and faultline-log(5) has all of them.
 *
 * Invariants:
 *   A step is reported as durable only after all of its records, and those of all earlier steps, are durable.
 *   A replaced record is retained until its replacement is durable.
 */
#ifndef NODE_PAXOS_STATE_RECORDER_H
#define NODE_PAXOS_STATE_RECORDER_H

#include "lib/node/protocol.h"

struct recorder {
	struct node *node;
	struct buf text;                /* the record that is being written */
	uint32_t segment;               /* the segment that recorder_end last wrote to */
	struct buf pending_steps;       /* a queue of the steps that are not durable, oldest first */
	struct store_pos durable_step_start;    /* of the last durable step: a record at or after it is durable */
	struct store_pos replaced;      /* the oldest record that was replaced since the last flush ended */
	struct store_pos replaced_before;       /* the same for the interval before that */
};

void recorder_init(struct recorder *, struct node *);
void recorder_release(struct recorder *);

/* Returns an empty buffer for the start of a record. */
static inline struct buf *recorder_begin(struct recorder *recorder)
{
	recorder->text.len = 0;
	return &recorder->text;
}

/* Each of these completes the record with the value, if any, and a closing brace, and appends it. */
void recorder_end(struct recorder *);
struct store_pos recorder_end_with_value(struct recorder *, struct wire_text value);

/* The record also becomes the next entry of the runtime's log.  This is inline because every write passes through it. */
static inline void recorder_end_as_entry(struct recorder *recorder, uint64_t index, struct wire_text value)
{
	struct store_part parts[] = { { recorder->text.at, recorder->text.len }, { value.p, value.len }, { "}", 1 } };

	node_append(recorder->node, index, parts, 3, 1);
}

/*
 * Call this after the last record of a step, with the step's number (paxos_out.record).  `start` is the value of
 * node_next_position before the step's records, or segment 0 if it has none.
 */
void recorder_add_step(struct recorder *, uint64_t step, struct store_pos start);
/* Call this after each flush.  Returns the last step that the flush has made durable, or 0. */
uint64_t recorder_flushed(struct recorder *);

/* Retains a replaced record until everything appended so far is durable.  Segment 0 means no record. */
void recorder_retain(struct recorder *, struct store_pos);
struct store_pos recorder_oldest_retained(const struct recorder *);

#endif
