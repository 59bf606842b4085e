/*
 * step: handles one input, by calling the rules, the extensions and the registers in order.
 *
 * A rule never calls an extension.  It returns its result, and this file passes that on.  Without the calls of the extensions
 * and the registers, the functions here are plain Multi-Paxos.
 */
#include "lib/core/paxos/extensions/check_quorum.h"
#include "lib/core/paxos/extensions/roles.h"
#include "lib/core/paxos/instance.h"
#include "lib/core/paxos/registers/acceptor.h"
#include "lib/core/paxos/registers/backoff.h"
#include "lib/core/paxos/registers/proposer.h"
#include "lib/core/paxos/registers/sync.h"
#include "lib/core/paxos/rules/acceptor.h"
#include "lib/core/paxos/rules/election.h"
#include "lib/core/paxos/rules/fetch.h"
#include "lib/core/paxos/rules/learner.h"
#include "lib/core/paxos/rules/phase1.h"
#include "lib/core/paxos/rules/phase2.h"
#include "lib/core/paxos/rules/replication.h"
#include "lib/core/paxos/rules/snapshot.h"
#include "lib/core/paxos/state/ballots.h"
#include "lib/core/paxos/state/cluster.h"
#include "lib/core/paxos/state/log.h"
#include "lib/core/paxos/state/quorum.h"
#include "lib/core/paxos/validate.h"

/* --- Results of the rules --- */

static void count_acceptances(struct paxos *px, paxos_slot reported_chosen)
{
	if (!paxos_learn_from_acceptors(&px->server, reported_chosen))
		return;
	paxos_read_advance(&px->reads);
	paxos_membership_adjust(&px->membership);
	paxos_replicate_all(&px->server);
	paxos_membership_resign(&px->membership);
}

/* Reads and transfers end with the leadership.  The next one needs a flush, so it cannot start in the same step. */
static void notice_lost_leadership(struct paxos *px)
{
	paxos_read_abort(&px->reads);
	transfer_clear(&px->transfer.state);
}

/* --- Requests of proposers --- */

static void receive_from_candidate(struct paxos *px, const struct paxos_message *m)
{
	struct paxos_server *s = &px->server;

	if (!paxos_acts_as_acceptor(s) || m->from == 0)
		return;
	if (m->pre) {
		paxos_pre_prepare_receive_request(&px->pre_prepare, m);
		return;
	}
	paxos_observe_ballot(s, &m->ballot);
	if (paxos_check_quorum_protects_leader(s, m)) {
		paxos_send_nack(s, m);
		return;
	}
	if (!paxos_has_promised_above(s, &m->ballot)) {
		if (!paxos_sender_owns_ballot(m))
			return;
		paxos_yield_to_candidate(s, m);
	}
	paxos_receive_prepare(s, m);
}

static void receive_heartbeat(struct paxos *px, const struct paxos_message *m)
{
	struct paxos_message *reply = paxos_receive_heartbeat(&px->server, m);

	if (reply)
		paxos_read_confirm_leader(&px->reads, m, reply);
}

static void receive_from_leader(struct paxos *px, const struct paxos_message *m)
{
	struct paxos_server *s = &px->server;

	if (!paxos_leader_message_is_valid(m))
		return;
	paxos_observe_ballot(s, &m->ballot);
	if (!paxos_has_promised_above(s, &m->ballot)) {
		if (!paxos_sender_owns_ballot(m))
			return;
		if (!paxos_hints_leader_is_down(&px->hints, m))
			paxos_follow_leader(s, m);
	}
	if (m->type == PAXOS_ACCEPT)
		paxos_receive_accept(s, m);
	else if (m->type == PAXOS_CHOSEN)
		receive_heartbeat(px, m);
	else
		paxos_transfer_receive_prepare_now(&px->transfer, m);
}

/* --- Replies --- */

static void receive_promise(struct paxos *px, const struct paxos_message *m)
{
	struct paxos_server *s = &px->server;
	struct paxos_peer *p = paxos_peer_find(s, m->peer);

	if (!p || !p->is_voter)
		return;
	/* An implementation without pre-prepare replies to one with a real promise. */
	if (m->pre || s->state == PAXOS_PRE_CANDIDATE)
		paxos_pre_prepare_receive_promise(&px->pre_prepare, p, m);
	else if (paxos_promise_is_valid(m) && paxos_receive_promise(s, p, m))
		paxos_try_to_lead(s);
}

