/*
 * config: the configurations in the log.  A configuration lists the servers, and which of them are acceptors (voters).
 *
 * Section 3: the log decides its own membership, so a new configuration is proposed and chosen like any command.  A configuration
 * that is chosen in slot k is in force from slot k + 1.  The paper delays that by a window of slots.  Here a leader may propose
 * any number of slots ahead, because it declares slots chosen only in order.  A configuration that is accepted but not known as
 * chosen is pending.
 *
 * A configuration's version is one more than that of the configuration from which it was made.  If it is chosen after any other
 * one, it is void, and all servers treat it as a no-op.  That can happen: one leader proposes a change in slot s + 1, the next
 * misses it and gets another change chosen in slot s, and a third finds the first change and must propose it again.
 * Stored configurations may have no version, which counts as 0.  They may follow each other, but not one that has a version.
 *
 * A candidate needs a phase 1 quorum of the configuration in force and of each pending one that it finds.  Then only one value
 * is chosen in a slot s.  Let C be the configuration of s, chosen in slot k < s, and first in ballot b:
 *
 * - A candidate above b that does not know k as chosen has a quorum of the configuration of k.  By P2c it finds C there.  So
 *   it also collects a quorum of C, and the paper's proof holds for s within C.
 * - A leader that itself proposes C in k, after all slots that it found, needs no promises from C.  A lower ballot that had chosen
 *   anything in s would have chosen C in k, and the leader would have found that.
 * - A leader that does not know C proposes for s under another configuration, but cannot declare s chosen before k.
 *
 * Invariant: the entries are ordered by slot.  They reach back as far as a snapshot may need them.
 */
#ifndef PAXOS_STATE_CONFIG_H
#define PAXOS_STATE_CONFIG_H

#include "lib/core/paxos/state/server.h"

static inline const struct paxos_config_entry *paxos_entry_in_force(const struct paxos_server *s)
{
	return &s->configs.entry[s->configs.in_force];
}

/* That of the first slot that is not chosen. */
static inline const struct paxos_config *paxos_config_in_force(const struct paxos_server *s)
{
	return paxos_entry_in_force(s)->config;
}

static inline const struct paxos_config *paxos_config_last(const struct paxos_server *s)
{
	return s->configs.entry[s->configs.count - 1].config;
}

static inline bool paxos_config_is_pending(const struct paxos_server *s)
{
	return s->configs.in_force + 1 < s->configs.count;
}

/* The last slot that the configuration in force certainly decides. */
static inline paxos_slot paxos_config_last_slot(const struct paxos_server *s)
{
	return paxos_config_is_pending(s) ? s->configs.entry[s->configs.in_force + 1].slot : s->slots.last;
}

/* Each change of the voters or the quorums starts an epoch. */
static inline uint64_t paxos_epoch(const struct paxos_server *s)
{
	return paxos_config_in_force(s)->epoch;
}

const struct paxos_member *paxos_config_find(const struct paxos_config *, const char *name);

/* These slots have new values, which replace any configurations there.  nullptr: no-ops. */
void paxos_configs_accept(struct paxos_server *, paxos_slot first, uint32_t count, const struct paxos_value *values);
/* Puts the pending configurations up to chosen_upto in force. */
void paxos_configs_choose(struct paxos_server *);
/* Before the first step: replaces all configurations. */
void paxos_configs_reset(struct paxos_server *, paxos_slot, const struct paxos_config *);
/* Replaces the configurations up to this slot by that of a received snapshot. */
void paxos_configs_install(struct paxos_server *, paxos_slot, const struct paxos_config *);
/* Frees the configurations that are superseded at this slot. */
void paxos_configs_compact(struct paxos_server *, paxos_slot);
void paxos_configs_release(struct paxos_server *);

#endif
