/*
 * append_entries: the receiver of the AppendEntries RPC (Raft 5.3).
 *
 * The consistency check of rule 2 is the induction step of the Log Matching Property: if two logs have an entry with the same
 * index and term, they are identical up to that entry.
 *
 * Invariants: only entries that conflict with the current leader's are deleted, however late a message is.  A successful reply
 * leaves only after its entries are on stable storage.
 */
#ifndef RAFT_RULES_APPEND_ENTRIES_H
#define RAFT_RULES_APPEND_ENTRIES_H

#include "lib/core/raft/state/server.h"

/* Unless the message is stale, the server must already be in the message's term, and not lead: see raft_accept_leader. */
void raft_receive_append_entries(struct raft_server *, const struct raft_message *);

#endif
