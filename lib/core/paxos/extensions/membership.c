/* membership: see membership.h. */
#include "lib/core/paxos/extensions/membership.h"
#include "lib/core/paxos/extensions/transfer.h"
#include "lib/core/paxos/rules/election.h"
#include "lib/core/paxos/rules/phase2.h"
#include "lib/core/paxos/state/cluster.h"
#include "lib/core/paxos/state/identity.h"
#include "lib/core/paxos/state/progress.h"
#include "lib/core/paxos/state/quorum.h"

/* For which a leader tries to inform a server after its removal is chosen. */
enum { REMOVAL_HEARTBEATS_MAX = 20 };

/* --- The steps of any change --- */

static uint64_t has_registers(const struct paxos_server *s, const struct paxos_peer *p)
{
	return (p ? p->membership.synced_epoch : paxos_durable_epoch(s)) == paxos_epoch(s);
}

enum paxos_refusal paxos_membership_may_change(const struct paxos_membership *membership)
{
	const struct paxos_server *s = membership->server;

	if (!paxos_is_leader(s))
		return PAXOS_NOT_LEADER;
	if (transfer_is_running(membership->transfer))
		return PAXOS_TRANSFERRING;
	if (!paxos_has_recovered(s))
		return PAXOS_TOO_EARLY;
	/* The registers must follow each change before the next one, or no voter might have them (registers/epoch.h). */
	if (paxos_config_is_pending(s) || paxos_quorum_value(s, PAXOS_PHASE_2, has_registers) == 0)
		return PAXOS_CHANGE_PENDING;
	return PAXOS_TAKEN;
}

struct paxos_config paxos_membership_draft(const struct paxos_membership *membership)
{
	const struct paxos_server *s = membership->server;
	struct paxos_config config = *paxos_config_last(s);
	bool all_use_majorities = s->self.requested_quorums == 0 && paxos_quorums_are_majorities(&s->configs.base);

	for (uint32_t i = 0; i < s->peer_count; i++)
		all_use_majorities &= s->peer[i].roles.requested_quorums == 0;
	if (!all_use_majorities && !config.stated) {
		config.stated = true;
		config.quorums = config.quorums_before = paxos_quorums_complete(s->configs.base, paxos_voter_count(&config));
	}
	return config;
}

static bool is_running(const struct paxos_server *s, const struct paxos_peer *p)
{
	return p->has_replied && !paxos_peer_is_silent(s, p);
}

static enum paxos_refusal check_proposer(struct paxos_server *s, const struct paxos_config *config, bool is_new_leader)
{
	bool all_have_replied = true;

	for (uint32_t i = 0; i < config->count; i++) {
		const struct paxos_peer *p = paxos_peer_find(s, config->member[i].name);

		if (!p)
			return PAXOS_TAKEN;
		/* A learner may lead only if it lacks the acceptor role, in which case it reports no incarnation. */
		if (p->has_replied && !p->roles.never_leads && (config->member[i].voter || p->identity.incarnation == 0))
			return PAXOS_TAKEN;
		all_have_replied &= p->has_replied;
	}
	return is_new_leader && !all_have_replied ? PAXOS_TOO_EARLY : PAXOS_LAST_PROPOSER;
}

/* A silent voter may have lost its disk, and only a quorum of the others could readmit it. */
static enum paxos_refusal check_quorums(struct paxos_server *s, const struct paxos_config *config, bool is_new_leader)
{
	paxos_member_set available = 0;
	const char *missing = nullptr;

	for (uint32_t i = 0; i < config->count; i++) {
		const struct paxos_member *member = &config->member[i];
		const struct paxos_peer *p = paxos_peer_find(s, member->name);

		if (!member->voter)
			continue;
		if ((!p || is_running(s, p)) && paxos_vote_counts(s, p, member))
			available |= paxos_member_bit(config, member);
		else if (!missing)
			missing = p ? p->name : s->self.name;
	}
	if (paxos_is_quorum_of_both_phases(s, config, available))
		return PAXOS_TAKEN;
	s->out->missing = missing;
	if (is_new_leader)
		return PAXOS_TOO_EARLY;
	return missing ? PAXOS_MISSING : PAXOS_QUORUMS;
}

enum paxos_refusal paxos_membership_check_available(struct paxos_membership *membership, const struct paxos_config *config)
{
	struct paxos_server *s = membership->server;
	/* The first replies may still be in flight. */
	bool is_new_leader = s->now_ns - s->leadership.elected_ns < s->options.election_min_ns;
	enum paxos_refusal refusal = check_proposer(s, config, is_new_leader);

