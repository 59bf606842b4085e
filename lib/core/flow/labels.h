/*
 * labels: finds the messages of a lane by the subject of their label, in a time that does not depend on the other subjects.
 *
 * The lane of a dead peer can hold many thousands of messages, and each new message is looked up there first.
 *
 * Invariant: the messages with one subject are in one chain, in the order in which they were added.
 */
#ifndef FLOW_LABELS_H
#define FLOW_LABELS_H

#include "lib/core/flow/flow.h"

/* Part of a queued message. */
struct flow_labelled {
	struct flow_labelled *previous, *next;
	struct flow_label label;
	uint64_t queued_ns;
};

/* A hash table.  All zeros is an empty one, and an empty one holds no memory. */
struct flow_labels {
	struct flow_chain { struct flow_labelled *first, *last; } *chain;
	size_t chains, count;
};

/* Adding or removing an item without a subject has no effect.  A removed item loses its subject. */
void flow_labels_add(struct flow_labels *, struct flow_labelled *);
void flow_labels_remove(struct flow_labels *, struct flow_labelled *);
/* Returns the item of this subject that was added last, or nullptr. */
struct flow_labelled *flow_labels_last(const struct flow_labels *, uint64_t subject);
struct flow_transit flow_labels_find(const struct flow_labels *, uint64_t subject, uint64_t position);
/* True if an item of this subject that was queued at or after `since_ns` ends at this position. */
bool flow_labels_ends_at(const struct flow_labels *, uint64_t subject, uint64_t end, uint64_t since_ns);

#endif
