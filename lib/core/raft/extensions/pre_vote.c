/* pre_vote: see pre_vote.h. */
#include "lib/core/raft/extensions/pre_vote.h"
#include "lib/core/raft/extensions/check_quorum.h"
#include "lib/core/raft/rules/election.h"
#include "lib/core/raft/rules/request_vote.h"
#include "lib/core/raft/rules/term.h"
#include "lib/core/raft/state/cluster.h"

#include <assert.h>

/* --- The pre-candidate --- */

bool raft_pre_vote_is_needed(const struct raft_pre_vote *pre_vote)
{
	return pre_vote->server->options.pre_vote && !raft_is_sole_voter(pre_vote->server);
}

static void count_pre_votes(struct raft_server *s)
{
	if (!raft_has_majority_of_votes(s))
		return;
	if (raft_may_campaign(s))
		raft_start_election(s, false);
	else
		raft_become_follower(s);
}

void raft_pre_vote_start(struct raft_pre_vote *pre_vote)
{
	struct raft_server *s = pre_vote->server;

	assert(raft_may_campaign(s));
	assert(raft_name_is_null(s->leader));
	s->state = RAFT_IS_PRE_CANDIDATE;
	pre_vote->started_ns = s->now_ns;
	raft_clear_votes(s);
	election_timer_retry(&s->timer, s->now_ns);
	for (uint32_t i = 0; i < s->peer_count; i++) {
		struct raft_message *request;

		if (!s->peer[i].is_voter)
			continue;
		request = raft_send_request_vote(s, &s->peer[i]);
		request->term = s->current_term + 1;
		request->pre_vote = true;
	}
	count_pre_votes(s);
}

/* A grant carries the term that was requested, and a refusal the voter's own term. */
void raft_pre_vote_receive_reply(struct raft_pre_vote *pre_vote, struct raft_peer *p, const struct raft_message *reply)
{
	struct raft_server *s = pre_vote->server;

	if (!reply->vote_granted)
		raft_observe_term(s, reply->term);
	if (s->state != RAFT_IS_PRE_CANDIDATE || reply->term > s->current_term + 1)
		return;
	raft_record_vote(p, reply);
	count_pre_votes(s);
}

/* --- The voter --- */

/*
 * Two servers that start together would grant each other's pre-vote, and then split the real vote.  With equal logs, the lesser
 * name therefore goes first.  That lasts for one round trip, so that a later request of the other server can succeed.
 */
static bool has_priority(const struct raft_pre_vote *pre_vote, const struct raft_message *request)
{
	const struct raft_server *s = pre_vote->server;
	bool has_just_started = s->state == RAFT_IS_PRE_CANDIDATE && s->now_ns - pre_vote->started_ns < raft_round_trip_ns(s);
	bool logs_are_equal = request->last_log_index == s->log.last && request->last_log_term == raft_last_log_term(s);

	return has_just_started && logs_are_equal && strcmp(s->self.name, request->peer) < 0;
}

void raft_pre_vote_receive_request(struct raft_pre_vote *pre_vote, const struct raft_message *request)
{
	struct raft_server *s = pre_vote->server;
	bool is_up_to_date = raft_candidate_is_up_to_date(s, request);
	bool has_leader = raft_has_live_leader(s, request->peer);
	bool would_vote = request->term > s->current_term && is_up_to_date && !has_leader && !s->self.is_unconfirmed;
	bool is_granted = would_vote && !has_priority(pre_vote, request);
	struct raft_message *reply = raft_reply_to_request_vote(s, request, is_granted);

	reply->pre_vote = true;
	if (is_granted)
		reply->term = request->term;
	if (is_granted && s->state == RAFT_IS_PRE_CANDIDATE)
		raft_become_follower(s);
	/* The cluster needs a leader, and this server has the better log. */
	if (!is_up_to_date && !has_leader && s->state == RAFT_IS_FOLLOWER)
		raft_expedite_election(s);
}
