/* pre_prepare: see pre_prepare.h. */
#include "lib/core/paxos/extensions/pre_prepare.h"
#include "lib/core/paxos/extensions/check_quorum.h"
#include "lib/core/paxos/rules/acceptor.h"
#include "lib/core/paxos/rules/election.h"
#include "lib/core/paxos/rules/phase1.h"
#include "lib/core/paxos/state/ballots.h"
#include "lib/core/paxos/state/identity.h"
#include "lib/core/paxos/state/missing.h"
#include "lib/core/paxos/state/quorum.h"

/* --- The pre-candidate --- */

static uint64_t agreement_of(const struct paxos_server *s, const struct paxos_peer *p)
{
	(void)s;
	return !p || p->has_promised;
}

void paxos_pre_prepare_count(struct paxos_pre_prepare *pre)
{
	struct paxos_server *s = pre->server;

	assert(s->state == PAXOS_PRE_CANDIDATE);
	if (paxos_joint_quorum_value(s, PAXOS_PHASE_1, agreement_of) == 0)
		return;
	/* The server may have learned of its removal meanwhile. */
	if (paxos_may_campaign(s))
		paxos_start_phase1(s, nullptr);
	else
		paxos_become_follower(s);
}

void paxos_pre_prepare_start(struct paxos_pre_prepare *pre)
{
	struct paxos_server *s = pre->server;

	paxos_start_campaign(s, PAXOS_PRE_CANDIDATE);
	pre->started_ns = s->now_ns;
	s->predecessor.round = 0;
	s->ballot.round = paxos_next_round(s);
	paxos_name_set(s->ballot.node, s->self.name);
	for (uint32_t i = 0; i < s->peer_count; i++) {
		if (s->peer[i].is_voter) {
			struct paxos_message *m = paxos_send_prepare(s, &s->peer[i], s->chosen_upto + 1);

			m->pre = true;
			m->slot = s->slots.contiguous_upto;
		}
	}
	paxos_pre_prepare_count(pre);
}

static bool is_awaited(const struct paxos_server *s, const struct paxos_message *reply)
{
	return s->state == PAXOS_PRE_CANDIDATE && paxos_ballot_is(&reply->ballot, &s->ballot);
}

void paxos_pre_prepare_receive_promise(struct paxos_pre_prepare *pre, struct paxos_peer *p, const struct paxos_message *m)
{
	if (!is_awaited(pre->server, m))
		return;
	paxos_identify_peer(pre->server, p, m);
	p->has_promised = true;
	paxos_pre_prepare_count(pre);
}

void paxos_pre_prepare_receive_nack(struct paxos_pre_prepare *pre, const struct paxos_message *m)
{
	struct paxos_server *s = pre->server;
	bool ballot_was_too_low = paxos_ballot_cmp(&m->promised, &m->ballot) >= 0;

	if (!is_awaited(s, m))
		return;
	paxos_fetch_now(s, m->upto, m->peer);
	if (ballot_was_too_low && s->timer.attempts <= PAXOS_MEMBERS_MAX)
		paxos_expedite_election(s);
}

/* --- The acceptor --- */

/* Two simultaneous pre-candidates would agree to each other, and then duel.  For one round trip, the lower name goes first. */
static bool has_priority(const struct paxos_pre_prepare *pre, const struct paxos_message *m)
{
	const struct paxos_server *s = pre->server;
	bool is_simultaneous = s->state == PAXOS_PRE_CANDIDATE && s->now_ns - pre->started_ns < paxos_round_trip_ns(s);

	return is_simultaneous && m->slot <= s->slots.contiguous_upto && strcmp(s->self.name, m->peer) < 0;
}

static bool supports_another_proposer(const struct paxos_server *s, const struct paxos_message *m)
{
	if (paxos_check_quorum_protects_leader(s, m))
		return true;
	return s->now_ns < s->long_promise_until_ns && !paxos_name_is(s->promised.node, m->peer);
}

static struct paxos_message *agree(struct paxos_server *s, const struct paxos_message *m)
{
	struct paxos_message *reply;

	if (s->state == PAXOS_PRE_CANDIDATE)
		paxos_become_follower(s);
	reply = paxos_send(s, m->peer, PAXOS_PROMISE);
	reply->ballot = m->ballot;
	reply->from = m->from;
	reply->incarnation = s->options.incarnation;
	reply->learner = !paxos_is_durably_original(s);
	return reply;
}

void paxos_pre_prepare_receive_request(struct paxos_pre_prepare *pre, const struct paxos_message *m)
{
	struct paxos_server *s = pre->server;
	/* Paxos lets any server lead, but one that must first fetch chosen slots would keep the clients waiting. */
	bool sender_lags = m->slot < s->chosen_upto || m->from < s->slots.first;
	bool is_committed = supports_another_proposer(s, m);
	struct paxos_message *reply;

	if (paxos_ballot_cmp(&m->ballot, &s->promised) <= 0 || sender_lags || is_committed || has_priority(pre, m))
		reply = paxos_send_nack(s, m);
	else
		reply = agree(s, m);
	reply->pre = true;
	reply->upto = s->chosen_upto;
	/* There is no leader, and this server is the better candidate. */
	if (sender_lags && !is_committed && s->state == PAXOS_FOLLOWER)
		paxos_expedite_election(s);
}