	if (refusal != PAXOS_TAKEN)
		return refusal;
	return check_quorums(s, config, is_new_leader);
}

enum paxos_refusal paxos_membership_propose(struct paxos_membership *membership, struct paxos_config *config,
					    const struct paxos_member *previous)
{
	struct paxos_server *s = membership->server;
	const struct paxos_config *in_force = paxos_config_in_force(s);
	struct paxos_quorums before = *paxos_quorums_in_force(s);
	/* A configuration without quorums has changed the voters.  A joiner with count1 alone may have used the least count2 since. */
	bool count2_is_unknown = !in_force->stated && in_force->epoch > 0 && before.count1;

	assert(!paxos_config_is_pending(s));
	assert(paxos_has_recovered(s));
	if (count2_is_unknown)
		before = (struct paxos_quorums){ .count1 = before.count1, .least = true };
	config->version++;
	if (previous || count2_is_unknown) {
		config->epoch++;
		config->changed = previous ? *previous : (struct paxos_member){ .voter = false };
		config->quorums_before = paxos_quorums_complete(before, paxos_voter_count(in_force));
	}
	return paxos_propose_config(s, config);
}

/* --- Requests of an operator --- */

enum paxos_refusal paxos_membership_join(struct paxos_membership *membership, const char *name)
{
	struct paxos_config config = paxos_membership_draft(membership);
	enum paxos_refusal refusal = paxos_membership_may_change(membership);
	struct paxos_member *joiner;

	if (paxos_name_is_null(name))
		return PAXOS_NO_SUCH_MEMBER;
	if (refusal != PAXOS_TAKEN)
		return refusal;
	if (paxos_config_find(&config, name))
		return PAXOS_ALREADY;
	if (config.count == PAXOS_MEMBERS_MAX)
		return PAXOS_TOO_MANY;
	joiner = &config.member[config.count++];
	memset(joiner, 0, sizeof(*joiner));
	paxos_name_set(joiner->name, name);
	/* A server that could never be promoted is refused now. */
	joiner->voter = true;
	if (!paxos_quorums_intersect(paxos_quorums_of(membership->server, &config), &config))
		return PAXOS_QUORUMS;
	joiner->voter = false;
	return paxos_membership_propose(membership, &config, nullptr);
}

static struct paxos_member remove_member(struct paxos_config *config, size_t at)
{
	struct paxos_member removed = config->member[at];

	config->count--;
	memmove(&config->member[at], &config->member[at + 1], (config->count - at) * sizeof(*config->member));
	return removed;
}

enum paxos_refusal paxos_membership_leave(struct paxos_membership *membership, const char *name)
{
	struct paxos_config config = paxos_membership_draft(membership);
	const struct paxos_member *member = paxos_config_find(&config, name);
	enum paxos_refusal refusal = paxos_membership_may_change(membership);
	struct paxos_member removed;

	if (refusal != PAXOS_TAKEN)
		return refusal;
	if (!member)
		return PAXOS_NO_SUCH_MEMBER;
	if (member->voter && paxos_voter_count(&config) == 1)
		return PAXOS_LAST_VOTER;
	removed = remove_member(&config, (size_t)(member - config.member));
	refusal = paxos_membership_check_available(membership, &config);
	if (refusal != PAXOS_TAKEN)
		return refusal;
	if (removed.voter && paxos_quorums_wrong(paxos_quorums_of(membership->server, &config), &config))
		return PAXOS_QUORUMS;
	return paxos_membership_propose(membership, &config, removed.voter ? &removed : nullptr);
}

/* --- Promotion and readmission --- */

void paxos_membership_receive_reply(struct paxos_membership *membership, struct paxos_peer *p, const struct paxos_message *m)
{
	const struct paxos_server *s = membership->server;
	struct catch_up *catch_up = &p->membership.catch_up;

	p->membership.synced_epoch = m->epoch;
	if (p->is_learner && catch_up_round_is_complete(catch_up, paxos_peer_complete_upto(s, p)))
		catch_up_next_round(catch_up, s->slots.last, s->now_ns, s->options.election_min_ns);
}

