/*
 * transfer: a leader hands its leadership to another voter (Raft dissertation 3.10).
 *
 * The leader refuses new commands, waits until the target has all slots, and sends it `prepare_now`.  The target starts phase 1
 * immediately, and its higher ballot deposes the leader.  If that has not happened after an election timeout, the leader accepts
 * commands again.
 *
 * Safety does not depend on any of this: a `prepare_now` that arrives late only causes another ballot.
 */
#ifndef PAXOS_EXTENSIONS_TRANSFER_H
#define PAXOS_EXTENSIONS_TRANSFER_H

#include "lib/core/kit/consensus/transfer.h"
#include "lib/core/paxos/state/server.h"

struct paxos_transfer {
	struct paxos_server *server;
	struct leader_transfer state;
};

/* An empty name selects paxos_transfer_best_target. */
enum paxos_refusal paxos_transfer_start(struct paxos_transfer *, const char *name);
/* Call it after a peer's progress.  It notifies the target once that has all slots. */
void paxos_transfer_advance(struct paxos_transfer *);
/* Repeats the notification, which may be lost. */
void paxos_transfer_heartbeat(struct paxos_transfer *);
/* These end the transfer as failed, if its time is up or its target is down. */
void paxos_transfer_tick(struct paxos_transfer *);
void paxos_transfer_peer_down(struct paxos_transfer *, const char *name);

/* The running voter that may lead and has accepted the most, or nullptr.  The favorite counts as running, and wins a tie. */
const struct paxos_peer *paxos_transfer_best_target(const struct paxos_server *, const char *favorite);
/* Steps down immediately.  A successor, unless it is nullptr, is notified first, which saves an election timeout. */
void paxos_transfer_resign(struct paxos_server *, const struct paxos_peer *successor);

void paxos_transfer_receive_prepare_now(struct paxos_transfer *, const struct paxos_message *);

#endif
