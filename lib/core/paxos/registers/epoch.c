/* epoch: see epoch.h. */
#include "lib/core/paxos/registers/epoch.h"
#include "lib/core/paxos/registers/requests.h"
#include "lib/core/paxos/registers/table.h"
#include "lib/core/paxos/state/identity.h"
#include "lib/core/paxos/state/quorum.h"

bool paxos_is_synced(const struct paxos_server *s)
{
	return s->self.synced_epoch == paxos_epoch(s);
}

/* --- The previous epoch --- */

/* Undoes the change that started the present epoch. */
static void get_previous_voters(const struct paxos_server *s, struct paxos_config *previous)
{
	const struct paxos_member *member;

	*previous = *paxos_config_in_force(s);
	previous->quorums = previous->quorums_before;
	if (paxos_name_is_null(previous->changed.name))
		return;
	member = paxos_config_find(previous, previous->changed.name);
	if (member)
		previous->member[member - previous->member] = previous->changed;
	else if (previous->count < PAXOS_MEMBERS_MAX)
		previous->member[previous->count++] = previous->changed;
}

/* An empty directory starts as synced in epoch 0, which is true only of an original. */
bool paxos_has_history(const struct paxos_server *s)
{
	return s->self.synced_epoch + 1 == paxos_epoch(s) && (s->self.is_original || s->self.synced_epoch > 0);
}

bool paxos_is_newcomer(const struct paxos_server *s)
{
	struct paxos_config previous;

	get_previous_voters(s, &previous);
	return !paxos_has_history(s) || !paxos_own_vote(s, &previous);
}

/* The sender alone, if its incarnation was a voter of the previous epoch.  Otherwise the empty set. */
static paxos_member_set previous_vote_of(const struct paxos_server *s, const struct paxos_message *m)
{
	const struct paxos_member *member;
	struct paxos_config previous;

	get_previous_voters(s, &previous);
	member = paxos_config_find(&previous, m->peer);
	if (!member || !member->voter || (member->incarnation ? member->incarnation != m->incarnation : m->learner))
		return 0;
	return paxos_member_bit(&previous, member);
}

/* --- The decision --- */

static bool lacks_history(const struct paxos_registers *r)
{
	return !r->inherited.has_history && !paxos_has_history(r->server);
}

static bool has_enough_sources(const struct paxos_registers *r)
{
	const struct paxos_server *s = r->server;
	struct paxos_config previous;
	paxos_member_set sources;

	get_previous_voters(s, &previous);
	sources = r->inherited.voters | paxos_own_vote(s, &previous);
	/* Without stated quorums, a joiner that was given count1 alone may have used the least count2 that intersects it. */
	if (!previous.stated && s->configs.base.count1 && !paxos_is_quorum(s, &previous, PAXOS_PHASE_1, sources))
		return false;
	return !lacks_history(r) && paxos_intersects_all_quorums(s, &previous, sources);
}

static void become_synced(struct paxos_registers *r)
{
	struct paxos_server *s = r->server;

	assert(!paxos_is_synced(s));
	s->self.synced_epoch = paxos_epoch(s);
	s->out->synced = true;
	s->self.synced_record = paxos_request_persist(s);
	r->sync.probe_ns = 0;
	paxos_requests_restart(r);
}

void paxos_epoch_review(struct paxos_registers *r)
{
	if (!paxos_is_synced(r->server) && has_enough_sources(r))
		become_synced(r);
}

void paxos_epoch_start(struct paxos_registers *r)
{
	/* A server that has served as a source must not return to the old epoch after a crash. */
	r->server->out->epoch = true;
	paxos_request_persist(r->server);
	r->inherited = (struct paxos_inheritance){};
	paxos_epoch_review(r);
}

bool paxos_epoch_needs_source(const struct paxos_registers *r, const struct paxos_message *m)
{
	return (previous_vote_of(r->server, m) & ~r->inherited.voters) || (m->known && lacks_history(r));
}

void paxos_epoch_count_source(struct paxos_registers *r, const struct paxos_message *m, bool is_synced, bool has_history)
{
	if (is_synced) {
		become_synced(r);
		return;
	}
	r->inherited.has_history |= has_history;
	r->inherited.voters |= previous_vote_of(r->server, m);
	paxos_epoch_review(r);
}

/* --- Merging --- */

static void merge_register(struct paxos_registers *r, struct paxos_register_state *own, const struct paxos_register *other, uint32_t at)
{
	bool has_higher_promise = paxos_ballot_cmp(&other->promised, &own->promised) > 0;
	bool has_higher_proposal = paxos_ballot_cmp(&other->accepted, &own->accepted) > 0;
	bool replaces_value = !own->is_chosen && (has_higher_proposal || other->chosen);
	struct paxos_register_out *event;

	if (has_higher_promise)
		own->promised = other->promised;
	if (has_higher_proposal) {
		own->accepted = other->accepted;
		own->is_mutable = other->change;
	}
	if (paxos_ballot_cmp(&own->accepted, &own->promised) > 0)
		own->promised = own->accepted;
	own->is_chosen |= other->chosen;
	if (!has_higher_promise && !has_higher_proposal && !replaces_value)
		return;
	event = paxos_register_persist(r, own);
	event->take = replaces_value;
	event->at = at;
	if (own->is_chosen)
		paxos_requests_finish_chosen(r, own);
}

/* The full tables of two servers can differ, so the limit on registers does not apply here. */
void paxos_epoch_merge(struct paxos_registers *r, const struct paxos_message *m)
{
	for (uint32_t i = 0; i < m->count; i++) {
		const struct paxos_register *other = &m->registers[i];
		struct paxos_register_state *own = other->instance ? paxos_table_open(r, other->instance, SIZE_MAX) : nullptr;

		if (own)
			merge_register(r, own, other, i);
	}
}
