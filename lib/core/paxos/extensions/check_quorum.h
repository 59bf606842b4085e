/*
 * check_quorum: a leader stays only while it reaches a quorum, and is protected while it does (Raft dissertation 6.2 and 4.2.3).
 *
 * A leader without a quorum can get nothing chosen, so it steps down, and its clients look for another.  An acceptor refuses
 * prepare requests during the quiet period after a message from its leader.  That keeps a server with a bad link from deposing
 * the leader, and it is the basis of the read lease (read.h).  Refusing a request is always safe.
 */
#ifndef PAXOS_EXTENSIONS_CHECK_QUORUM_H
#define PAXOS_EXTENSIONS_CHECK_QUORUM_H

#include "lib/core/paxos/state/server.h"

bool paxos_check_quorum_has_failed(const struct paxos_server *);
bool paxos_check_quorum_protects_leader(const struct paxos_server *, const struct paxos_message *prepare);

#endif
