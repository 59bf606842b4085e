/*
 * membership: a leader adds, promotes, readmits and removes servers.  state/config.h explains why any such change is safe.
 *
 * A server joins as a learner, and becomes a voter once it has caught up.  A voter that has lost its disk becomes a learner
 * again (readmission.h).  A removed server gets messages until it knows of its removal, so that it does not campaign.
 *
 * Invariant: a leader proposes a change only if no other is pending, and all slots that phase 1 found are chosen.  Its change is
 * therefore not void, and the table of peers stays small.
 */
#ifndef PAXOS_EXTENSIONS_MEMBERSHIP_H
#define PAXOS_EXTENSIONS_MEMBERSHIP_H

#include "lib/core/kit/consensus/transfer.h"
#include "lib/core/paxos/state/server.h"

struct paxos_membership {
	struct paxos_server *server;
	const struct leader_transfer *transfer;
};

enum paxos_refusal paxos_membership_join(struct paxos_membership *, const char *name);
enum paxos_refusal paxos_membership_leave(struct paxos_membership *, const char *name);

/* Call it after the rules have recorded the peer's `accepted` message. */
void paxos_membership_receive_reply(struct paxos_membership *, struct paxos_peer *, const struct paxos_message *);
/* Promotes a learner that has caught up, or demotes a voter that has lost its disk. */
void paxos_membership_adjust(struct paxos_membership *);
/* A leader whose own removal or demotion is chosen steps down. */
void paxos_membership_resign(struct paxos_membership *);

static inline bool paxos_membership_is_informed(const struct paxos_peer *p)
{
	return p->membership.removed_slot > 0 && p->chosen_upto >= p->membership.removed_slot;
}

/* Call it once per heartbeat.  True if the leader should stop trying to inform this removed server. */
bool paxos_membership_gives_up(const struct paxos_membership *, struct paxos_peer *);

/* --- The steps of any change --- */

enum paxos_refusal paxos_membership_may_change(const struct paxos_membership *);
/* A copy of the latest configuration, to be changed.  It states its quorums unless all servers use majorities. */
struct paxos_config paxos_membership_draft(const struct paxos_membership *);
/* Refuses a configuration whose running members lack a quorum or a proposer. */
enum paxos_refusal paxos_membership_check_available(struct paxos_membership *, const struct paxos_config *);
/*
 * Proposes the draft.  If a vote changes, `previous` is that member before the change.  If the quorums change, it is a member
 * without a name.  Both start an epoch.  Otherwise it is nullptr.
 */
enum paxos_refusal paxos_membership_propose(struct paxos_membership *, struct paxos_config *, const struct paxos_member *previous);

#endif
