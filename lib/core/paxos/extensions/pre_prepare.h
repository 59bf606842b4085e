/*
 * pre_prepare: a server checks that it could win before it starts phase 1.  This is Raft's pre-vote (dissertation 9.6).
 *
 * Without it, a server that is cut off keeps raising its ballot, and deposes the leader when it returns.  The request is a
 * `prepare` with the flag `pre`, and the reply is a `promise` or a `nack` with that flag.
 *
 * Invariant: such a request changes no promise, so safety does not depend on it.
 */
#ifndef PAXOS_EXTENSIONS_PRE_PREPARE_H
#define PAXOS_EXTENSIONS_PRE_PREPARE_H

#include "lib/core/paxos/state/server.h"

struct paxos_pre_prepare {
	struct paxos_server *server;
	uint64_t started_ns;
};

void paxos_pre_prepare_start(struct paxos_pre_prepare *);
/* Starts phase 1 if a quorum has agreed.  Call it on a pre-candidate after a flush, which can make a reply count. */
void paxos_pre_prepare_count(struct paxos_pre_prepare *);

void paxos_pre_prepare_receive_request(struct paxos_pre_prepare *, const struct paxos_message *);
void paxos_pre_prepare_receive_promise(struct paxos_pre_prepare *, struct paxos_peer *, const struct paxos_message *);
void paxos_pre_prepare_receive_nack(struct paxos_pre_prepare *, const struct paxos_message *);

#endif
