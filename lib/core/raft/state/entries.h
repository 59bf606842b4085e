/*
 * entries: the changes of a server's log.  Each keeps the configurations and the indexes consistent with the log, and
 * tells the shell what to write to stable storage.
 *
 * Invariants: a committed entry is never truncated.  A step appends at most once, because its output describes one append.
 */
#ifndef RAFT_STATE_ENTRIES_H
#define RAFT_STATE_ENTRIES_H

#include "lib/core/raft/state/server.h"

/* A leader appends these entries with its current term. */
void raft_entries_append_commands(struct raft_server *, const struct raft_entry *, uint32_t count);
/* These two return false, without a change, if the log is full or the step has already appended. */
bool raft_entries_append_noop(struct raft_server *);
bool raft_entries_append_config(struct raft_server *, const struct raft_config *);

/* A follower appends the message's entries, except the first `skipped`. */
void raft_entries_append_received(struct raft_server *, const struct raft_message *, uint32_t skipped);

void raft_entries_truncate(struct raft_server *, raft_index from);
/* True if the log has the last entry that the snapshot includes. */
bool raft_entries_continue(const struct raft_server *, const struct raft_snapshot *);
/* Replaces the log by an empty one that starts after the snapshot. */
void raft_entries_discard(struct raft_server *, const struct raft_snapshot *);

/* Raises commit_index.  Returns false, without a change, while a received snapshot is loading: it must stay the newer state. */
bool raft_entries_commit(struct raft_server *, raft_index);

/* The shell reports that the log up to this index is on stable storage. */
void raft_entries_persisted(struct raft_server *, raft_index);
/* The shell reports that it has taken this snapshot, and has deleted the entries before `first_index`. */
void raft_entries_compacted(struct raft_server *, const struct raft_snapshot *, raft_index first_index);
/* Makes this the current snapshot, which is on stable storage. */
void raft_entries_set_snapshot(struct raft_server *, const struct raft_snapshot *);

#endif
