/*
 * verdict: the rules by which a client's write, or a peer's entries, fit.  They have no state, and use the last measurement.
 * They are skipped while far less is in flight than would fit: see space_is_scarce.
 *
 * Invariants, which verdict_of_write asserts for each write that it accepts:
 * - The write and its batch fit above the floor, and the write fits into the log of a quorum.
 * - A growing write leaves the next snapshot its space, and exceeds the room in memory by at most the margin.
 * - A low node accepts no growing write.
 */
#ifndef NODE_SPACE_VERDICT_H
#define NODE_SPACE_VERDICT_H

#include "lib/node/space/quorum.h"

/* By this node's disk alone; by its disk and its memory; by the quorum alone; and by all of them. */
enum space_verdict verdict_of_disk(const struct capacity *, struct space_batch, struct space_write);
enum space_verdict verdict_of_node(const struct capacity *, struct space_batch, struct space_write);
enum space_verdict verdict_of_quorum(const struct capacity *, const struct quorum *, struct space_batch, struct space_write);
enum space_verdict verdict_of_write(const struct capacity *, const struct quorum *, struct space_batch, struct space_write);
/* By the memory that a quorum has for the write's peak. */
enum space_verdict verdict_of_peers_memory(const struct capacity *, const struct quorum *, struct space_batch, struct space_write);

/* The headroom that a follower needs for that many bytes of entries, and whether it may store them. */
int64_t verdict_entries_cost(const struct capacity *, const struct reports *, size_t bytes);
bool verdict_entries_fit(const struct capacity *, const struct reports *, size_t bytes);

#endif
