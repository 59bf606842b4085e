/*
 * vote_warnings: logs why a node does not vote, or does not use its quorum options.
 *
 * Invariant: a warning about missing peers or about quorums appears at most once, and not in the first three seconds, in
 * which the other nodes may still be starting.
 */
#ifndef NODE_PAXOS_CLUSTER_WARNINGS_H
#define NODE_PAXOS_CLUSTER_WARNINGS_H

#include "cmd/paxos-node/state/voter.h"

#define PAXOS_FOUNDING_ADVICE "for a member that has never run, see --founding"

struct vote_warnings {
	const struct voter *voter;
	uint64_t started_ns;
	bool logged_waiting;
	bool logged_conflict;
};

/* Call this at the first step. */
void vote_warnings_init(struct vote_warnings *, const struct voter *);
/* Call this when the node has learned that it needs re-admission. */
void vote_warnings_log_readmission(const struct vote_warnings *);
/* Call this after each step. */
void vote_warnings_check(struct vote_warnings *);

#endif
