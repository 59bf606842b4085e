/*
 * membership: adds and removes one server at a time (dissertation 4.1 and 4.2).
 *
 * If a configuration changed by several servers, the old and the new one could have disjoint majorities, and elect two leaders
 * in one term.  With a single change, any two majorities overlap.  A new server starts as a learner, which does not count in
 * majorities, so that it cannot stop commitment while it catches up.
 *
 * Invariant: a leader appends a configuration only after the previous one, and an entry of its own term, are committed.
 * Without the second condition, two leaders could start changes that do not see each other (Ongaro, "bug in single-server
 * membership changes", 2015).
 */
#ifndef RAFT_EXTENSIONS_MEMBERSHIP_H
#define RAFT_EXTENSIONS_MEMBERSHIP_H

#include "lib/core/kit/consensus/transfer.h"
#include "lib/core/raft/state/server.h"

/* The rounds of a learner and the removal of a server are in its struct raft_peer. */
struct raft_membership {
	struct raft_server *server;
	const struct leader_transfer *transfer;
};

enum raft_refusal raft_membership_join(struct raft_membership *, const char *name);
enum raft_refusal raft_membership_leave(struct raft_membership *, const char *name);

/* Call it after a successful reply to AppendEntries. */
void raft_membership_catch_up(struct raft_membership *, struct raft_peer *);
/* If a change is possible now, promotes a learner that has caught up, or demotes a voter that has lost its directory. */
void raft_membership_adjust(struct raft_membership *);

/* True if this leader is not a voter, and that is committed. */
bool raft_membership_must_resign(const struct raft_membership *);
/* True if a removed server has the entry that removed it, and has been sent its commitment. */
bool raft_membership_is_informed(const struct raft_peer *);
/* Counts a heartbeat.  Returns true if the peer is a removed server that the leader has tried to inform for long enough. */
bool raft_membership_gives_up(const struct raft_membership *, struct raft_peer *);

#endif
