/*
 * commit: when a leader considers an entry committed (Raft 5.3 and 5.4.2), and when a server applies it.
 *
 * Invariant: every leader of a later term has each committed entry, so no two servers apply different entries at one index
 * (State Machine Safety).
 */
#ifndef RAFT_RULES_COMMIT_H
#define RAFT_RULES_COMMIT_H

#include "lib/core/raft/state/server.h"

/* For a leader.  Returns true if commit_index has advanced. */
bool raft_advance_commit_index(struct raft_server *);
/* For all servers, at the end of each step. */
void raft_apply_committed(struct raft_server *);

#endif
