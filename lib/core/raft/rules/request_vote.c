/* request_vote: see request_vote.h. */
#include "lib/core/raft/rules/request_vote.h"
#include "lib/core/raft/rules/term.h"
#include "lib/core/raft/state/output.h"

#include <assert.h>

/*
 * Figure 2, RequestVote rule 2: "If votedFor is null or candidateId, and candidate's log is at least as up-to-date as
 * receiver's log, grant vote (§5.2, §5.4)"
 */
static bool may_grant_vote(const struct raft_server *s, const struct raft_message *m)
{
	bool vote_is_available = raft_name_is_null(s->voted_for) || raft_name_is(s->voted_for, m->peer);

	return vote_is_available && raft_candidate_is_up_to_date(s, m);
}

/*
 * Section 5.4.1: "If the logs have last entries with different terms, then the log with the later term is more up-to-date.
 * If the logs end with the same term, then whichever log is longer is more up-to-date."
 */
bool raft_candidate_is_up_to_date(const struct raft_server *s, const struct raft_message *m)
{
	if (m->last_log_term != raft_last_log_term(s))
		return m->last_log_term > raft_last_log_term(s);
	return m->last_log_index >= s->log.last;
}

static void grant_vote(struct raft_server *s, const struct raft_message *m)
{
	assert(m->term == s->current_term);
	if (s->state != RAFT_IS_FOLLOWER)
		raft_become_follower(s);
	if (!raft_name_is(s->voted_for, m->peer)) {
		raft_name_set(s->voted_for, m->peer);
		raft_persist_term_and_vote(s);
	}
	election_timer_reset(&s->timer, s->now_ns);
	raft_reply_to_request_vote(s, m, true)->after_persist = true;
}

/* Figure 2, RequestVote RPC, "Receiver implementation" */
void raft_receive_request_vote(struct raft_server *s, const struct raft_message *m)
{
	raft_observe_term(s, m->term);
	if (!raft_is_stale(s, m) && may_grant_vote(s, m))
		grant_vote(s, m);
	else
		raft_reply_to_request_vote(s, m, false);
}

struct raft_message *raft_reply_to_request_vote(struct raft_server *s, const struct raft_message *m, bool vote_granted)
{
	struct raft_message *reply = raft_send(s, m->peer, RAFT_REQUEST_VOTE_OK);

	reply->vote_granted = vote_granted;
	return reply;
}
