/*
 * replication: decides when a leader sends which of its proposals to each peer.  Safety does not depend on the timing.
 *
 * Section 3: a slot need not be chosen before the next one is proposed.  The leader sends as much as the peer's window allows,
 * and waits neither for replies nor for its own disk.  It does not send the slots that were chosen before its election: a peer
 * that lacks those requests them (fetch.h).
 *
 * A probe is an accept request without values.  The peer acknowledges its slots, or reports the first one that it lacks.  Each
 * heartbeat probes the slots in flight, and so detects a lost request or reply.
 */
#ifndef PAXOS_RULES_REPLICATION_H
#define PAXOS_RULES_REPLICATION_H

#include "lib/core/paxos/state/server.h"

/* Sends the first messages of a new leader. */
void paxos_start_replication(struct paxos_server *);
void paxos_replicate(struct paxos_server *, struct paxos_peer *);
void paxos_replicate_all(struct paxos_server *);
/* The peer has reported this slot as missing.  0: it has reported none. */
void paxos_resend_missing(struct paxos_server *, struct paxos_peer *, paxos_slot);

/* Sends only the ballot and chosen_upto. */
void paxos_send_chosen(struct paxos_server *, struct paxos_peer *);
void paxos_send_heartbeat(struct paxos_server *, struct paxos_peer *);

static inline void paxos_schedule_heartbeat(struct paxos_server *s)
{
	s->leadership.heartbeat_ns = s->now_ns + s->options.heartbeat_ns;
}

/* The peer gets the slots from this one on without requesting them.  UINT64_MAX: it gets none at present. */
paxos_slot paxos_first_replicated_slot(const struct paxos_server *, const struct paxos_peer *);

#endif
