/*
 * progress: a leader's knowledge of one follower's log, and the state of the replication to it.
 *
 *     RAFT_PROBE      The leader does not know where the logs agree.  It sends one message with entries, and waits.
 *     RAFT_REPLICATE  It sends entries without waiting, so next_index runs ahead of match_index by the messages in flight.
 *     RAFT_SNAPSHOT   The follower needs entries that are compacted.
 *
 * Invariant: the window `inflight` is empty, except in RAFT_REPLICATE.
 */
#ifndef RAFT_STATE_PROGRESS_H
#define RAFT_STATE_PROGRESS_H

#include "lib/core/raft/state/server.h"

/* Forgets all that is known of the peer's log. */
void raft_progress_reset(const struct raft_server *, struct raft_peer *);
/* Does that for all peers, at the start of a term. */
void raft_progress_start_term(struct raft_server *);
/* Resets the progress if the peer replies from another directory than before.  Returns false if the reply must be ignored. */
bool raft_progress_set_incarnation(const struct raft_server *, struct raft_peer *, uint64_t incarnation);

/* Changes the state, and forgets the messages in flight. */
void raft_progress_enter(const struct raft_server *, struct raft_peer *, enum raft_progress_state, raft_index next_index);
/* Sends no more entries until the follower replies to a heartbeat. */
void raft_progress_pause(const struct raft_server *, struct raft_peer *);

/* True if the peer has not replied for an election timeout. */
static inline bool raft_peer_is_silent(const struct raft_server *s, const struct raft_peer *p)
{
	return s->now_ns >= p->replied_ns + s->options.election_min_ns;
}

/* A long message can delay the replies.  Its progress shows only that some process of that name is running. */
static inline uint64_t raft_peer_contact_ns(const struct raft_peer *p)
{
	return p->replied_ns > p->active_ns ? p->replied_ns : p->active_ns;
}

#endif
