/*
 * snapshot: inside the kv module, a snapshot under way.
 *
 * Nothing but the leases, without the names of their locks, and the deletions is copied at its beginning.
 * Sessions are handed out from the oldest on, then keys in order; both
 * carry the index of their last change, which tells what is newer than the snapshot and so no part of it.  What is
 * about to change, is part of it, and was not handed out yet, is written to `early` first.
 */
#ifndef KEYS_SNAPSHOT_H
#define KEYS_SNAPSHOT_H

#include "lib/node/keys/record.h"
#include "lib/node/keys/session.h"
#include "lib/node/keys/table.h"

/* The lines of the locks, which follow all keys.  See lease_snapshot.c. */
struct lock_lines {
	struct lock_line *at;
	size_t count, written;
	struct buf endings;             /* of each unwritten line, the text after the lock's name */
	uint64_t copied_bytes;          /* the names of the locks that have ended */
};

struct snapshot {
	bool on;
	bool keys_done;
	bool has_overflowed;            /* `early` lacks a line: see memory.h */
	uint64_t index;                 /* what changed after it is no part */
	struct session *session;        /* the next to hand out; NULL: all were */
	struct buf key;                 /* the last one handed out; empty: none was */
	struct buf early;               /* lines */
	struct lock_lines locks;
	struct table started;           /* the records that snapshot_before_timer_start has written; no directory: none */
};

void snapshot_release(struct snapshot *);

/* Before a change of it, if a snapshot is on. */
void snapshot_before_record(struct kv *, const struct record *);
void snapshot_before_timer_start(struct kv *, struct record *);
void snapshot_before_session(void *kv, struct session *);

#endif
