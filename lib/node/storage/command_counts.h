/*
 * command_counts: how many commands the log has up to each entry.  Only a batch (keys/batch.h) has more than one.
 *
 * The totals start anywhere, so only their differences have a meaning.
 *
 * Invariant: the points are in the order of their indexes, and each batch in the log has one.
 */
#ifndef NODE_STORAGE_COMMAND_COUNTS_H
#define NODE_STORAGE_COMMAND_COUNTS_H

#include <stddef.h>
#include <stdint.h>

/* All zeros is a log without batches. */
struct command_counts {
	struct count_point {
		uint64_t index;
		uint64_t extra;         /* commands minus entries, up to and including this entry */
	} *point;
	size_t count, room;
};

void command_counts_release(struct command_counts *);

/* The entry at this index is new, or has replaced another. */
void command_counts_set(struct command_counts *, uint64_t index, uint32_t commands);
void command_counts_truncate(struct command_counts *, uint64_t from);
/* Afterwards, the totals before first - 1 are exact only at the indexes in `kept`.  The others may be too low. */
void command_counts_compact(struct command_counts *, uint64_t first, const uint64_t *kept, size_t kept_count);

uint64_t command_counts_total(const struct command_counts *, uint64_t index);

#endif
