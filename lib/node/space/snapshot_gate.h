/*
 * snapshot_gate: decides whether a snapshot fits, and when an abandoned one is tried again.  space.h describes the functions
 * that it has too, as space_snapshot_*.
 *
 * Invariant: a peer's snapshot that would exceed the memory is abandoned before it is loaded.
 */
#ifndef NODE_SPACE_SNAPSHOT_GATE_H
#define NODE_SPACE_SNAPSHOT_GATE_H

#include "lib/node/space/reports.h"

struct snapshot_gate;

struct snapshot_gate *snapshot_gate_new(struct capacity *, const struct reports *);
bool snapshot_gate_fits(const struct snapshot_gate *);
bool snapshot_gate_may_start(const struct snapshot_gate *);
bool snapshot_gate_is_blocked(const struct snapshot_gate *);
bool snapshot_gate_may_write(struct snapshot_gate *, uint64_t received, size_t bytes);
void snapshot_gate_ended(struct snapshot_gate *, uint64_t estimate, uint64_t bytes, bool complete);
/* True from an abandoned snapshot of a peer until a chunk is let through again. */
bool snapshot_gate_awaits_retry(const struct snapshot_gate *);
/* False if a chunk of the snapshot with this index has to be dropped. */
bool snapshot_gate_may_receive(struct snapshot_gate *, uint64_t index);

#endif
