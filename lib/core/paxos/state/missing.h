/*
 * missing: the timer for requesting chosen values that this server lacks.  rules/fetch.h sends the requests.
 *
 * The timeout doubles with each request that gets no reply, up to a limit.
 */
#ifndef PAXOS_STATE_MISSING_H
#define PAXOS_STATE_MISSING_H

#include "lib/core/paxos/state/server.h"

/* The values up to this slot may still be in flight from the leader, so a request waits for one round trip. */
void paxos_fetch_soon(struct paxos_server *, paxos_slot upto);
/* Requests them in the next tick.  A null source keeps the present one. */
void paxos_fetch_now(struct paxos_server *, paxos_slot upto, const char *source);

/* Some data has arrived from a server that has the values up to this slot. */
void paxos_fetch_advanced(struct paxos_server *, paxos_slot upto);
/* A request was sent. */
void paxos_fetch_schedule_retry(struct paxos_server *);
/* True if the timeout has reached its limit. */
bool paxos_fetch_is_stalled(const struct paxos_server *);

static inline bool paxos_fetch_is_scheduled(const struct paxos_server *s)
{
	return s->missing.request_ns != UINT64_MAX;
}

static inline void paxos_fetch_cancel(struct paxos_server *s)
{
	s->missing.request_ns = UINT64_MAX;
}

#endif
