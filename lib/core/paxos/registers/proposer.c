/* proposer: see proposer.h. */
#include "lib/core/paxos/registers/proposer.h"
#include "lib/core/paxos/registers/backoff.h"
#include "lib/core/paxos/registers/epoch.h"
#include "lib/core/paxos/registers/table.h"
#include "lib/core/paxos/state/ballots.h"
#include "lib/core/paxos/state/cluster.h"
#include "lib/core/paxos/state/identity.h"
#include "lib/core/paxos/state/quorum.h"

enum { TIMEOUT_DOUBLINGS_MAX = 5 };

static bool votes_itself(const struct paxos_server *s)
{
	return paxos_own_vote(s, paxos_config_in_force(s)) && paxos_is_synced(s);
}

static bool has_current_voters(const struct paxos_server *s, const struct paxos_request *request)
{
	return request->config_slot == paxos_entry_in_force(s)->slot;
}

/*
 * Sends the phase's request to each voter that has not replied.  The timeout doubles, because a large value may still be in
 * transit, and its copies would delay other messages.
 */
static void send_requests(struct paxos_registers *r, struct paxos_request *request)
{
	struct paxos_server *s = r->server;
	const struct paxos_config_entry *entry = paxos_entry_in_force(s);

	assert(paxos_request_awaits_quorum(request));
	for (uint32_t i = 0; i < entry->config->count; i++) {
		const struct paxos_member *member = &entry->config->member[i];
		struct paxos_message *m;

		if (!member->voter || !paxos_peer_of(s, entry, i) || (request->tally.replied >> i & 1))
			continue;
		m = paxos_send(s, member->name, request->state == PAXOS_PREPARING ? PAXOS_PREPARE : PAXOS_ACCEPT);
		m->ballot = request->ballot;
		m->instance = paxos_request_register(r, request)->name;
		m->epoch = paxos_epoch(s);
		m->incarnation = s->options.incarnation;
		m->after_persist = !paxos_ballots_are_reserved(s);
		if (m->type == PAXOS_ACCEPT) {
			m->change = request->proposes_mutable;
			m->request = request->number;
		}
	}
	paxos_request_set_deadline(r, request, s->now_ns + (s->options.heartbeat_ns << request->tally.doublings));
	if (request->tally.doublings < TIMEOUT_DOUBLINGS_MAX)
		request->tally.doublings++;
}

/* --- Phase 1 --- */

/* P2c: of all proposals that the promises report, the shell keeps the value with the highest ballot. */
static void adopt_if_higher(struct paxos_registers *r, struct paxos_request *request, const struct paxos_ballot *ballot,
			    bool is_mutable, bool is_local)
{
	if (ballot->round == 0 || paxos_ballot_cmp(ballot, &request->adopted) <= 0)
		return;
	request->adopted = *ballot;
	request->adopted_mutable = is_mutable;
	paxos_register_event(r, PAXOS_REGISTER_ADOPT, paxos_request_register(r, request), request->number)->own = is_local;
}

static void start_phase1(struct paxos_registers *r, struct paxos_request *request)
{
	struct paxos_server *s = r->server;
	struct paxos_register_state *reg = paxos_request_register(r, request);

	reg->running_request = request->number;
	if (s->now_ns < reg->duel.pause_until_ns) {
		request->state = PAXOS_BACKING_OFF;
		paxos_request_set_deadline(r, request, reg->duel.pause_until_ns);
		return;
	}
	if (!paxos_next_register_ballot(s, paxos_max(request->rival_round, reg->promised.round), &request->ballot)) {
		paxos_backoff_start(r, request);
		return;
	}
	request->state = PAXOS_PREPARING;
	request->tally = (struct paxos_tally){ .started_ns = s->now_ns };
	request->config_slot = paxos_entry_in_force(s)->slot;
	request->adopted = (struct paxos_ballot){};
	if (votes_itself(s)) {
		reg->promised = request->ballot;
		paxos_register_persist(r, reg);
		request->tally.own_record = paxos_request_persist(s);
		adopt_if_higher(r, request, &reg->accepted, reg->is_mutable, true);
	}
	send_requests(r, request);
}

/* The shell now applies the client's change, and continues with paxos_register_propose. */
static void complete_phase1(struct paxos_registers *r, struct paxos_request *request)
{
	const struct paxos_ballot *adopted = &request->adopted;
	struct paxos_register_out *event;

	request->state = PAXOS_AWAITING_VALUE;
	request->deadline_ns = UINT64_MAX;
	event = paxos_register_event(r, PAXOS_REGISTER_DECIDE, paxos_request_register(r, request), request->number);
	event->exists = adopted->round > 0;
	event->change = request->adopted_mutable;
	if (request->first_proposed_round > 0) {
		event->own = paxos_name_is(adopted->node, r->server->self.name) && adopted->round >= request->first_proposed_round;
		event->unsure = !event->own && !paxos_ballot_is(adopted, &request->first_adopted);
	}
}

