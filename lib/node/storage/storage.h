/*
 * storage: appends records to the node's log, flushes them to the disk, and finds entries by their index.
 *
 * The log is a series of files, called segments.  A record is one line of the log: an entry (a replicated command), a
 * vote, or other state that must survive a crash.
 *
 * An append only copies the record to a buffer.  At the end of a turn (one pass of the event loop), storage_turn gives
 * the whole buffer to a worker thread, which writes it and calls fdatasync.  That is a flush.  The records that are
 * appended in the meantime share the next flush (group commit).  So each record goes through three states:
 *
 *     pending  --(flush starts)-->  in the running flush  --(fdatasync has returned)-->  durable
 *
 * The hooks flush_starting and flush_finished report the two transitions.  The outbox uses them to hold back
 * acknowledgments (outbox.h), and the protocol counts this node's copy of an entry only after the second (consensus.h).
 * The records that a start finds in the directory are durable too, because loading flushes them.  With --volatile there
 * is no disk: a flush succeeds immediately, and nothing survives the process.
 *
 * The node gives up entries in three ways.  lib/format/log/store.h lists what the store removes below that.
 * - The protocol replaces an entry with a leader's.  A leader has every committed entry, unless a majority was rolled back.  The
 *   node then exits before it replaces one that it knows to be committed (consensus/lineage.c, and each driver's diverge.c).
 * - A peer's snapshot replaces the log.  It holds only committed entries, and the same check precedes it.
 * - A durable snapshot of this node covers the entries (apply/snapshot_compact.c).  That includes a repair (apply/rewrite.h).
 *
 * Invariants:
 * - At most one flush runs at a time, and it covers exactly the records that were appended before it started.
 * - storage_records_durable <= storage_records, and storage_persisted <= storage_last_index.
 * - An entry that is truncated during a flush does not count as persisted when that flush finishes.
 * - The process exits if a flush fails.  A retry that succeeds would not prove that the first data reached the disk.
 */
#ifndef NODE_STORAGE_STORAGE_H
#define NODE_STORAGE_STORAGE_H

#include "lib/node/kit/env.h"

struct storage;

/* Storage calls each hook synchronously, in the loop's thread.  hooks.c connects them to the other modules. */
struct storage_hooks {
	/* A flush is about to start, and will cover every record that has been appended so far. */
	void (*flush_starting)(struct node *);
	/* That flush has succeeded.  `persisted` is the new value of storage_persisted. */
	void (*flush_finished)(struct node *, uint64_t persisted);
	/* The log has a new segment file.  Append the state that must outlive the older segments. */
	void (*segment_started)(struct node *);
	/* The periodic check has found the directory and its segments in place. */
	void (*directory_verified)(struct node *);
	/* A file is damaged.  This can be called during any read of an entry, so it may only take note. */
	void (*damage_found)(struct node *, const struct store_damage *);
};

struct storage *storage_new(const struct node_env *, const struct storage_hooks *);
void storage_free(struct storage *);
/* Closes the directory, and returns to the state after storage_new. */
void storage_clear(struct storage *);

/* Opens and locks the data directory.  Returns 0, or an error of the store. */
[[nodiscard]]
int storage_open(struct storage *, const struct store_options *, struct store_report *);
bool storage_is_open(const struct storage *);
/* Closes the directory without a flush.  It may be opened again, unless entries were loaded or appended. */
void storage_close(struct storage *);
/*
 * The open directory.  Other modules use it to replay the log, and to manage the snapshot files and the reserved space.
 * Only storage appends, flushes or drops records.
 */
struct store *storage_store(const struct storage *);

/* --- Loading: these register what the directory already has, and write nothing --- */

/* The log continues after this snapshot. */
void storage_load_snapshot(struct storage *, uint64_t index);
/* The entry that follows the last one is stored at this position. */
void storage_load_entry(struct storage *, uint64_t index, struct wire_text command, struct store_pos);
/* As storage_place_entry, for a record that is already durable. */
void storage_load_placed_entry(struct storage *, uint64_t index, struct wire_text command, struct store_pos);

/* --- Appending: all texts are copied --- */

/* Appends the concatenation of the parts as a record that is not an entry.  Returns its position. */
struct store_pos storage_append_record(struct storage *, const struct store_part *, size_t parts);
/* Appends a record that is given as one text, or as a number between two short texts. */
void storage_append_text(struct storage *, struct wire_text);
void storage_append_number(struct storage *, const char *before, uint64_t number, const char *after);
/* Appends the entry that follows the last one.  The part with the number `command` is the entry's command. */
void storage_append_entry(struct storage *, uint64_t index, const struct store_part *, size_t parts, size_t command);
/*
 * Makes an appended record the entry at `index`, which is the next entry or replaces one that is not applied.  Paxos
 * needs this, because it accepts entries out of order.
 */
void storage_place_entry(struct storage *, uint64_t index, struct wire_text command, struct store_pos);
/* Makes the next record start a new segment, so that all earlier records can be dropped later. */
void storage_end_segment(struct storage *);

