/*
 * epoch: decides when a server may vote on registers after a change of the voters.  sync.h transfers the registers.
 *
 * No log orders a register's ballots with such a change.  So each change starts an epoch, and an acceptor votes only for proposers
 * of its own epoch.  It must first be synced, which means that it has all that the earlier epochs chose.  For that it merges the
 * registers of one synced server, or else those of several sources that are in the new epoch, and so vote in the old one no more:
 *
 * - The sources intersect each phase 2 quorum of the old epoch, so one of them has each value that this epoch chose.
 * - They intersect each phase 1 quorum too, so the server inherits the promise of each ballot that has proposed.  Otherwise the
 *   new epoch could choose a value in a lower ballot, and a stray acceptance would later replace it.
 * - One of them was synced in the old epoch, so it has the history: all that was chosen before.  A leader starts no change
 *   before a phase 2 quorum is synced, so such a source exists.
 *
 * A chosen value therefore survives, even if all voters that chose it leave one by one, or one of them loses its disk.
 */
#ifndef PAXOS_REGISTERS_EPOCH_H
#define PAXOS_REGISTERS_EPOCH_H

#include "lib/core/paxos/registers/registers.h"
#include "lib/core/paxos/state/config.h"

bool paxos_is_synced(const struct paxos_server *);
/* True if this server was synced in the previous epoch, and is not in the present one. */
bool paxos_has_history(const struct paxos_server *);
/* True if it did not vote on registers in the previous epoch, so that it lacks most values. */
bool paxos_is_newcomer(const struct paxos_server *);

/* Call it when the configuration in force has a new epoch. */
void paxos_epoch_start(struct paxos_registers *);
/* Makes the server synced if its sources so far are enough. */
void paxos_epoch_review(struct paxos_registers *);

/* Merges the registers of a `sync_ok` into the table. */
void paxos_epoch_merge(struct paxos_registers *, const struct paxos_message *);
/* True if the sender of this `sync_ok` would bring the server closer to being synced. */
bool paxos_epoch_needs_source(const struct paxos_registers *, const struct paxos_message *);
/* The server has merged all registers that the sender had at a time when these two flags were true of the sender. */
void paxos_epoch_count_source(struct paxos_registers *, const struct paxos_message *, bool is_synced, bool has_history);

#endif