/* --- Phase 2 --- */

static void persist_proposed_value(struct paxos_registers *r, const struct paxos_request *request)
{
	struct paxos_register_out *event = paxos_register_persist(r, paxos_request_register(r, request));

	event->take = true;
	event->request = request->number;
}

void paxos_register_propose(struct paxos_registers *r, uint64_t number, bool keeps_adopted)
{
	struct paxos_server *s = r->server;
	struct paxos_request *request = paxos_request_find(r, number);
	struct paxos_register_state *reg;

	if (!request || request->state != PAXOS_AWAITING_VALUE)
		return;
	reg = paxos_request_register(r, request);
	/* P1a also binds this server's own acceptor, which sends no nack. */
	if (!has_current_voters(s, request) || (votes_itself(s) && !paxos_ballot_is(&reg->promised, &request->ballot))) {
		paxos_backoff_start(r, request);
		return;
	}
	request->state = PAXOS_ACCEPTING;
	request->tally = (struct paxos_tally){ .started_ns = s->now_ns };
	request->proposes_mutable = keeps_adopted && request->adopted.round > 0 ? request->adopted_mutable : request->wants_mutable;
	if (!keeps_adopted && request->first_proposed_round == 0) {
		request->first_proposed_round = request->ballot.round;
		request->first_adopted = request->adopted;
	}
	if (votes_itself(s)) {
		reg->accepted = request->ballot;
		reg->is_mutable = request->proposes_mutable;
		persist_proposed_value(r, request);
		request->tally.own_record = paxos_request_persist(s);
	}
	send_requests(r, request);
}

/* Section 2.3: the proposer of a write-once register is its distinguished learner, and informs the others. */
static void announce_chosen(struct paxos_registers *r, const struct paxos_request *request)
{
	struct paxos_server *s = r->server;
	struct paxos_register_state *reg = paxos_request_register(r, request);

	reg->is_chosen = true;
	persist_proposed_value(r, request);
	for (uint32_t i = 0; i < s->peer_count; i++) {
		struct paxos_message *m = paxos_send(s, s->peer[i].name, PAXOS_CHOSEN);

		m->instance = reg->name;
		m->incarnation = s->options.incarnation;
	}
}

static void start_next_request(struct paxos_registers *r, const struct paxos_register_state *reg)
{
	struct paxos_request *next = reg->running_request ? nullptr : paxos_request_oldest(r, reg);

	if (next)
		start_phase1(r, next);
}

static void complete_phase2(struct paxos_registers *r, struct paxos_request *request)
{
	struct paxos_register_state *reg = paxos_request_register(r, request);

	reg->duel.defeats = 0;
	if (!request->proposes_mutable)
		announce_chosen(r, request);
	paxos_register_event(r, PAXOS_REGISTER_CHOSEN, reg, request->number);
	paxos_request_finish(r, request);
	if (reg->is_chosen)
		paxos_requests_finish_chosen(r, reg);
	else
		start_next_request(r, reg);
}

/* --- Votes --- */

static bool has_quorum(const struct paxos_server *s, const struct paxos_request *request)
{
	const struct paxos_config_entry *entry = paxos_entry_in_force(s);
	const struct paxos_tally *tally = &request->tally;
	paxos_member_set votes = 0;

	for (uint32_t i = 0; i < entry->config->count; i++) {
		const struct paxos_member *member = &entry->config->member[i];
		const struct paxos_peer *p = paxos_peer_of(s, entry, i);
		bool has_voted = p ? tally->replied >> i & 1 : tally->own_record != 0 && paxos_is_durable(s, tally->own_record);

		if (has_voted && paxos_vote_counts(s, p, member))
			votes |= paxos_member_bit(entry->config, member);
	}
	return paxos_is_quorum(s, entry->config, request->state == PAXOS_PREPARING ? PAXOS_PHASE_1 : PAXOS_PHASE_2, votes);
}

static void count_votes(struct paxos_registers *r, struct paxos_request *request)
{
	if (!paxos_request_awaits_quorum(request) || !has_current_voters(r->server, request) || !has_quorum(r->server, request))
		return;
	paxos_backoff_measure(r, request);
	if (request->state == PAXOS_PREPARING)
		complete_phase1(r, request);
	else
		complete_phase2(r, request);
}

