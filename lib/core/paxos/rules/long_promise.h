/*
 * long_promise: how long an acceptor waits for a candidate to which it sends a long promise.
 *
 * A new ballot would restart the promise from its first part, so the acceptor delays other elections.  But the candidate may
 * be behind a slow link, or may have given up, while the other servers could elect a leader without it.  So the wait is
 * limited, in two stages:
 *
 * 1. After one period, the acceptor's election timer runs again.  The acceptor has the values, so it is the best candidate.
 * 2. After two periods, the acceptor also agrees to the pre-prepare of a rival.
 *
 * The promise is still sent, and counts if no quorum prefers another candidate.  The period doubles with each ballot that has
 * exceeded it, until there is a leader.  A promise of any length therefore arrives in the end.
 */
#ifndef PAXOS_RULES_LONG_PROMISE_H
#define PAXOS_RULES_LONG_PROMISE_H

#include "lib/core/paxos/state/server.h"

/* Resets the election timer for the sake of the promised ballot's candidate, during the first period. */
void paxos_wait_for_candidate(struct paxos_server *);
/* A long promise has advanced.  This server supports no rival for a while, unless it is the sender and two periods are over. */
void paxos_protect_long_promise(struct paxos_server *);

#endif
