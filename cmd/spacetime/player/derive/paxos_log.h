/*
 * paxos_log: derives roles and logs from the messages of Multi-Paxos.
 *
 * A ballot has one value per slot, so an `accepted` message proves the values of the `accept` that it acknowledges.  Slots are
 * independent, and a log may have gaps.  A node never replaces a slot that it knows as chosen.
 */
#ifndef SPACETIME_PLAYER_PAXOS_LOG_H
#define SPACETIME_PLAYER_PAXOS_LOG_H

#include "cmd/spacetime/player/derive/replica.h"

bool paxos_log_recognizes(const struct fieldset *);
void paxos_log_sent(struct replica *src, const struct fieldset *);
void paxos_log_delivered(struct replica *dest, const struct fieldset *);

#endif