static void receive_accepted(struct paxos *px, const struct paxos_message *m)
{
	struct paxos_server *s = &px->server;
	struct paxos_peer *p = paxos_peer_find(s, m->peer);
	bool was_informed_of_removal;

	if (!p || !paxos_is_reply_to_leader(s, m))
		return;
	was_informed_of_removal = paxos_membership_is_informed(p);
	paxos_record_reply(s, p, m);
	if (paxos_roles_receive(p, m))
		paxos_update_roles(px);
	paxos_read_receive_reply(&px->reads, p, m);
	paxos_receive_accepted(s, p, m);
	paxos_membership_receive_reply(&px->membership, p, m);
	if (was_informed_of_removal) {
		paxos_peer_drop(s, p);
		return;
	}
	count_acceptances(px, m->upto);

	/* A chosen configuration may have removed this server or the peer. */
	p = paxos_peer_find(s, m->peer);
	if (p && paxos_is_leader(s)) {
		paxos_membership_adjust(&px->membership);
		paxos_transfer_advance(&px->transfer);
		paxos_replicate(s, p);
	}
}

static void receive_nack(struct paxos *px, const struct paxos_message *m)
{
	struct paxos_peer *p = paxos_peer_find(&px->server, m->peer);

	/* The higher ballot of a removed server must not depose the leader. */
	if (!p || !p->is_member)
		return;
	p->roles.never_leads = m->passive;
	paxos_observe_ballot(&px->server, &m->promised);
	if (m->pre)
		paxos_pre_prepare_receive_nack(&px->pre_prepare, m);
	else
		paxos_receive_nack(&px->server, m, px->transfer.state.is_notified);
}

static void receive_hello_reply(struct paxos *px, const struct paxos_message *m)
{
	struct paxos_peer *p = paxos_peer_find(&px->server, m->peer);

	if (!p)
		return;
	if (paxos_roles_receive(p, m))
		paxos_update_roles(px);
	if (paxos_readmission_receive_hello_reply(&px->readmission, p, m))
		paxos_requests_restart(&px->registers);
}

/* --- Messages --- */

static void receive_for_server(struct paxos *px, const struct paxos_message *m)
{
	switch (m->type) {
	case PAXOS_PREPARE:
		receive_from_candidate(px, m);
		break;
	case PAXOS_PROMISE:
		receive_promise(px, m);
		break;
	case PAXOS_ACCEPT:
	case PAXOS_CHOSEN:
	case PAXOS_PREPARE_NOW:
		receive_from_leader(px, m);
		break;
	case PAXOS_ACCEPTED:
		receive_accepted(px, m);
		break;
	case PAXOS_NACK:
		receive_nack(px, m);
		break;
	case PAXOS_CATCHUP:
		paxos_receive_catchup(&px->server, m);
		break;
	case PAXOS_CHOSEN_VALUES:
		paxos_receive_chosen_values(&px->server, m);
		break;
	case PAXOS_INSTALL_SNAPSHOT:
		paxos_receive_chunk(&px->server, m);
		break;
	case PAXOS_INSTALL_SNAPSHOT_OK:
		paxos_receive_chunk_request(&px->server, m);
		break;
	case PAXOS_HELLO:
		if (paxos_readmission_receive_hello(&px->readmission, m))
			paxos_membership_adjust(&px->membership);
		break;
	case PAXOS_HELLO_OK:
		receive_hello_reply(px, m);
		break;
	case PAXOS_SYNC:
		paxos_sync_receive_request(&px->registers, m);
		break;
	case PAXOS_SYNC_OK:
		paxos_sync_receive_reply(&px->registers, m);
		break;
	default:
		assert(!"a message type");
	}
}

static void receive_for_register(struct paxos_registers *r, const struct paxos_message *m)
{
	if (m->type == PAXOS_PREPARE)
		paxos_register_receive_prepare(r, m);
	else if (m->type == PAXOS_ACCEPT)
		paxos_register_receive_accept(r, m);
	else if (m->type == PAXOS_CHOSEN)
		paxos_register_receive_chosen(r, m);
	else
		paxos_register_receive_reply(r, m);
}

