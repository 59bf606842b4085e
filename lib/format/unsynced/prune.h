/*
 * prune: finds the records of a journal that no longer affect what a crash can leave.
 *
 * A journal is emptied only when everything is flushed.  One unflushed name therefore keeps all appends to a log in it, and
 * the ext4 model would replay them for each seed.
 */
#ifndef UNSYNCED_PRUNE_H
#define UNSYNCED_PRUNE_H

#include "lib/format/unsynced/inside.h"

/* Compares the time of a write or truncation with that of the file's previous one. */
enum tick { TICK_UNKNOWN, TICK_SAME, TICK_NEW };

struct pruned {
	const struct record *r;
	enum tick tick;
	bool is_dropped;
	bool precedes_dropped;          /* a later record of its file is dropped */
	struct pruned *older;           /* of the same file; a flush counts from its start */
};

/* The caller sets `r` in the order of the journal, and zeroes the rest.  No flush has failed. */
void prune_records(struct pruned *, size_t count);

#endif
