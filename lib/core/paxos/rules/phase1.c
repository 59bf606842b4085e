/* phase1: see phase1.h. */
#include "lib/core/paxos/rules/phase1.h"
#include "lib/core/paxos/rules/election.h"
#include "lib/core/paxos/rules/learner.h"
#include "lib/core/paxos/rules/long_promise.h"
#include "lib/core/paxos/state/ballots.h"
#include "lib/core/paxos/state/cluster.h"
#include "lib/core/paxos/state/identity.h"
#include "lib/core/paxos/state/log.h"
#include "lib/core/paxos/state/missing.h"
#include "lib/core/paxos/state/quorum.h"

static void request_promises(struct paxos_server *);

/* Phase 1a: the candidate takes a new ballot, and asks the acceptors to promise it.  It needs a quorum of them. */
void paxos_start_phase1(struct paxos_server *s, const struct paxos_ballot *predecessor)
{
	if (!paxos_next_ballot(s, &s->ballot)) {
		paxos_become_follower(s);
		return;
	}
	paxos_start_campaign(s, PAXOS_CANDIDATE);
	s->predecessor = predecessor ? *predecessor : (struct paxos_ballot){};
	paxos_raise_promise(s, &s->ballot);
	request_promises(s);
}

/*
 * P2c: each proposal must be justified by some quorum S.  Consider what the members of S have accepted in that slot, in ballots
 * below the proposal's.  Case (a): they have accepted nothing, and any value is allowed.  Case (b): the proposal must repeat the
 * value of the highest of those ballots.
 *
 * This function keeps the proposal with that highest ballot.  A slot that is still empty at the end of phase 1 is case (a).
 */
void paxos_adopt_if_higher(struct paxos_server *s, paxos_slot slot, const struct paxos_ballot *ballot,
			   const struct paxos_value *values, uint32_t at)
{
	if (slot <= s->chosen_upto)
		return;
	if (paxos_ballot_cmp(ballot, paxos_slots_ballot(&s->slots, slot)) > 0)
		paxos_accept_values(s, ballot, slot, 1, values, at);
}

static uint64_t promise_of(const struct paxos_server *s, const struct paxos_peer *p)
{
	/* A null peer is the candidate.  Like any other promise, its own counts only once it is on stable storage. */
	return p ? p->has_promised : paxos_is_durable(s, s->promise_record);
}

/* The set S of P2c.  A configuration among the adopted values may decide the later slots, so it needs a quorum too. */
bool paxos_quorum_has_promised(const struct paxos_server *s)
{
	assert(s->state == PAXOS_CANDIDATE);
	return paxos_joint_quorum_value(s, PAXOS_PHASE_1, promise_of) > 0;
}

/* --- Prepare requests --- */

struct paxos_message *paxos_send_prepare(struct paxos_server *s, const struct paxos_peer *p, paxos_slot from)
{
	struct paxos_message *m = paxos_send(s, p->name, PAXOS_PREPARE);

	m->ballot = s->ballot;
	m->from = from;
	m->transfer = s->predecessor.round > 0;
	m->promised = s->predecessor;
	m->incarnation = s->options.incarnation;
	return m;
}

static void request_promise(struct paxos_server *s, struct paxos_peer *p, paxos_slot from)
{
	struct paxos_message *m = paxos_send_prepare(s, p, from);

	assert(from > s->chosen_upto);
	p->prepared_from = from;
	p->promise_ns = s->now_ns;
	/* The acceptor omits the proposals that this server already has. */
	if (from <= s->slots.last)
		m->has_in = *paxos_slots_run(&s->slots, from, &m->has);
	m->after_persist = !paxos_ballots_are_reserved(s);
}

/* Sends a request to each acceptor that has not had one. */
static void request_promises(struct paxos_server *s)
{
	for (uint32_t i = 0; i < s->peer_count; i++)
		if (s->peer[i].is_voter && s->peer[i].prepared_from == 0)
			request_promise(s, &s->peer[i], s->chosen_upto + 1);
}

/* --- Promises --- */

static bool is_awaited(const struct paxos_server *s, const struct paxos_peer *p, const struct paxos_message *m)
{
	return paxos_awaits_promise(s, p) && paxos_ballot_is(&m->ballot, &s->ballot) && m->from >= p->prepared_from;
}

/* Returns false if a proposal would be missed: the acceptor has compacted it, or it lies too far beyond a gap. */
static bool adopt_reported_proposals(struct paxos_server *s, paxos_slot requested_from, const struct paxos_message *m)
{
	if (m->from > requested_from)
		return false;
	for (uint32_t i = 0; i < m->count; i++) {
		if (m->values[i].slot > s->slots.contiguous_upto + PAXOS_GAP_MAX)
			return false;
		paxos_adopt_if_higher(s, m->values[i].slot, &m->values[i].ballot, m->values, i);
	}
	return true;
}

/* The election does not time out, so the candidate repeats its other requests.  A quorum may not need the slow acceptor. */
void paxos_promise_has_advanced(struct paxos_server *s, struct paxos_peer *sender)
{
	sender->promise_ns = s->now_ns;
	election_timer_reset(&s->timer, s->now_ns);
	paxos_protect_long_promise(s);
	for (uint32_t i = 0; i < s->peer_count; i++) {
		struct paxos_peer *p = &s->peer[i];

		if (p->is_voter && paxos_awaits_promise(s, p) && s->now_ns - p->promise_ns >= s->options.election_max_ns)
			request_promise(s, p, paxos_max(p->prepared_from, s->chosen_upto + 1));
	}
}

/* A promise that is too long for one message arrives in parts. */
static void request_next_part(struct paxos_server *s, struct paxos_peer *p, const struct paxos_message *m)
{
	paxos_promise_has_advanced(s, p);
	request_promise(s, p, paxos_max(m->values[m->count - 1].slot, s->chosen_upto) + 1);
}

bool paxos_receive_promise(struct paxos_server *s, struct paxos_peer *p, const struct paxos_message *m)
{
	if (!is_awaited(s, p, m))
		return false;
	paxos_identify_peer(s, p, m);
	if (!adopt_reported_proposals(s, p->prepared_from, m)) {
		/* P2c cannot be ensured.  The server first learns what the acceptor knows as chosen. */
		paxos_become_follower(s);
		paxos_fetch_now(s, paxos_max(m->upto, m->from - 1), m->peer);
		return false;
	}
	paxos_learn_from_promise(s, m);

	/* A configuration among the values may have removed this acceptor, or added others. */
	p = paxos_peer_find(s, m->peer);
	if (!p)
		return false;
	if (m->more)
		request_next_part(s, p, m);
	else
		p->has_promised = true;
	request_promises(s);
	return true;
}
