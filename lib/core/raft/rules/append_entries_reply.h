/*
 * append_entries_reply: how a leader updates nextIndex and matchIndex from a follower's reply (Raft 5.3).
 *
 * Replies can arrive late, repeated or out of order.  A late success never lowers match_index.  A late rejection can restart
 * the probing.
 *
 * Invariant: match_index grows only to an index that the follower has on stable storage.  Within a term, it decreases only if
 * the follower has lost its log or its directory.
 */
#ifndef RAFT_RULES_APPEND_ENTRIES_REPLY_H
#define RAFT_RULES_APPEND_ENTRIES_REPLY_H

#include "lib/core/raft/state/server.h"

/* The reply has the leader's current term.  These functions send nothing, so call raft_replicate afterwards. */
void raft_append_entries_succeeded(struct raft_server *, struct raft_peer *, const struct raft_message *reply);
void raft_append_entries_failed(struct raft_server *, struct raft_peer *, const struct raft_message *reply);

#endif
