/*
 * send_snapshot: the InstallSnapshot RPCs that a leader sends (Raft 7).
 *
 * One chunk is in flight at a time.  The reply states how many bytes the follower has, so a transfer resumes after a loss or
 * a restart of either server.  A transfer of the previous snapshot continues for as long as the log reaches back to it.
 * Otherwise a follower that is slower than the leader's snapshots would restart for ever (hashicorp/raft#212).
 *
 * A reply does not name its snapshot, so a late one can make the leader continue at a wrong offset, or finish too early.  The
 * follower then corrects the offset, or rejects the next AppendEntries.
 */
#ifndef RAFT_RULES_SEND_SNAPSHOT_H
#define RAFT_RULES_SEND_SNAPSHOT_H

#include "lib/core/raft/state/server.h"

/* Starts or resumes the transfer. */
void raft_send_snapshot(struct raft_server *, struct raft_peer *);
/* Sends the chunk in flight again if its reply is overdue. */
void raft_retry_snapshot(struct raft_server *, struct raft_peer *);
/* The reply has the leader's current term.  Returns true if the transfer is complete, and entries can follow. */
bool raft_receive_snapshot_reply(struct raft_server *, struct raft_peer *, const struct raft_message *reply);

#endif
