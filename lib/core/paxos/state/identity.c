/* identity: see identity.h. */
#include "lib/core/paxos/state/identity.h"
#include "lib/core/paxos/state/progress.h"

/* --- Recorded incarnations --- */

struct paxos_incarnation *paxos_incarnation_find(const struct paxos_server *s, const char *name)
{
	for (size_t i = 0; i < s->incarnations.count; i++)
		if (paxos_name_is(s->incarnations.item[i].member.name, name))
			return &s->incarnations.item[i];
	return nullptr;
}

struct paxos_incarnation *paxos_incarnation_set(struct paxos_server *s, const char *name, uint64_t incarnation)
{
	struct paxos_incarnation *known = paxos_incarnation_find(s, name);

	if (!known) {
		known = PAXOS_APPEND(&s->memory, s->incarnations);
		memset(known, 0, sizeof(*known));
		paxos_name_set(known->member.name, name);
	}
	known->member.incarnation = incarnation;
	return known;
}

void paxos_incarnation_record(struct paxos_server *s, const char *name, uint64_t incarnation)
{
	struct paxos_incarnation *known = paxos_incarnation_set(s, name, incarnation);

	assert(incarnation != 0);
	known->record = paxos_request_persist(s);
	*PAXOS_APPEND(&s->memory, s->output.incarnations) = known->member;
}

static bool is_unnamed_voter(const struct paxos_server *s, const char *name)
{
	for (size_t i = s->configs.in_force; i < s->configs.count; i++) {
		const struct paxos_member *member = paxos_config_find(s->configs.entry[i].config, name);

		if (member && member->voter && member->incarnation == 0)
			return true;
	}
	return false;
}

void paxos_incarnation_record_first(struct paxos_server *s, const char *name, uint64_t incarnation)
{
	if (incarnation != 0 && !paxos_incarnation_find(s, name) && is_unnamed_voter(s, name))
		paxos_incarnation_record(s, name, incarnation);
}

bool paxos_incarnation_is_named(const struct paxos_server *s, const char *name, uint64_t incarnation)
{
	for (size_t i = s->configs.in_force; i < s->configs.count; i++) {
		const struct paxos_member *member = paxos_config_find(s->configs.entry[i].config, name);

		if (member && member->incarnation == incarnation)
			return true;
	}
	return false;
}

/* --- Whose votes count --- */

static bool own_vote_counts(const struct paxos_server *s, uint64_t named_incarnation)
{
	if (!paxos_acts_as_acceptor(s))
		return false;
	if (named_incarnation != 0)
		return named_incarnation == s->options.incarnation;
	return s->self.is_original;
}

bool paxos_vote_counts(const struct paxos_server *s, const struct paxos_peer *p, const struct paxos_member *member)
{
	const struct paxos_incarnation *first;

	if (!p)
		return own_vote_counts(s, member->incarnation);
	if (member->incarnation != 0 && p->identity.incarnation != 0)
		return member->incarnation == p->identity.incarnation;
	if (p->identity.is_unproven)
		return false;
	if (p->identity.incarnation == 0)
		return true;
	first = paxos_incarnation_find(s, p->name);
	return first && first->member.incarnation == p->identity.incarnation && paxos_is_durable(s, first->record);
}

static void discard_votes(struct paxos_server *s, struct paxos_peer *p)
{
	p->has_promised = false;
	/* The earlier parts of a promise came from the lost disk too. */
	if (s->state == PAXOS_CANDIDATE)
		p->prepared_from = paxos_min(p->prepared_from, s->chosen_upto + 1);
	if (paxos_is_leader(s))
		paxos_progress_clear(s, p);
}

void paxos_identify_peer(struct paxos_server *s, struct paxos_peer *p, const struct paxos_message *reply)
{
	if (reply->incarnation != p->identity.incarnation) {
		if (reply->incarnation != 0 && p->identity.incarnation != 0)
			discard_votes(s, p);
		p->identity.incarnation = reply->incarnation;
		p->identity.needs_review = true;
	}
	p->identity.is_unproven = reply->learner;
	if (!reply->learner)
		paxos_incarnation_record_first(s, p->name, reply->incarnation);
}

/* --- This server --- */

bool paxos_self_is_named(const struct paxos_server *s)
{
	const struct paxos_member *self = paxos_config_find(paxos_config_in_force(s), s->self.name);

	return self && self->incarnation == s->options.incarnation;
}

bool paxos_self_may_vote(const struct paxos_server *s)
{
	for (size_t i = s->configs.count; i-- > s->configs.in_force;) {
		const struct paxos_member *self = paxos_config_find(s->configs.entry[i].config, s->self.name);

		if (self && self->voter)
			return own_vote_counts(s, self->incarnation);
	}
	return own_vote_counts(s, 0);
}

bool paxos_needs_readmission(const struct paxos_server *s)
{
	return s->self.may_have_voted && !paxos_only_learns(s) && !paxos_self_may_vote(s);
}

paxos_member_set paxos_own_vote(const struct paxos_server *s, const struct paxos_config *config)
{
	const struct paxos_member *self = paxos_config_find(config, s->self.name);

	if (!self || !self->voter || !own_vote_counts(s, self->incarnation))
		return 0;
	return paxos_member_bit(config, self);
}

void paxos_sign_vote(const struct paxos_server *s, struct paxos_message *reply)
{
	reply->incarnation = s->options.incarnation;
	reply->learner = !s->self.is_original;
}

void paxos_sign_accepted(const struct paxos_server *s, struct paxos_message *reply)
{
	paxos_sign_vote(s, reply);
	reply->epoch = s->self.synced_epoch;
	/* A reply without slots does not wait for the disk. */
	if (reply->count == 0) {
		reply->learner = !paxos_is_durably_original(s);
		reply->epoch = paxos_durable_epoch(s);
	}
	if (!paxos_acts_as_acceptor(s)) {
		reply->incarnation = 0;
		reply->learner = true;
	}
	reply->passive = !paxos_has_role(s, PAXOS_PROPOSER);
	reply->abstains = s->self.stands_in;
	reply->quorums = s->self.requested_quorums;
}
