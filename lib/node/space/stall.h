/*
 * stall: records that this node is stalled, and on what: entries that it has dropped, an entry that it does not apply,
 * or a peer's snapshot that it has abandoned.
 *
 * Invariant: the size of the dropped entries is that of the largest message since the log last advanced.
 */
#ifndef NODE_SPACE_STALL_H
#define NODE_SPACE_STALL_H

#include "lib/node/space/context.h"

/* A peer's message with entries. */
struct entries_cost {
	size_t len;
	size_t bytes;                   /* of its records */
	int64_t peak;
	bool is_judged;                 /* its sender has as little memory as this node, and holds the entries */
};

struct stall {
	bool dropping;                  /* the node has dropped entries, and has not accepted any since */
	bool avoids_peak;               /* because the memory is too small for their peak */
	struct entries_cost dropped;    /* the most that a message has needed since the log reached this index, in this epoch */
	uint64_t dropped_index, dropped_epoch;
	bool holds_entry;               /* the node does not apply the next entry: see replies.h */
	bool lacks_snapshot;            /* the node has abandoned a snapshot that a peer was sending */
	uint64_t lacks_since;           /* the applied index at that time */
	uint64_t too_large_index;       /* that snapshot would exceed the memory, so a retry is useless; else 0 */
};

static inline bool stall_is_active(const struct stall *s)
{
	return s->dropping || s->holds_entry || s->lacks_snapshot;
}

/* True if one entry or snapshot is too large for the memory. */
static inline bool stall_is_for_memory(const struct stall *s)
{
	return s->avoids_peak || s->holds_entry || s->too_large_index;
}

/* A message with entries has arrived while the log ends at this index. */
void stall_note_entries(struct stall *, uint64_t last_index, uint64_t epoch, struct entries_cost);
void stall_set_dropping(struct stall *, bool lacks_room, bool avoids_peak);
void stall_set_holding(struct stall *, bool holds_entry);
void stall_forget_entries(struct stall *);
/* The peer's snapshot with this index exceeds the memory. */
void stall_note_too_large(struct stall *, uint64_t index);
/* The peer's snapshot with this index was completed or abandoned. */
void stall_note_snapshot(struct stall *, uint64_t index, bool complete, uint64_t applied);
/* A node that leads, or has applied further entries, no longer lacks the snapshot. */
void stall_note_progress(struct stall *, uint64_t applied, bool leads);

#endif
