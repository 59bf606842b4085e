/*
 * readmission: decides whether a server with a new directory may vote, and readmits one that has lost its directory.
 *
 * The paper does not cover the loss of stable storage.  Dissertation 3.8 requires that such a server is treated as another server
 * when it returns, and this extension does that by the changes of 4.1.  It prevents a second vote in one term, and the loss of
 * entries that a former directory has acknowledged.  state/identity.h defines incarnations.
 *
 * - A joiner reports its incarnation in each reply, and the entry that makes it a voter records that incarnation.
 * - An initial member with a new directory is unconfirmed: it neither votes nor counts for commitment.  It sends `hello` to
 *   all voters.  Each persists the incarnation, and then vouches for it unless it knows another.  The server is a voter for
 *   good once a majority, including itself, or all voters of a later configuration have vouched.  It keeps sending `hello`
 *   to the voters that have not replied.
 * - A server needs readmission if a peer or the configuration has another incarnation for its name.  The leader makes it a
 *   learner, by an entry that records the new incarnation and that a majority of the others commits.  The leader promotes
 *   it once it has caught up (membership.h).
 * - A voter with an empty log gives up its vote if a running cluster knows another incarnation.  It needs readmission too.
 * - No server vouches for a learner.  The learner may have been started with a longer list of initial members, which is its
 *   configuration until its log reaches the first change.  Such learners could otherwise form a majority of that list.  The reply
 *   is as for another incarnation, so an initial member that was removed before its first entry gives up its vote.
 *
 * Counting the server as soon as it has caught up would be unsafe.  Its predecessor's vote in a later term may still be in
 * flight, and could elect a leader that lacks what the new incarnation has helped to commit.  A candidate that has the entry
 * ignores that vote.  A candidate without the entry finds no majority, because a server that has committed the entry would have
 * to vote for a shorter log.  Readmission needs a majority without the server, so neither of two voters can readmit the other.
 *
 * With the option founding_wait_ns a majority is not enough, because two empty directories would vouch for each other.  The
 * server votes when all initial members have replied.  If some stay silent for the whole wait, it requests readmission if it
 * has seen a running cluster.  Otherwise it votes with the majority, unless wait_for_all is set or the shell postpones that.
 * With wait_for_all, a member that has lost its directory during the founding replies too, as long as it is empty.  That ends the
 * wait for it, but does not count for the majority.  Otherwise its readmission and the founding would wait for each other.
 *
 * Limits:
 * - A majority cannot know of a directory that none of its servers has seen.  Without the wait, suppose that n1 and n2 start,
 *   n1 loses its directory before n3 ever runs, and n1 returns while n2 is down.  Then n1 votes, and writes that n1 and n2
 *   have acknowledged may be lost.
 * - A readmitted server has lost its known incarnations, so it vouches for no initial member.
 * - A sole initial member has no server to ask.  If others have joined since, it must return as a joiner.
 */
#ifndef RAFT_EXTENSIONS_READMISSION_H
#define RAFT_EXTENSIONS_READMISSION_H

#include "lib/core/raft/state/server.h"

struct raft_readmission {
	struct raft_server *server;
	bool is_established;            /* a peer has shown that the cluster is running */
	bool is_postponed;              /* the shell suspects that a silent member holds data */
	bool has_no_later_members;      /* the shell knows that only the initial members exist */
	uint64_t started_ns;            /* of this server */
	uint64_t wait_ends_ns;          /* for the initial members that have not replied; 0: the wait has not started */
};

/* Call it in the first step. */
void raft_readmission_start(struct raft_readmission *);
/* Sends the hellos that are due. */
void raft_readmission_tick(struct raft_readmission *);

/* A message has shown that its sender belongs to a running cluster. */
void raft_readmission_note_established(struct raft_readmission *, const char *sender);
/* A candidate has requested a vote or a pre-vote. */
void raft_readmission_note_candidate(struct raft_readmission *, const char *candidate);

/* Returns true if a member requests its readmission. */
bool raft_readmission_receive_hello(struct raft_readmission *, const struct raft_message *);
void raft_readmission_receive_hello_reply(struct raft_readmission *, const struct raft_message *);

#endif
