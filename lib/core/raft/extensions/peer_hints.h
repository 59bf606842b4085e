/*
 * peer_hints: uses the network's reports on a peer in addition to timeouts.  The paper and the dissertation have no such
 * reports; these refine the failure detection of section 5.2.
 *
 * Without the report that a leader is down, each crash costs a whole election timeout.  Without the report that a long
 * message is advancing, a slow link delays the heartbeats, and a working leader is deposed.
 *
 * Invariant: a hint changes only timers and the flow of messages, so a wrong one costs at most an election.
 */
#ifndef RAFT_EXTENSIONS_PEER_HINTS_H
#define RAFT_EXTENSIONS_PEER_HINTS_H

#include "lib/core/raft/state/server.h"

struct raft_peer_hints {
	struct raft_server *server;
	raft_term down_term;            /* its leader was reported down; 0: none was */
	uint64_t down_until_ns;         /* until then, that leader's messages are assumed to be older than the report */
};

void raft_hints_peer_down(struct raft_peer_hints *, const char *name);
/* Part of a long message has arrived from the peer. */
void raft_hints_peer_sending(struct raft_peer_hints *, const char *name);
/* The peer has acknowledged part of a long message. */
void raft_hints_peer_receiving(struct raft_peer_hints *, const char *name);

/* True if this message of a leader must not postpone the election. */
bool raft_hints_leader_is_down(const struct raft_peer_hints *, const struct raft_message *);

#endif
