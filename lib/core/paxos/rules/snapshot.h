/*
 * snapshot: compacts the log, and transfers the compacted slots in chunks.  The paper does not cover this.
 *
 * The receiver requests each chunk.  So a sender keeps no state, any server can be one, and a transfer survives a lost message or
 * a restart of the sender.  A transfer continues with the previous snapshot while the log reaches back to it.  Otherwise a slow
 * receiver would start again for ever (hashicorp/raft#212).
 *
 * Invariant: a snapshot replaces only chosen slots.  The later acceptances stay, because slots are independent.
 */
#ifndef PAXOS_RULES_SNAPSHOT_H
#define PAXOS_RULES_SNAPSHOT_H

#include "lib/core/paxos/state/server.h"

/* --- The sender --- */

/* The shell has written this snapshot, and dropped the slots before `first`. */
void paxos_compact(struct paxos_server *, const struct paxos_snapshot *, paxos_slot first);
/* Sends the first chunk. */
void paxos_send_snapshot(struct paxos_server *, const char *peer);
void paxos_receive_chunk_request(struct paxos_server *, const struct paxos_message *);

/* --- The receiver --- */

struct paxos_message *paxos_request_chunk(struct paxos_server *);
void paxos_receive_chunk(struct paxos_server *, const struct paxos_message *);
/* The shell reports one of these after the last chunk. */
void paxos_snapshot_installed(struct paxos_server *, const struct paxos_snapshot *, const struct paxos_config *);
void paxos_snapshot_failed(struct paxos_server *);

#endif