/* Calls the hook segment_started now, so that no earlier copy of that state is needed.  Returns where the new one starts. */
struct store_pos storage_repeat_state(struct storage *);

/* --- Removing entries --- */

/* Removes the entries from this index on.  This writes nothing: the protocol's records imply it at the next start. */
void storage_truncate(struct storage *, uint64_t from);
/* Removes all entries, because a durable snapshot has replaced them.  The next entry is index + 1. */
void storage_reset(struct storage *, uint64_t index);
/* Removes the entries before `first`, and deletes their segments, except from the record at `keep` on, if that is set. */
void storage_compact(struct storage *, uint64_t first, struct store_pos keep);
/* Forgets the numbers of commands in those entries, except as far as storage_commands_between needs them for these indexes. */
void storage_compact_counts(struct storage *, const uint64_t *kept, size_t count);

/* --- Reading entries --- */

/* The range of the log.  An empty log has last = first - 1. */
uint64_t storage_first_index(const struct storage *);
uint64_t storage_last_index(const struct storage *);
/* The position of the oldest record that the entries after this index need.  Segment 0: there are none. */
struct store_pos storage_oldest_after(const struct storage *, uint64_t index);
/* The commands in the entries after + 1 .. upto, with each command of a batch.  For compacted entries it is an estimate. */
uint64_t storage_commands_between(const struct storage *, uint64_t after, uint64_t upto);
/*
 * Returns the command of an entry in that range, from the cache or the disk.  The text is valid until the next call to
 * storage.  Exits if the entry cannot be read.
 */
struct wire_text storage_entry(struct storage *, uint64_t index);
/* The same, but if the entry is damaged, this reports that and returns a null text. */
struct wire_text storage_entry_if_intact(struct storage *, uint64_t index);
/* The highest index for which that has happened, or 0. */
uint64_t storage_unreadable_index(const struct storage *);
/* As storage_entry, without reading the disk.  The text is nullptr if the entry is not in memory. */
struct wire_text storage_cached_entry(const struct storage *, uint64_t index);
/* Limits the cache.  Entries up to `applied` are evicted first, and those after storage_persisted never are. */
void storage_evict(struct storage *, uint64_t applied);

/* --- Flushing --- */

/* Call once per turn.  Starts a flush, or a step of preallocation, unless the worker is busy. */
void storage_turn(struct storage *);
/* Flushes the pending records in the calling thread, and calls no hook.  The worker must be idle. */
void storage_flush_blocking(struct storage *);

/*
 * The last index of the log when the last finished flush started, or that of a load or reset since; else 0.  For Raft,
 * the entries up to there are durable.  Paxos can replace such an entry, and so waits for durable records instead.
 */
uint64_t storage_persisted(const struct storage *);
/*
 * How many records, entries included, were appended since the directory was opened, and how many of them are durable.
 * To wait for a record, save the first number after appending it, and compare that with the second.
 */
uint64_t storage_records(const struct storage *);
uint64_t storage_records_durable(const struct storage *);
/* The size of the pending records, and the size of all records that were loaded or appended. */
size_t storage_pending_bytes(const struct storage *);
uint64_t storage_total_bytes(const struct storage *);
/* How many more records those would be without batches. */
uint64_t storage_saved_records(const struct storage *);
bool storage_is_flushing(const struct storage *);
/* True while the worker flushes or preallocates. */
bool storage_is_busy(const struct storage *);
/* True while another worker frees the blocks of a deleted file.  No flush waits for it, but storage_close must. */
bool storage_is_deleting(const struct storage *);
/* When that worker's running step started. */
uint64_t storage_deleting_since_ns(const struct storage *);
/* When the running job started.  The value stays valid after the job, until the next storage_turn. */
uint64_t storage_busy_since_ns(const struct storage *);

/* --- Scrubbing: storage_turn reads all files back from time to time --- */

/* Starts a pass now.  Returns the value of the counter `scrubs` after it. */
uint64_t storage_request_scrub(struct storage *);
/* True from that call until the pass is complete. */
bool storage_has_requested_scrub(const struct storage *);
uint64_t storage_scrub_deadline(const struct storage *);
/* True while a worker reads.  storage_close must wait for it. */
bool storage_is_scrubbing(const struct storage *);

/* --- Slow disks --- */

/* How long the last flush has taken, or the running job if that is longer. */
uint64_t storage_flush_time_ns(const struct storage *);

static inline bool storage_is_faster_than(const struct storage *storage, uint64_t ns)
{
	return storage_flush_time_ns(storage) < ns;
}

/* True if the worker has been busy for far longer than a flush usually takes. */
bool storage_is_hung(const struct storage *);
/* True if a leader must delay new writes.  `batch_bytes` counts those that it has accepted and not appended yet. */
bool storage_is_backlogged(const struct storage *, size_t batch_bytes);
/* True if so much is pending that the node must also drop its peers' messages. */
bool storage_is_overrun(const struct storage *);
/* True if the disk is hung or overrun.  Such a node must not start an election. */
bool storage_is_stuck(const struct storage *);

#endif
