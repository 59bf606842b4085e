/*
 * fencing: discards messages of an incarnation that has been replaced (state/identity.h).
 *
 * The messages that a server sent before it lost its disk may still be in flight.  Its next incarnation knows nothing of them:
 *
 * - It may use the same ballot.  So an acceptor records the incarnation of each proposer, and ignores any other one of that name
 *   unless a configuration names it.
 * - It may conclude from a reply to its hello that it is the original (readmission.h).  So a server that gave such a reply ignores
 *   the other incarnations of that name from then on.
 *
 * A hello can be late too.  In doubt, the server sends a challenge, which is a hello with a new nonce.  One incarnation runs at a
 * time, so the one that returns the nonce is at least as new as each one that sent a hello before.
 */
#ifndef PAXOS_EXTENSIONS_FENCING_H
#define PAXOS_EXTENSIONS_FENCING_H

#include "lib/core/paxos/state/server.h"

/* In the reply to a hello without a nonce. */
enum { PAXOS_NO_NONCE = 1 };

struct paxos_fencing {
	struct paxos_server *server;
	uint64_t last_nonce;
};

/* Call it for each message.  It may record the sender, or send a challenge. */
bool paxos_fencing_admits(struct paxos_fencing *, const struct paxos_message *);

/* This server has replied to a hello.  `may_have_voted` is what the reply reports. */
void paxos_fencing_hello_answered(struct paxos_fencing *, struct paxos_peer *, uint64_t incarnation, bool may_have_voted);
/* For a `hello_ok` that is addressed to this incarnation. */
void paxos_fencing_receive_hello_reply(struct paxos_peer *, const struct paxos_message *);

#endif