static void receive(struct paxos *px, const struct paxos_message *m)
{
	if (!paxos_message_is_valid(&px->server, m) || !paxos_fencing_admits(&px->fencing, m))
		return;
	/* The log and the registers share the types from `prepare` to `chosen`. */
	if (m->instance && m->type <= PAXOS_CHOSEN)
		receive_for_register(&px->registers, m);
	else
		receive_for_server(px, m);
}

/* --- Time --- */

static void send_heartbeats(struct paxos *px)
{
	struct paxos_server *s = &px->server;

	paxos_schedule_heartbeat(s);
	paxos_read_heartbeat(&px->reads);
	for (uint32_t i = s->peer_count; i-- > 0;) {
		if (paxos_membership_gives_up(&px->membership, &s->peer[i]))
			paxos_peer_drop(s, &s->peer[i]);
		else
			paxos_send_heartbeat(s, &s->peer[i]);
	}
	paxos_membership_adjust(&px->membership);
	paxos_roles_adjust(&px->membership);
	paxos_transfer_heartbeat(&px->transfer);
}

static void tick_leader(struct paxos *px)
{
	struct paxos_server *s = &px->server;

	paxos_transfer_tick(&px->transfer);
	if (s->now_ns < s->leadership.heartbeat_ns)
		return;
	if (paxos_check_quorum_has_failed(s))
		paxos_become_follower(s);
	else
		send_heartbeats(px);
}

static void campaign(struct paxos *px)
{
	struct paxos_server *s = &px->server;

	paxos_roles_announce(s);
	/* An election may fail because this server has missed a change of the members. */
	if (paxos_config_is_pending(s) || !paxos_may_campaign(s))
		paxos_poll_next_peer(s);
	if (!paxos_may_campaign(s))
		paxos_skip_election(s);
	else if (paxos_is_sole_voter(s))
		paxos_start_phase1(s, nullptr);
	else
		paxos_pre_prepare_start(&px->pre_prepare);
}

static void tick(struct paxos *px)
{
	paxos_readmission_tick(&px->readmission);
	paxos_sync_tick(&px->registers);
	paxos_registers_tick(&px->registers);
	paxos_fetch_tick(&px->server);
	if (paxos_is_leader(&px->server))
		tick_leader(px);
	else if (paxos_election_timeout_elapses(&px->server))
		campaign(px);
}

static uint64_t next_deadline(const struct paxos *px)
{
	const struct paxos_server *s = &px->server;
	uint64_t deadline_ns = UINT64_MAX;

	if (paxos_is_leader(s))
		deadline_ns = paxos_min(s->leadership.heartbeat_ns, transfer_deadline(&px->transfer.state));
	/* A server that has not joined needs its timeout only to forget the leader, or to announce its role. */
	else if (paxos_has_joined(s) || paxos_knows_leader(s) || paxos_roles_abstains(s))
		deadline_ns = s->timer.deadline_ns;
	deadline_ns = paxos_min(deadline_ns, s->missing.request_ns);
	deadline_ns = paxos_min(deadline_ns, paxos_readmission_deadline(&px->readmission));
	deadline_ns = paxos_min(deadline_ns, paxos_requests_deadline(&px->registers));
	return paxos_min(deadline_ns, paxos_sync_deadline(&px->registers));
}

/* --- The step --- */

static enum paxos_refusal propose(struct paxos *px, const struct paxos_in *in)
{
	if (!paxos_is_leader(&px->server))
		return PAXOS_NOT_LEADER;
	if (transfer_is_running(&px->transfer.state))
		return PAXOS_TRANSFERRING;
	return paxos_propose_commands(&px->server, in->values, in->count);
}

/* A flush makes this server's own votes count, and those of a peer whose incarnation it has recorded. */
static void count_votes_again(struct paxos *px)
{
	struct paxos_server *s = &px->server;

	paxos_registers_count_votes(&px->registers);
	if (s->state == PAXOS_PRE_CANDIDATE) {
		paxos_pre_prepare_count(&px->pre_prepare);
	} else if (s->state == PAXOS_CANDIDATE) {
		paxos_try_to_lead(s);
	} else if (paxos_is_leader(s)) {
		paxos_own_acceptances_flushed(s);
		paxos_read_advance(&px->reads);
		count_acceptances(px, 0);
	}
}