/* Returns true if the change was proposed. */
static bool change_member(struct paxos_membership *membership, const char *name, bool voter, uint64_t incarnation)
{
	struct paxos_config config = paxos_membership_draft(membership);
	struct paxos_member previous = { .voter = false };

	for (uint32_t i = 0; i < config.count; i++) {
		if (paxos_name_is(name, config.member[i].name)) {
			previous = config.member[i];
			config.member[i].voter = voter;
			config.member[i].incarnation = incarnation;
		}
	}
	if (voter && !paxos_quorums_intersect(paxos_quorums_of(membership->server, &config), &config))
		return false;
	return paxos_membership_propose(membership, &config, previous.voter || voter ? &previous : nullptr) == PAXOS_TAKEN;
}

static bool is_ready_to_vote(const struct paxos_server *s, const struct paxos_peer *p)
{
	bool is_acceptor = !p->roles.abstains && (p->identity.incarnation != 0 || !p->identity.is_unproven);

	return p->is_learner && is_acceptor && p->membership.catch_up.is_caught_up && !paxos_peer_is_silent(s, p);
}

/* The peer's incarnation if the configuration must name it in place of a lost one, or else 0. */
static uint64_t incarnation_to_readmit(const struct paxos_server *s, const struct paxos_peer *p)
{
	const struct paxos_member *member = paxos_config_find(paxos_config_last(s), p->name);
	uint64_t replying = p->identity.incarnation, applicant = p->membership.applicant;

	if (!member || !is_running(s, p))
		return 0;
	if (!p->identity.is_unproven || applicant == member->incarnation)
		applicant = 0;
	/* A proposer without the acceptor role has no vote, but needs readmission for its ballots. */
	if (replying == 0)
		return applicant;
	/* A learner's promotion names its incarnation anyway. */
	if (!member->voter)
		return 0;
	if (replying == applicant || (member->incarnation != 0 && replying != member->incarnation))
		return replying;
	return 0;
}

/* A quick test, because this runs after every reply. */
static bool may_need_change(const struct paxos_peer *p)
{
	if (p->membership.applicant != 0)
		return true;
	return p->is_learner ? p->membership.catch_up.is_caught_up : p->identity.needs_review;
}

/* Returns true if a change was proposed. */
static bool adjust_member(struct paxos_membership *membership, struct paxos_peer *p)
{
	const struct paxos_server *s = membership->server;
	uint64_t readmitted = incarnation_to_readmit(s, p);

	if (is_ready_to_vote(s, p) && change_member(membership, p->name, true, p->identity.incarnation))
		return true;
	if (readmitted != 0 && change_member(membership, p->name, false, readmitted))
		return true;
	p->identity.needs_review = readmitted != 0 || !is_running(s, p);
	return false;
}

void paxos_membership_adjust(struct paxos_membership *membership)
{
	struct paxos_server *s = membership->server;

	for (uint32_t i = 0; i < s->peer_count; i++) {
		if (!may_need_change(&s->peer[i]))
			continue;
		if (paxos_membership_may_change(membership) != PAXOS_TAKEN || adjust_member(membership, &s->peer[i]))
			return;
	}
}

/* --- Removal --- */

bool paxos_membership_gives_up(const struct paxos_membership *membership, struct paxos_peer *p)
{
	if (p->membership.removed_slot == 0 || p->membership.removed_slot > membership->server->chosen_upto)
		return false;
	return p->membership.heartbeats_since_removal++ >= REMOVAL_HEARTBEATS_MAX;
}

/* This directory has returned after another one was readmitted in its place. */
static bool is_replaced_voter(const struct paxos_server *s)
{
	const struct paxos_member *self = paxos_config_find(paxos_config_in_force(s), s->self.name);

	return self && self->voter && self->incarnation != 0 && self->incarnation != s->options.incarnation;
}

void paxos_membership_resign(struct paxos_membership *membership)
{
	struct paxos_server *s = membership->server;
	const struct paxos_peer *successor;

	assert(paxos_is_leader(s));
	if ((s->self.is_voter && !is_replaced_voter(s)) || paxos_config_is_pending(s) || !paxos_has_recovered(s))
		return;
	if (s->self.is_learner && !paxos_has_role(s, PAXOS_ACCEPTOR))
		return;
	/* A learner that could be a voter hands over if it can, because only another leader promotes it.  So does a replaced voter. */
	successor = paxos_transfer_best_target(s, "");
	if ((s->self.is_learner || s->self.is_voter) && !successor && paxos_may_campaign(s))
		return;
	paxos_transfer_resign(s, successor);
}
