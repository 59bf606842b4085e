/* roles: see roles.h. */
#include "lib/core/paxos/extensions/roles.h"
#include "lib/core/paxos/state/cluster.h"
#include "lib/core/paxos/state/quorum.h"

/* --- Quorum options --- */

static uint64_t digest_of(const struct paxos_quorums *q, uint32_t count1, uint32_t count2)
{
	uint64_t digest = paxos_digest((uint64_t)count1 << 32 | count2 << 16 | q->rows, "");

	for (uint32_t i = 0; i < q->rows * q->columns && i < PAXOS_MEMBERS_MAX; i++)
		digest = paxos_digest(digest, q->grid[i]);
	return digest;
}

bool paxos_roles_options_are_in_force(const struct paxos_server *s)
{
	const struct paxos_quorums *own = &s->options.quorums, *in_force = paxos_quorums_in_force(s);
	bool one_size_is_enough = own->least && (own->count1 || own->count2);

	return digest_of(own, 0, 0) == digest_of(in_force, 0, 0) &&
	       (own->count1 == in_force->count1 || (one_size_is_enough && !own->count1)) &&
	       (own->count2 == in_force->count2 || (one_size_is_enough && !own->count2));
}

uint64_t paxos_roles_base_digest(const struct paxos_server *s)
{
	const struct paxos_quorums *base = &s->configs.base;
	uint32_t voters = s->options.initial.count;

	if (voters == 0)
		return 0;
	return digest_of(base, paxos_quorum_size(base, voters, PAXOS_PHASE_1), paxos_quorum_size(base, voters, PAXOS_PHASE_2));
}

bool paxos_roles_is_majority_digest(uint64_t digest)
{
	const struct paxos_quorums majorities = {};

	for (uint32_t size = 1; size <= PAXOS_MEMBERS_MAX / 2 + 1; size++)
		if (digest == digest_of(&majorities, size, size))
			return true;
	return false;
}

/* --- Abstaining --- */

static paxos_member_set known_abstainers(struct paxos_server *s, const struct paxos_config *config)
{
	paxos_member_set set = 0;

	for (uint32_t i = 0; i < config->count; i++) {
		const struct paxos_peer *p = paxos_peer_find(s, config->member[i].name);

		if (config->member[i].voter && (p ? p->roles.abstains : paxos_roles_abstains(s)))
			set |= paxos_member_bit(config, &config->member[i]);
	}
	return set;
}

static bool acceptors_are_too_few(struct paxos_server *s)
{
	for (size_t i = s->configs.in_force; i < s->configs.count; i++) {
		const struct paxos_config *config = s->configs.entry[i].config;

		if (config->count > 0 && !paxos_is_quorum_of_both_phases(s, config, ~known_abstainers(s, config)))
			return true;
	}
	return false;
}

void paxos_roles_update(struct paxos_server *s)
{
	const struct paxos_quorums *own = &s->options.quorums;
	bool is_default = paxos_quorums_are_majorities(own) && paxos_quorums_are_majorities(paxos_quorums_in_force(s));

	s->self.requested_quorums = is_default ? 0 : digest_of(own, own->count1, own->count2);
	s->self.stands_in = paxos_roles_abstains(s) && acceptors_are_too_few(s);
}

bool paxos_roles_receive(struct paxos_peer *p, const struct paxos_message *m)
{
	bool abstained = p->roles.abstains;

	p->roles.abstains = m->abstains;
	if (m->type == PAXOS_ACCEPTED) {
		/* A server that does not act as an acceptor signs in this way. */
		p->roles.abstains |= m->learner && m->incarnation == 0;
		p->roles.never_leads = m->passive;
		p->roles.requested_quorums = m->quorums;
	}
	return p->roles.abstains != abstained;
}

void paxos_roles_announce(struct paxos_server *s)
{
	if (!paxos_roles_abstains(s) || (!s->self.is_original && !s->self.may_have_voted))
		return;
	for (uint32_t i = 0; i < s->peer_count; i++)
		if (s->peer[i].is_voter)
			paxos_send(s, s->peer[i].name, PAXOS_HELLO_OK)->abstains = true;
}

