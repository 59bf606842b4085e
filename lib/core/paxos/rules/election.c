/* election: see election.h. */
#include "lib/core/paxos/rules/election.h"
#include "lib/core/paxos/rules/long_promise.h"
#include "lib/core/paxos/state/ballots.h"
#include "lib/core/paxos/state/cluster.h"
#include "lib/core/paxos/state/identity.h"
#include "lib/core/paxos/state/missing.h"
#include "lib/core/paxos/state/progress.h"

/* --- Changes of state --- */

void paxos_become_follower(struct paxos_server *s)
{
	if (s->state != PAXOS_FOLLOWER)
		election_timer_reset(&s->timer, s->now_ns);
	s->state = PAXOS_FOLLOWER;
	paxos_name_clear(s->leader);
	/* Only a leader keeps removed servers as peers. */
	for (uint32_t i = s->peer_count; i-- > 0;)
		if (!s->peer[i].is_member)
			paxos_peer_drop(s, &s->peer[i]);
}

void paxos_start_campaign(struct paxos_server *s, enum paxos_state state)
{
	assert(!paxos_is_leader(s));
	s->state = state;
	paxos_name_clear(s->leader);
	for (uint32_t i = 0; i < s->peer_count; i++) {
		s->peer[i].prepared_from = 0;
		s->peer[i].has_promised = false;
	}
	election_timer_retry(&s->timer, s->now_ns);
}

void paxos_become_leader(struct paxos_server *s)
{
	struct paxos_leadership *leadership = &s->leadership;

	assert(s->state == PAXOS_CANDIDATE);
	s->state = PAXOS_LEADER;
	paxos_name_set(s->leader, s->self.name);
	s->candidate_wait = (struct paxos_candidate_wait){};
	election_timer_clear_attempts(&s->timer);
	election_timer_end_quiet(&s->timer);

	/* Phase 1 has supplied all values that may be chosen. */
	paxos_fetch_cancel(s);
	paxos_name_clear(s->incoming.sender);

	leadership->first_slot = s->chosen_upto + 1;
	leadership->accepted_upto = s->chosen_upto;
	leadership->unflushed.first = leadership->unflushed.end = 0;
	leadership->elected_ns = s->now_ns;
	for (uint32_t i = 0; i < s->peer_count; i++)
		paxos_progress_restart(s, &s->peer[i]);
}

bool paxos_may_campaign(const struct paxos_server *s)
{
	if (!paxos_has_role(s, PAXOS_PROPOSER) || s->incoming.is_loading)
		return false;
	if (paxos_next_round(s) == 0 || s->slots.last >= PAXOS_SLOT_MAX)
		return false;
	/* A proposer need not be an acceptor. */
	if (!paxos_has_role(s, PAXOS_ACCEPTOR))
		return s->self.is_voter || s->self.is_learner;
	if (paxos_needs_readmission(s))
		return false;
	if (s->self.is_voter)
		return true;
	/* A learner that led last has gained the acceptor role since.  It may still be the only server that can lead. */
	return s->self.is_learner && s->self.is_original && paxos_name_is(s->promised.node, s->self.name);
}

/* --- Other proposers --- */

void paxos_yield_to_candidate(struct paxos_server *s, const struct paxos_message *m)
{
	/* A late request of a candidate that has since become the leader must not end the quiet period. */
	if (paxos_ballot_cmp(&m->ballot, &s->promised) == 0 && paxos_knows_leader(s))
		return;
	paxos_become_follower(s);
	if (paxos_ballot_cmp(&m->ballot, &s->promised) == 0)
		paxos_wait_for_candidate(s);
	else
		election_timer_reset(&s->timer, s->now_ns);
	election_timer_end_quiet(&s->timer);
}

void paxos_follow_leader(struct paxos_server *s, const struct paxos_message *m)
{
	if (s->state != PAXOS_FOLLOWER || !paxos_name_is(s->leader, m->peer)) {
		paxos_become_follower(s);
		paxos_name_set(s->leader, m->peer);
		s->candidate_wait = (struct paxos_candidate_wait){};
	}
	s->ballot = m->ballot;
	election_timer_clear_attempts(&s->timer);
	paxos_postpone_election(s);
}

/*
 * Section 2.2: a proposer that learns of a higher ballot gives up its own, which the acceptors that have promised the higher one
 * would refuse.
 */
void paxos_receive_nack(struct paxos_server *s, const struct paxos_message *m, bool has_successor)
{
	bool is_proposing = s->state == PAXOS_CANDIDATE || paxos_is_leader(s);
	bool refuses_phase2 = m->slot != 0;

	if (!is_proposing || !paxos_ballot_is(&m->ballot, &s->ballot) || paxos_ballot_cmp(&m->promised, &s->ballot) <= 0)
		return;
	paxos_become_follower(s);
	/* If the rival fails, the deposed leader is the server that can lead again soonest. */
	if (refuses_phase2 && !has_successor)
		paxos_expedite_election(s);
}

/* --- The timer --- */

/* Section 2.4: timeouts decide which proposer tries to lead. */
bool paxos_election_timeout_elapses(struct paxos_server *s)
{
	assert(!paxos_is_leader(s));
	if (!election_timer_has_expired(&s->timer, s->now_ns))
		return false;
	paxos_name_clear(s->leader);
	return true;
}

void paxos_skip_election(struct paxos_server *s)
{
	/* A member of a new cluster may campaign as soon as the other members have replied to it. */
	if (!s->self.is_original)
		paxos_start_first_timeout(s);
	else
		election_timer_reset(&s->timer, s->now_ns);
}

/* An early campaign does no harm, unless a leader's read lease rests on this server. */
void paxos_start_first_timeout(struct paxos_server *s)
{
	election_timer_reset(&s->timer, s->now_ns);
	if (!s->options.lease_reads)
		election_timer_expedite(&s->timer, s->now_ns, s->options.election_min_ns / 2, 0);
}

void paxos_postpone_election(struct paxos_server *s)
{
	election_timer_start_quiet(&s->timer, s->now_ns);
	election_timer_reset(&s->timer, s->now_ns);
}

/* A leader's read lease rests on the quiet period, during which this server must not promise its own ballot either. */
void paxos_expedite_election(struct paxos_server *s)
{
	uint64_t earliest_ns = s->options.lease_reads ? s->timer.quiet_until_ns : 0;

	election_timer_expedite(&s->timer, s->now_ns, paxos_round_trip_ns(s) + 1, earliest_ns);
}
