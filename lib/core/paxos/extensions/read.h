/*
 * read: linearizable reads that need no slot (Raft dissertation 6.4).
 *
 * A leader may answer a batch of reads at its chosen_upto, once it has proved that no later leader existed when they arrived.
 * Either proof needs a phase 2 quorum, which intersects the phase 1 quorum of any later leader:
 *
 *     a confirmation   the quorum has replied to a numbered heartbeat that was sent after the reads arrived
 *     the lease        the quorum is still in its quiet period (check_quorum.h)
 *
 * The number travels in the message field `round`, and the kit uses that word too.  It is unrelated to a ballot's round.
 *
 * Invariant: no read is answered before all slots that phase 1 found are chosen.  An earlier leader may have chosen any of them.
 */
#ifndef PAXOS_EXTENSIONS_READ_H
#define PAXOS_EXTENSIONS_READ_H

#include "lib/core/kit/consensus/transfer.h"
#include "lib/core/paxos/state/server.h"

struct paxos_reads {
	struct paxos_server *server;
	const struct leader_transfer *transfer;
	struct read_batches batches;
};

/* --- The leader --- */

enum paxos_refusal paxos_read_request(struct paxos_reads *);
/* Call it when more slots are chosen, or more votes may count. */
void paxos_read_advance(struct paxos_reads *);
void paxos_read_receive_reply(struct paxos_reads *, struct paxos_peer *, const struct paxos_message *accepted);
/* Call it before the heartbeats, which then renew the lease. */
void paxos_read_heartbeat(struct paxos_reads *);
/* The leadership has ended. */
void paxos_read_abort(struct paxos_reads *);
/* True if the lease would answer a read at that time. */
bool paxos_read_is_local(const struct paxos_reads *, uint64_t now_ns);

/* --- An acceptor --- */

/* Repeats the heartbeat's number in the reply. */
void paxos_read_confirm_leader(const struct paxos_reads *, const struct paxos_message *heartbeat, struct paxos_message *reply);

#endif
