/*
 * pre_vote: a server first asks whether it could win an election (dissertation 9.6).
 *
 * Without it, a partitioned server increments its term with each timeout, and deposes a working leader when it returns.  A
 * pre-candidate requests votes for the next term without entering that term, and starts the election only with a majority.
 *
 * Invariant: a pre-vote promises nothing, so granting one changes neither the voter's term nor its vote.
 */
#ifndef RAFT_EXTENSIONS_PRE_VOTE_H
#define RAFT_EXTENSIONS_PRE_VOTE_H

#include "lib/core/raft/state/server.h"

struct raft_pre_vote {
	struct raft_server *server;
	uint64_t started_ns;            /* of the running pre-vote */
};

/* False if the option is off, or if the server needs no other vote. */
bool raft_pre_vote_is_needed(const struct raft_pre_vote *);
void raft_pre_vote_start(struct raft_pre_vote *);
void raft_pre_vote_receive_request(struct raft_pre_vote *, const struct raft_message *);
/* The reply comes from a member. */
void raft_pre_vote_receive_reply(struct raft_pre_vote *, struct raft_peer *, const struct raft_message *);

#endif
