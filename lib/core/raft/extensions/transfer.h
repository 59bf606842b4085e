/*
 * transfer: a leader hands its leadership to another voter (dissertation 3.10).
 *
 * Without it, a leader that has to stop leaves the cluster unavailable for an election timeout.  The leader refuses new
 * commands, brings the target up to date, and sends it TimeoutNow.  The target's election then deposes the leader.  If that
 * has not happened after an election timeout, the leader accepts commands again.
 *
 * Safety does not depend on any of this: a TimeoutNow that arrives late only causes an election.
 */
#ifndef RAFT_EXTENSIONS_TRANSFER_H
#define RAFT_EXTENSIONS_TRANSFER_H

#include "lib/core/kit/consensus/transfer.h"
#include "lib/core/raft/state/server.h"

struct raft_transfer {
	struct raft_server *server;
	struct leader_transfer state;
};

/* An empty name selects the most up-to-date voter. */
enum raft_refusal raft_transfer_start(struct raft_transfer *, const char *name);
/* Call it after a follower's progress.  It sends TimeoutNow once the target has the whole log. */
void raft_transfer_advance(struct raft_transfer *);
/* Repeats TimeoutNow, which may be lost. */
void raft_transfer_heartbeat(struct raft_transfer *);
/* These end the transfer as failed, if its time is up or its target is down. */
void raft_transfer_tick(struct raft_transfer *);
void raft_transfer_peer_down(struct raft_transfer *, const char *name);

/* For a leader that is about to step down: sends TimeoutNow to the most up-to-date voter, which saves an election timeout. */
void raft_transfer_nominate(struct raft_transfer *, const char *favorite);

/* Unless the message is stale, the server must already be in the message's term, and not lead. */
void raft_transfer_receive_timeout_now(struct raft_transfer *, const struct raft_message *);

#endif
