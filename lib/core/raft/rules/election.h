/*
 * election: the rules of a candidate, from the election timeout to the start of its leadership (Raft 5.2).
 *
 * Invariants: a candidate counts a vote only in the term for which it was granted.  Its own vote is on stable storage before
 * its RequestVote RPCs leave.
 */
#ifndef RAFT_RULES_ELECTION_H
#define RAFT_RULES_ELECTION_H

#include "lib/core/raft/state/server.h"

/*
 * If the timeout has elapsed, the server forgets its leader.  Returns true if it must then start an election: step.c calls
 * raft_start_election, by default after a pre-vote.
 */
bool raft_election_timeout_elapses(struct raft_server *);
/* `is_transfer`: the leader has requested this election, and the voters may ignore their quiet period. */
void raft_start_election(struct raft_server *, bool is_transfer);
/* The reply comes from a member. */
void raft_receive_vote(struct raft_server *, struct raft_peer *, const struct raft_message *reply);

/* --- The parts that a pre-vote shares with an election --- */

/* Returns the request, with this server's current term and the end of its log. */
struct raft_message *raft_send_request_vote(struct raft_server *, const struct raft_peer *);
void raft_clear_votes(struct raft_server *);
void raft_record_vote(struct raft_peer *, const struct raft_message *reply);
bool raft_has_majority_of_votes(const struct raft_server *);

#endif