void paxos_registers_count_votes(struct paxos_registers *r)
{
	for (size_t i = r->requests.count; r->requests.open > 0 && i-- > 0;)
		count_votes(r, &r->requests.item[i]);
}

static void receive_nack(struct paxos_registers *r, struct paxos_request *request, const struct paxos_message *m)
{
	request->rival_round = paxos_max(request->rival_round, m->promised.round);
	if (!paxos_request_awaits_quorum(request) || paxos_ballot_cmp(&m->promised, &request->ballot) <= 0)
		return;
	/* A proposer that is not an acceptor learns the round only now.  After a pause it would be stale again. */
	request->skipped_pause = request->state == PAXOS_PREPARING && !request->skipped_pause && !votes_itself(r->server);
	if (request->skipped_pause)
		start_phase1(r, request);
	else
		paxos_backoff_start(r, request);
}

static struct paxos_request *request_of(struct paxos_registers *r, const struct paxos_message *reply)
{
	const struct paxos_register_state *reg = paxos_table_find(r, reply->instance);
	struct paxos_request *request = reg ? paxos_request_find(r, reg->running_request) : nullptr;

	if (!request || !paxos_ballot_is(&request->ballot, &reply->ballot) || !has_current_voters(r->server, request))
		return nullptr;
	return request;
}

/* A voter whose reply cannot count gets the request again. */
static bool may_count(const struct paxos_member *member, const struct paxos_message *reply)
{
	if (member->incarnation != 0 && reply->incarnation != 0)
		return member->incarnation == reply->incarnation;
	return !reply->learner;
}

void paxos_register_receive_reply(struct paxos_registers *r, const struct paxos_message *m)
{
	const struct paxos_config *config = paxos_config_in_force(r->server);
	const struct paxos_member *member = paxos_config_find(config, m->peer);
	struct paxos_request *request = request_of(r, m);

	if (!request || !member)
		return;
	if (m->type == PAXOS_NACK) {
		receive_nack(r, request, m);
		return;
	}
	if (request->state != (m->type == PAXOS_PROMISE ? PAXOS_PREPARING : PAXOS_ACCEPTING))
		return;
	paxos_identify_peer(r->server, paxos_peer_find(r->server, m->peer), m);
	if (may_count(member, m))
		request->tally.replied |= paxos_member_bit(config, member);
	if (m->type == PAXOS_PROMISE)
		adopt_if_higher(r, request, &m->accepted.accepted, m->accepted.change, false);
	count_votes(r, request);
}

/* --- Requests and time --- */

enum paxos_refusal paxos_register_start(struct paxos_registers *r, const char *name, bool wants_mutable, uint64_t number)
{
	struct paxos_register_state *reg;
	struct paxos_request *request;

	if (!paxos_has_role(r->server, PAXOS_PROPOSER) || paxos_config_in_force(r->server)->count == 0)
		return PAXOS_NO_PROPOSER;
	reg = paxos_table_open(r, name, PAXOS_REGISTERS_MAX);
	if (!reg || r->requests.open == PAXOS_REQUESTS_MAX)
		return PAXOS_TOO_MANY;
	if (reg->is_chosen) {
		paxos_register_event(r, PAXOS_REGISTER_IS, reg, number);
		return PAXOS_TAKEN;
	}
	request = paxos_request_add(r, reg, number);
	request->wants_mutable = wants_mutable;
	if (!reg->running_request)
		start_phase1(r, request);
	return PAXOS_TAKEN;
}

void paxos_register_cancel(struct paxos_registers *r, uint64_t number)
{
	struct paxos_request *request = paxos_request_find(r, number);
	struct paxos_register_state *reg;

	if (!request)
		return;
	reg = paxos_request_register(r, request);
	/* A read of an empty register ends after phase 1, and has succeeded. */
	if (request->state == PAXOS_AWAITING_VALUE)
		reg->duel.defeats = 0;
	paxos_request_finish(r, request);
	start_next_request(r, reg);
}

void paxos_registers_tick(struct paxos_registers *r)
{
	uint64_t now_ns = r->server->now_ns, next_ns = UINT64_MAX;

	if (now_ns < paxos_requests_deadline(r))
		return;
	for (size_t i = r->requests.count; i-- > 0;) {
		struct paxos_request *request = &r->requests.item[i];
		bool is_due = request->deadline_ns <= now_ns;

		if (is_due && request->state == PAXOS_BACKING_OFF)
			start_phase1(r, request);
		else if (is_due && paxos_request_awaits_quorum(request))
			send_requests(r, request);
		next_ns = paxos_min(next_ns, request->deadline_ns);
	}
	r->requests.deadline_ns = next_ns;
}
