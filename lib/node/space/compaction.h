/*
 * compaction: frees disk space while it is short.  It drops the old log, takes snapshots early and ends segments.  It also
 * refills the reserve file.
 *
 * Invariant: the reserve file never grows into the space of the next snapshot.
 */
#ifndef NODE_SPACE_COMPACTION_H
#define NODE_SPACE_COMPACTION_H

#include "lib/node/space/admit.h"
#include "lib/node/space/followers.h"
#include "lib/node/space/register_pass.h"
#include "lib/node/space/snapshot_gate.h"

struct compaction;

struct compaction *compaction_new(struct capacity *, const struct admit *, const struct snapshot_gate *, struct followers *,
				  struct register_pass *);
/* Call once per turn, before the measurement. */
void compaction_snapshot_while_it_fits(struct compaction *);
/* Call once per turn, after the measurement.  False if the node is exhausted. */
bool compaction_turn(struct compaction *);
/* True if the last turn has found space short. */
bool compaction_is_short(const struct compaction *);
/* The same, or a segment that was ended early has no durable successor yet. */
bool compaction_is_active(const struct compaction *);

#endif
