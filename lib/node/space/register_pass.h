/*
 * register_pass: frees the segments that the old records of Paxos registers keep.
 *
 * The oldest record of a register keeps its segment and all later ones.  The driver rewrites some of the oldest records
 * whenever a segment ends.  To free space, a pass ends segments until it has moved all records that precede its start.
 *
 * Invariant: a moved record never uses the space of the next snapshot.
 */
#ifndef NODE_SPACE_REGISTER_PASS_H
#define NODE_SPACE_REGISTER_PASS_H

#include "lib/node/space/capacity.h"

struct register_pass;

struct register_pass *register_pass_new(const struct capacity *);
/* True if ending the segment helps to free at least this many bytes.  May start a new pass. */
bool register_pass_must_move(struct register_pass *, int64_t least);
/* True once after that function has requested a new segment for the oldest record. */
bool register_pass_take_move(struct register_pass *);
/* True if this old record may be written again.  `is_compacting`: see compaction_is_active. */
bool register_pass_may_move(const struct register_pass *, struct store_pos record, size_t bytes, bool is_compacting);
/* True while the old records of moved registers are kept, because the new ones are not durable yet. */
bool register_pass_is_moving(const struct register_pass *);

#endif
