/*
 * install_snapshot: the receiver of the InstallSnapshot RPC (Raft 7, Figure 13).
 *
 * The shell has the files and the state machine.  It writes the chunks that the core accepts, saves and loads the complete
 * snapshot (rules 5 and 8 of Figure 13), and then reports the result.
 *
 * Invariant: while a snapshot is loading, commit_index does not advance, so the snapshot stays newer than the applied state.
 */
#ifndef RAFT_RULES_INSTALL_SNAPSHOT_H
#define RAFT_RULES_INSTALL_SNAPSHOT_H

#include "lib/core/raft/state/server.h"

/* Unless the message is stale, the server must already be in the message's term, and not lead: see raft_accept_leader. */
void raft_receive_install_snapshot(struct raft_server *, const struct raft_message *);
/* The shell has loaded the snapshot.  The term and the vote stay.  Returns true if commit_index has advanced. */
bool raft_snapshot_installed(struct raft_server *, const struct raft_snapshot *, const struct raft_config *);
/* The shell cannot use the received bytes, so the transfer restarts. */
void raft_snapshot_failed(struct raft_server *);

#endif
