/*
 * progress: a leader's record of what one peer has accepted, and of the accept requests in flight to it.
 *
 * Slots are independent, so an acceptor may accept a request although an earlier one was lost.  Such a request stays in the
 * window, marked as acknowledged, until the gap before it has closed.
 *
 * Invariant: accepted_upto < next_slot, and each request in the window ends between the two.
 */
#ifndef PAXOS_STATE_PROGRESS_H
#define PAXOS_STATE_PROGRESS_H

#include "lib/core/paxos/state/server.h"

/* For a peer that a leader adds. */
void paxos_progress_start(const struct paxos_server *, struct paxos_peer *);
/* For each peer of a new leader. */
void paxos_progress_restart(const struct paxos_server *, struct paxos_peer *);
/* Discards all that the peer has acknowledged. */
void paxos_progress_clear(const struct paxos_server *, struct paxos_peer *);

/* A request for next_slot .. last was sent. */
void paxos_progress_sent(struct paxos_peer *, paxos_slot last, uint64_t bytes);
/* The peer has accepted these slots. */
void paxos_progress_acknowledge(struct paxos_peer *, paxos_slot first, paxos_slot last);
/* True if it is simpler to send so many bytes twice than to wait for them. */
bool paxos_is_cheap_to_resend(uint64_t bytes);
/* Treats the requests from this slot on as lost. */
void paxos_progress_rewind(struct paxos_peer *, paxos_slot);
/* Treats all requests as lost, and stops sending values until the peer replies. */
void paxos_progress_pause(struct paxos_peer *);

/* The peer has the values of all slots up to this one, including those from before this leadership. */
paxos_slot paxos_peer_complete_upto(const struct paxos_server *, const struct paxos_peer *);
/* True if it has not replied for an election timeout. */
bool paxos_peer_is_silent(const struct paxos_server *, const struct paxos_peer *);

/* A long message may delay the replies.  Its progress shows only that some process of that name is running. */
static inline uint64_t paxos_peer_alive_ns(const struct paxos_peer *p)
{
	return paxos_max(p->replied_ns, p->active_ns);
}

#endif