static void dispatch(struct paxos *px, const struct paxos_in *in, struct paxos_out *out)
{
	switch (in->kind) {
	case PAXOS_TICK:
		tick(px);
		break;
	case PAXOS_RECV:
		receive(px, in->message);
		break;
	case PAXOS_PROPOSE:
		out->refused = propose(px, in);
		break;
	case PAXOS_READ:
		out->refused = paxos_read_request(&px->reads);
		break;
	case PAXOS_PERSISTED:
		if (paxos_mark_durable(&px->server, in->record))
			count_votes_again(px);
		break;
	case PAXOS_JOIN:
		out->refused = paxos_membership_join(&px->membership, in->name);
		break;
	case PAXOS_LEAVE:
		out->refused = paxos_membership_leave(&px->membership, in->name);
		break;
	case PAXOS_TRANSFER:
		out->refused = paxos_transfer_start(&px->transfer, in->name);
		break;
	case PAXOS_COMPACTED:
		paxos_compact(&px->server, &in->snapshot, in->first_slot);
		break;
	case PAXOS_INSTALLED:
		paxos_snapshot_installed(&px->server, &in->snapshot, in->config);
		break;
	case PAXOS_INSTALL_FAILED:
		paxos_snapshot_failed(&px->server);
		break;
	case PAXOS_RESIGN:
		if (paxos_is_leader(&px->server))
			paxos_transfer_resign(&px->server, paxos_transfer_best_target(&px->server, in->name));
		break;
	case PAXOS_PEER_DOWN:
		paxos_hints_peer_down(&px->hints, in->name);
		paxos_transfer_peer_down(&px->transfer, in->name);
		break;
	case PAXOS_PEER_SENDING:
		paxos_hints_peer_sending(&px->hints, in->name);
		paxos_sync_source_is_sending(&px->registers, in->name);
		break;
	case PAXOS_PEER_RECEIVING:
		paxos_hints_peer_receiving(&px->hints, in->name);
		break;
	case PAXOS_PROMISE_IN_TRANSIT:
		paxos_hints_promise_in_transit(&px->hints, in->name);
		break;
	case PAXOS_REGISTER:
		out->refused = paxos_register_start(&px->registers, in->instance, in->change, in->request);
		break;
	case PAXOS_REGISTER_VALUE:
		paxos_register_propose(&px->registers, in->request, in->keep);
		break;
	case PAXOS_REGISTER_END:
		paxos_register_cancel(&px->registers, in->request);
		break;
	case PAXOS_REGISTER_IN_TRANSIT:
		paxos_backoff_extend(&px->registers);
		break;
	default:
		assert(!"a kind of input");
	}
}

/* The invariants of state/server.h. */
static void assert_invariants(const struct paxos_server *s, const struct paxos_ballot *promised_before, paxos_slot chosen_before)
{
	assert(paxos_ballot_cmp(&s->promised, promised_before) >= 0);
	assert(s->chosen_upto >= chosen_before);
	assert(s->snapshot.index <= s->chosen_upto);
	assert(s->chosen_upto <= s->slots.contiguous_upto);
	assert(s->slots.first <= s->snapshot.index + 1);
	if (s->state == PAXOS_CANDIDATE || paxos_is_leader(s))
		assert(paxos_ballot_cmp(&s->ballot, &s->promised) == 0);
	if (!paxos_is_leader(s))
		return;
	assert(s->slots.contiguous_upto == s->slots.last);
	for (uint32_t i = 0; i < s->peer_count; i++) {
		assert(s->peer[i].accepted_upto < s->peer[i].replication.next_slot);
		assert(s->peer[i].replication.next_slot <= s->slots.last + 1);
	}
}

void paxos_step(struct paxos *px, const struct paxos_in *in, struct paxos_out *out)
{
	struct paxos_server *s = &px->server;
	struct paxos_ballot promised_before = s->promised;
	paxos_slot chosen_before = s->chosen_upto;
	bool was_leader = paxos_is_leader(s);

	paxos_output_start(s, out);
	px->registers.events.count = 0;
	s->now_ns = paxos_max(s->now_ns, in->now_ns);
	if (!px->is_started)
		paxos_start(px);

	dispatch(px, in, out);
	if (was_leader && !paxos_is_leader(s))
		notice_lost_leadership(px);
	assert_invariants(s, &promised_before, chosen_before);

	out->registers = px->registers.events.item;
	out->register_count = px->registers.events.count;
	out->deadline_ns = next_deadline(px);
	paxos_output_finish(s);
}
