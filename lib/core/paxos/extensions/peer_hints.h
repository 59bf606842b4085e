/*
 * peer_hints: uses what the transport knows about a peer, to detect a failure sooner and to avoid a false one.
 *
 * A closed connection starts an election without the timeout.  A long message that advances shows that its sender is running,
 * although the heartbeats wait behind it.  Hints only move timers, so safety does not depend on them.
 */
#ifndef PAXOS_EXTENSIONS_PEER_HINTS_H
#define PAXOS_EXTENSIONS_PEER_HINTS_H

#include "lib/core/paxos/state/server.h"

struct paxos_peer_hints {
	struct paxos_server *server;
	struct paxos_ballot down_ballot;        /* of the leader that was reported as down */
	uint64_t down_until_ns;
};

void paxos_hints_peer_down(struct paxos_peer_hints *, const char *name);
/* True for a message that the leader probably sent before it went down.  It must not postpone the election. */
bool paxos_hints_leader_is_down(const struct paxos_peer_hints *, const struct paxos_message *);

/* For the inputs of the same names. */
void paxos_hints_peer_sending(struct paxos_peer_hints *, const char *name);
void paxos_hints_peer_receiving(struct paxos_peer_hints *, const char *name);
void paxos_hints_promise_in_transit(struct paxos_peer_hints *, const char *name);

#endif
