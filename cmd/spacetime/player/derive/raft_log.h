/*
 * raft_log: derives roles and logs from the messages of Raft.
 *
 * The proofs rest on the paper's Log Matching property: a log with an entry of a given index and term also has all the entries
 * that precede it in any other log.  One acknowledgment therefore proves a whole prefix.
 */
#ifndef SPACETIME_PLAYER_RAFT_LOG_H
#define SPACETIME_PLAYER_RAFT_LOG_H

#include "cmd/spacetime/player/derive/replica.h"

bool raft_log_recognizes(const struct fieldset *);
void raft_log_sent(struct replica *src, const struct replica *dest, const struct fieldset *);
void raft_log_delivered(struct replica *dest, const struct fieldset *);

#endif
