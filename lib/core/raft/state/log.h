/*
 * log: the paper's log[], as far as the core needs it: each entry's term, and its approximate size.
 *
 * Terms never decrease along a log, so they are stored as one run per term.  Sizes are stored as a mark every 64 entries or
 * 64 KiB, and are interpolated between the marks.  That takes 16 bytes per 64 entries.
 *
 *	run     {first 0, term 0}  {first 1, term 1}  {first 7, term 4} ...
 *	mark    {index 1, 0 bytes} {index 65, 9120 bytes} ...       bytes before index
 *
 * Invariants: first <= last + 1, and mark[mark_first].index <= first.  run[0].first <= first - 1, because the consistency
 * check for the first entry needs the term of the compacted entry before it (Raft 7).
 */
#ifndef RAFT_STATE_LOG_H
#define RAFT_STATE_LOG_H

#include "lib/core/kit/memory.h"
#include "lib/core/raft/raft.h"

#include <assert.h>

/* Makes room for `need` elements.  A core cannot continue without memory. */
#define RAFT_RESERVE(array, room, need) do { \
	bool reserved = MEMORY_RESERVE(NULL, array, room, need); \
	assert(reserved); \
} while (0)

struct raft_run {
	raft_index first;
	raft_term term;
};

struct raft_mark {
	raft_index index;
	uint64_t bytes;                 /* of the entries before index, counted from any origin */
};

struct raft_log {
	raft_index first, last;
	uint64_t bytes;                 /* as a mark at last + 1 */
	struct raft_run *run;
	size_t runs, run_room;
	struct raft_mark *mark;
	size_t mark_first, mark_end, mark_room;
};

void raft_log_init(struct raft_log *);
void raft_log_release(struct raft_log *);

/* Makes this an empty log that starts after that entry. */
void raft_log_reset(struct raft_log *, raft_index, raft_term);
void raft_log_append(struct raft_log *, raft_term, uint32_t bytes);
void raft_log_truncate(struct raft_log *, raft_index from);
/* Deletes the entries before `first`, but keeps the term of the last of them. */
void raft_log_compact(struct raft_log *, raft_index first);

/* The index must be from first - 1 to last. */
raft_term raft_log_term(const struct raft_log *, raft_index);
/* Returns the first entry of the log that has the same term as this one. */
raft_index raft_log_run_first(const struct raft_log *, raft_index);
/* Returns the last entry up to this index that has no later term than this one, or first - 1. */
raft_index raft_log_last_upto(const struct raft_log *, raft_index, raft_term);

/* Returns the approximate size of these entries, including both ends. */
uint64_t raft_log_bytes(const struct raft_log *, raft_index from, raft_index to);
/* Returns the last entry of a message that starts at `from` and has about this size.  It precedes a mark, or ends the log. */
raft_index raft_log_cut(const struct raft_log *, raft_index from, uint64_t bytes);

#endif