/* --- The leader --- */

struct survey {
	bool has_abstainer;
	bool options_differ;            /* those of a peer that has replied are not the leader's */
	bool all_agree;
};

static struct survey survey_members(const struct paxos_server *s)
{
	struct survey survey = { .has_abstainer = paxos_roles_abstains(s), .all_agree = true };

	for (const struct paxos_peer *p = s->peer; p < s->peer + s->peer_count; p++) {
		bool agrees = p->roles.requested_quorums == s->self.requested_quorums;
		/* Quorums for fewer voters might keep out a learner that is about to be promoted. */
		bool is_catching_up = p->is_learner && !p->roles.abstains && !p->membership.catch_up.is_caught_up &&
				      !p->replication.is_paused;

		survey.has_abstainer |= p->roles.abstains && p->is_voter;
		survey.options_differ |= p->has_replied && !agrees;
		survey.all_agree &= agrees && !is_catching_up;
	}
	return survey;
}

static void propose_if_available(struct paxos_membership *membership, struct paxos_config *config, struct paxos_member previous)
{
	if (paxos_membership_check_available(membership, config) == PAXOS_TAKEN)
		paxos_membership_propose(membership, config, &previous);
}

static bool quorums_shrink(const struct paxos_quorums *now, uint32_t voters, const struct paxos_quorums *then, uint32_t acceptors)
{
	uint32_t size1 = paxos_quorum_size(then, acceptors, PAXOS_PHASE_1), size2 = paxos_quorum_size(then, acceptors, PAXOS_PHASE_2);

	if (now->rows || size1 > acceptors || size2 > acceptors)
		return false;
	return size1 + size2 < paxos_quorum_size(now, voters, PAXOS_PHASE_1) + paxos_quorum_size(now, voters, PAXOS_PHASE_2);
}

/* Makes one abstaining voter a learner, if the quorums are smaller without all of them.  `then` applies afterwards. */
static void demote_abstainer(struct paxos_membership *membership, struct paxos_config *config, const struct paxos_quorums *then)
{
	paxos_member_set abstainers = known_abstainers(membership->server, config);
	uint32_t voters = paxos_voter_count(config), acceptors = voters;
	struct paxos_member *first, previous;

	for (paxos_member_set rest = abstainers; rest; rest &= rest - 1)
		acceptors--;
	if (!abstainers || !quorums_shrink(paxos_quorums_of(membership->server, config), voters, then, acceptors))
		return;
	first = &config->member[__builtin_ctzll(abstainers)];
	previous = *first;
	first->voter = false;
	config->quorums = paxos_quorums_complete(*then, voters - 1);
	propose_if_available(membership, config, previous);
}

void paxos_roles_adjust(struct paxos_membership *membership)
{
	const struct paxos_server *s = membership->server;
	const struct paxos_quorums *own = &s->options.quorums;
	struct survey survey = survey_members(s);
	struct paxos_config config;

	if (s->self.requested_quorums == 0 && !survey.has_abstainer && !survey.options_differ)
		return;
	if (paxos_membership_may_change(membership) != PAXOS_TAKEN)
		return;
	config = paxos_membership_draft(membership);
	/* A joiner given only one quorum size lacks the other, so it lets an initial member state the quorums. */
	if (survey.options_differ && !paxos_config_last(s)->stated && !s->configs.base.least) {
		paxos_membership_propose(membership, &config, nullptr);
	} else if (survey.all_agree && paxos_roles_options_are_in_force(s)) {
		demote_abstainer(membership, &config, own);
	} else if (survey.all_agree && !paxos_quorums_wrong(own, &config)) {
		config.stated = true;
		config.quorums = paxos_quorums_complete(*own, paxos_voter_count(&config));
		propose_if_available(membership, &config, (struct paxos_member){ .voter = false });
	} else {
		demote_abstainer(membership, &config, paxos_quorums_in_force(s));
	}
}
