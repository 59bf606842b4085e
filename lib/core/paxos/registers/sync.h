/*
 * sync: transfers registers to the voters of a new epoch, until epoch.h finds that they have enough.
 *
 * A voter starts with a probe.  The reply has a summary of the source's registers, and two flags: `complete` if the source is
 * synced, and `known` if it has the history.  If the summary equals the local one, the pages would change nothing, so the source
 * counts as read.  Otherwise:
 *
 * - A voter of the previous epoch reads all useful sources in parallel, because clients wait for it.
 * - A newcomer lacks most values, so it reads one source at a time, and waits a while for a synced one.  If a page is overdue it
 *   adds a second source, and continues with the one that delivers first.
 */
#ifndef PAXOS_REGISTERS_SYNC_H
#define PAXOS_REGISTERS_SYNC_H

#include "lib/core/paxos/registers/registers.h"

/* Another configuration is in force. */
void paxos_sync_config_chosen(struct paxos_registers *, uint64_t previous_epoch);
/* This server has started to act as an acceptor, so it may need the registers. */
void paxos_sync_resume(struct paxos_registers *);
void paxos_sync_tick(struct paxos_registers *);
/* Part of a long message has arrived from this server. */
void paxos_sync_source_is_sending(struct paxos_registers *, const char *name);

static inline uint64_t paxos_sync_deadline(const struct paxos_registers *r)
{
	return r->sync.probe_ns ? r->sync.probe_ns : UINT64_MAX;
}

void paxos_sync_receive_request(struct paxos_registers *, const struct paxos_message *);
void paxos_sync_receive_reply(struct paxos_registers *, const struct paxos_message *);

#endif
