/*
 * fault_spans: finds the spans that a heal, a resume or a death ends, without a search through all spans.
 *
 * Each span of a fault is listed once for each way in which it can end.  Ending a list empties it, so the total time is linear.
 */
#ifndef SPACETIME_FAULT_SPANS_H
#define SPACETIME_FAULT_SPANS_H

#include "lib/core/kit/index.h"
#include "cmd/spacetime/spacetime.h"

/* Indexes into the model's spans. */
struct span_list {
	size_t *span;
	uint32_t count, room;
};

struct node_spans {
	struct span_list pause, skew, disk;
};

/* All zero is empty.  The memory belongs to the model.  A list may include spans that have already ended in another way. */
struct fault_spans {
	struct span_list all, network;
	struct node_spans of_lane[SPACETIME_LANES_MAX];
	struct numbering ids;
	struct span_list *of_id;        /* by the number of the id */
	uint32_t id_room;
	struct span_list ended;         /* in the order in which they have ended */
};

struct lane;

/* Lists the model's latest span, whose id must be set. */
void fault_spans_add(struct spacetime *);
void fault_spans_end_all(struct spacetime *, uint64_t at);
/* Ends the fault with this id, or all faults of the network if the id is 0. */
void fault_spans_heal(struct spacetime *, uint64_t id, uint64_t at);
/* `kind` is SPAN_PAUSE, SPAN_SKEW or SPAN_DISK. */
void fault_spans_end_on_lane(struct spacetime *, const struct lane *, unsigned kind, uint64_t at);

#endif
