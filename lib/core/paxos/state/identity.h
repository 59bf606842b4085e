/*
 * identity: decides whose votes count.  A vote is a promise or an acceptance.
 *
 * Section 2.2: an acceptor's votes must survive its crashes.  A server that has lost its disk is therefore another acceptor with
 * the same name.  Each data directory has a random number, its incarnation, which its replies carry.  The server that counts the
 * replies applies these rules:
 *
 * - If the configuration names an incarnation for the voter, only that incarnation counts.
 * - The initial configuration names none.  The first incarnation that takes part then counts, if it has proved to be the
 *   original of its name (extensions/readmission.h).
 * - Another implementation, which reports no incarnation, always counts.
 *
 * Invariant: an incarnation that counts by the second rule is on this server's stable storage before it counts.
 */
#ifndef PAXOS_STATE_IDENTITY_H
#define PAXOS_STATE_IDENTITY_H

#include "lib/core/paxos/state/config.h"
#include "lib/core/paxos/state/output.h"

/* --- This server --- */

static inline bool paxos_has_role(const struct paxos_server *s, enum paxos_roles role)
{
	return (s->options.roles & role) != 0;
}

static inline bool paxos_only_learns(const struct paxos_server *s)
{
	return !paxos_has_role(s, PAXOS_ACCEPTOR) && !paxos_has_role(s, PAXOS_PROPOSER);
}

static inline bool paxos_acts_as_acceptor(const struct paxos_server *s)
{
	return paxos_has_role(s, PAXOS_ACCEPTOR) || s->self.stands_in;
}

/* True for a member that may vote or has slots. */
static inline bool paxos_has_joined(const struct paxos_server *s)
{
	return (s->self.is_voter || s->self.is_learner) && (s->self.is_original || s->slots.last > 0);
}

/* A message that does not wait for the disk may claim only what would survive a crash. */
static inline bool paxos_is_durably_original(const struct paxos_server *s)
{
	return s->self.is_original && paxos_is_durable(s, s->self.original_record);
}

static inline uint64_t paxos_durable_epoch(const struct paxos_server *s)
{
	return paxos_is_durable(s, s->self.synced_record) ? s->self.synced_epoch : 0;
}

/* True if the configuration in force names this server's incarnation. */
bool paxos_self_is_named(const struct paxos_server *);
/* True if this server's vote counts in the latest configuration that lists it as a voter, or would count in an initial one. */
bool paxos_self_may_vote(const struct paxos_server *);
bool paxos_needs_readmission(const struct paxos_server *);
/* This server alone, if it is a voter of the configuration and its vote counts there.  Otherwise the empty set. */
paxos_member_set paxos_own_vote(const struct paxos_server *, const struct paxos_config *);

/* Adds to a promise whether it counts. */
void paxos_sign_vote(const struct paxos_server *, struct paxos_message *reply);
/* The same for an `accepted` message, which also reports this server's roles and epoch to the leader. */
void paxos_sign_accepted(const struct paxos_server *, struct paxos_message *reply);

/* --- Any server --- */

/* The rules above.  A null peer is this server. */
bool paxos_vote_counts(const struct paxos_server *, const struct paxos_peer *, const struct paxos_member *);
/* Records which incarnation has replied.  If it is a new one, the votes of the previous one are discarded. */
void paxos_identify_peer(struct paxos_server *, struct paxos_peer *, const struct paxos_message *reply);
/* True if the configuration in force or a pending one names this incarnation. */
bool paxos_incarnation_is_named(const struct paxos_server *, const char *name, uint64_t incarnation);

/* nullptr if no incarnation of this name has taken part. */
struct paxos_incarnation *paxos_incarnation_find(const struct paxos_server *, const char *name);
/* Sets the incarnation of a name, in memory only. */
struct paxos_incarnation *paxos_incarnation_set(struct paxos_server *, const char *name, uint64_t incarnation);
/* Sets and persists it. */
void paxos_incarnation_record(struct paxos_server *, const char *name, uint64_t incarnation);
/* Does so if it is the first incarnation of a voter for which a configuration names none. */
void paxos_incarnation_record_first(struct paxos_server *, const char *name, uint64_t incarnation);

#endif
