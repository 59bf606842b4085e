/*
 * step: handles one input, by calling the rules and the extensions in order.
 *
 * A rule never calls an extension.  It returns its result, and this file passes that on.  Without the calls of the extensions,
 * the functions here are plain Raft.
 */
#include "lib/core/raft/extensions/check_quorum.h"
#include "lib/core/raft/instance.h"
#include "lib/core/raft/rules/append_entries.h"
#include "lib/core/raft/rules/append_entries_reply.h"
#include "lib/core/raft/rules/commit.h"
#include "lib/core/raft/rules/election.h"
#include "lib/core/raft/rules/install_snapshot.h"
#include "lib/core/raft/rules/replication.h"
#include "lib/core/raft/rules/request_vote.h"
#include "lib/core/raft/rules/send_snapshot.h"
#include "lib/core/raft/rules/term.h"
#include "lib/core/raft/state/cluster.h"
#include "lib/core/raft/state/entries.h"
#include "lib/core/raft/state/progress.h"
#include "lib/core/raft/validate.h"

#include <assert.h>

/* --- Results of the rules --- */

/* Reads and transfers end with the leadership. */
static void notice_lost_leadership(struct raft *r)
{
	if (raft_is_leader(&r->server))
		return;
	raft_read_abort(&r->reads);
	transfer_clear(&r->transfer.state);
}

static void try_to_commit(struct raft *r)
{
	struct raft_server *s = &r->server;

	if (!raft_is_leader(s) || !raft_advance_commit_index(s))
		return;
	raft_read_committed(&r->reads);
	raft_membership_adjust(&r->membership);
	raft_replicate_all(s);
	if (raft_membership_must_resign(&r->membership)) {
		raft_transfer_nominate(&r->transfer, "");
		raft_become_follower(s);
	}
}

/* --- Requests of other servers --- */

static void receive_from_candidate(struct raft *r, const struct raft_message *m)
{
	struct raft_server *s = &r->server;

	raft_readmission_note_candidate(&r->readmission, m->peer);
	if (m->pre_vote)
		raft_pre_vote_receive_request(&r->pre_vote, m);
	else if (s->self.is_unconfirmed || raft_check_quorum_protects_leader(s, m))
		raft_reply_to_request_vote(s, m, false);
	else
		raft_receive_request_vote(s, m);
}

static void receive_from_leader(struct raft *r, const struct raft_message *m)
{
	struct raft_server *s = &r->server;

	if (!raft_is_stale(s, m)) {
		if (!raft_leader_message_is_valid(s, m))
			return;
		if (!raft_hints_leader_is_down(&r->hints, m))
			raft_accept_leader(s, m);
		/* TimeoutNow can start the next leadership within this step. */
		notice_lost_leadership(r);
	}
	if (m->type == RAFT_APPEND_ENTRIES)
		raft_receive_append_entries(s, m);
	else if (m->type == RAFT_INSTALL_SNAPSHOT)
		raft_receive_install_snapshot(s, m);
	else
		raft_transfer_receive_timeout_now(&r->transfer, m);
}

/* --- Replies --- */

static void receive_from_voter(struct raft *r, const struct raft_message *reply)
{
	struct raft_peer *p = raft_peer_find(&r->server, reply->peer);

	if (!p || !p->is_member)
		return;
	if (reply->pre_vote)
		raft_pre_vote_receive_reply(&r->pre_vote, p, reply);
	else
		raft_receive_vote(&r->server, p, reply);
}

static void receive_append_entries_reply(struct raft *r, struct raft_peer *p, const struct raft_message *reply)
{
	struct raft_server *s = &r->server;
	bool was_informed_of_removal;

	/* A correct follower acknowledges only entries that this leader has. */
	if (reply->success && reply->match_index > s->log.last)
		return;
	if (!raft_progress_set_incarnation(s, p, reply->incarnation))
		return;
	was_informed_of_removal = raft_membership_is_informed(p);
	raft_read_receive_reply(&r->reads, p, reply);
	if (reply->success) {
		raft_append_entries_succeeded(s, p, reply);
		raft_membership_catch_up(&r->membership, p);
	} else {
		raft_append_entries_failed(s, p, reply);
	}
	if (was_informed_of_removal) {
		raft_peer_drop(s, p);
		return;
	}
	if (p->is_voter)
		try_to_commit(r);
	else
		raft_membership_adjust(&r->membership);
	if (raft_is_leader(s)) {
		raft_transfer_advance(&r->transfer);
		raft_replicate(s, p);
	}
}

static void receive_from_follower(struct raft *r, const struct raft_message *reply)
{
	struct raft_server *s = &r->server;
	struct raft_peer *p = raft_peer_find(s, reply->peer);

	/* The later term of a removed server must not depose the leader (hashicorp/raft#525). */
	if (!p || (!p->is_member && reply->term > s->current_term))
		return;
	raft_observe_term(s, reply->term);
	if (!raft_is_leader(s) || raft_is_stale(s, reply))
		return;
	p->replied_ns = s->now_ns;
	if (reply->type == RAFT_APPEND_ENTRIES_OK)
		receive_append_entries_reply(r, p, reply);
	else if (raft_receive_snapshot_reply(s, p, reply))
		raft_replicate(s, p);
}

/* Figure 2, Followers: a follower only reacts.  It handles the requests that candidates and leaders send. */
static void receive(struct raft *r, const struct raft_message *m)
{
	if (!raft_message_is_valid(&r->server, m))
		return;
	if (m->established)
		raft_readmission_note_established(&r->readmission, m->peer);
	switch (m->type) {
	case RAFT_REQUEST_VOTE:
		receive_from_candidate(r, m);
		break;
	case RAFT_REQUEST_VOTE_OK:
		receive_from_voter(r, m);
		break;
	case RAFT_APPEND_ENTRIES:
	case RAFT_INSTALL_SNAPSHOT:
	case RAFT_TIMEOUT_NOW:
		receive_from_leader(r, m);
		break;
	case RAFT_APPEND_ENTRIES_OK:
	case RAFT_INSTALL_SNAPSHOT_OK:
		receive_from_follower(r, m);
		break;
	case RAFT_HELLO:
		if (raft_readmission_receive_hello(&r->readmission, m))
			raft_membership_adjust(&r->membership);
		break;
	case RAFT_HELLO_OK:
		raft_readmission_receive_hello_reply(&r->readmission, m);
		break;
	default:
		assert(!"a message type");
	}
}

/* --- Time --- */

static void send_heartbeats(struct raft *r)
{
	struct raft_server *s = &r->server;

	raft_schedule_heartbeat(s);
	raft_read_heartbeat(&r->reads);
	for (uint32_t i = s->peer_count; i-- > 0;) {
		if (raft_membership_gives_up(&r->membership, &s->peer[i]))
			raft_peer_drop(s, &s->peer[i]);
		else
			raft_send_heartbeat(s, &s->peer[i]);
	}
	raft_membership_adjust(&r->membership);
	raft_transfer_heartbeat(&r->transfer);
}

static void tick_leader(struct raft *r)
{
	struct raft_server *s = &r->server;

	raft_transfer_tick(&r->transfer);
	if (s->now_ns < s->leadership.heartbeat_ns)
		return;
	if (raft_check_quorum_has_failed(s))
		raft_become_follower(s);
	else
		send_heartbeats(r);
}

static void campaign(struct raft *r)
{
	if (raft_pre_vote_is_needed(&r->pre_vote))
		raft_pre_vote_start(&r->pre_vote);
	else
		raft_start_election(&r->server, false);
}

static void tick(struct raft *r)
{
	raft_readmission_tick(&r->readmission);
	if (raft_is_leader(&r->server))
		tick_leader(r);
	else if (raft_election_timeout_elapses(&r->server))
		campaign(r);
}

static uint64_t earlier(uint64_t a_ns, uint64_t b_ns)
{
	return a_ns < b_ns ? a_ns : b_ns;
}

static uint64_t next_deadline(const struct raft *r)
{
	const struct raft_server *s = &r->server;
	uint64_t deadline_ns = UINT64_MAX;

	if (raft_is_leader(s))
		deadline_ns = earlier(s->leadership.heartbeat_ns, transfer_deadline(&r->transfer.state));
	/* A server that may not campaign needs its timeout only to forget the leader. */
	else if (!raft_name_is_null(s->leader) || raft_may_campaign(s))
		deadline_ns = s->timer.deadline_ns;
	return earlier(deadline_ns, s->self.review_ns);
}

/* --- The step --- */

static enum raft_refusal propose(struct raft *r, const struct raft_in *in)
{
	if (!raft_is_leader(&r->server))
		return RAFT_NOT_LEADER;
	if (transfer_is_running(&r->transfer.state))
		return RAFT_TRANSFERRING;
	return raft_append_commands(&r->server, in->entries, in->count);
}

static void resign(struct raft *r, const char *favorite)
{
	if (!raft_is_leader(&r->server))
		return;
	raft_transfer_nominate(&r->transfer, favorite);
	raft_become_follower(&r->server);
}

static void dispatch(struct raft *r, const struct raft_in *in, struct raft_out *out)
{
	struct raft_server *s = &r->server;

	switch (in->kind) {
	case RAFT_TICK:
		tick(r);
		break;
	case RAFT_RECV:
		receive(r, in->message);
		break;
	case RAFT_PROPOSE:
		out->refused = propose(r, in);
		break;
	case RAFT_READ:
		out->refused = raft_read_request(&r->reads);
		break;
	case RAFT_PERSISTED:
		raft_entries_persisted(s, in->index);
		try_to_commit(r);
		break;
	case RAFT_JOIN:
		out->refused = raft_membership_join(&r->membership, in->name);
		break;
	case RAFT_LEAVE:
		out->refused = raft_membership_leave(&r->membership, in->name);
		break;
	case RAFT_TRANSFER:
		out->refused = raft_transfer_start(&r->transfer, in->name);
		break;
	case RAFT_COMPACTED:
		raft_entries_compacted(s, &in->snapshot, in->first_index);
		break;
	case RAFT_INSTALLED:
		if (raft_snapshot_installed(s, &in->snapshot, in->config))
			try_to_commit(r);
		break;
	case RAFT_INSTALL_FAILED:
		raft_snapshot_failed(s);
		break;
	case RAFT_RESIGN:
		resign(r, in->name);
		break;
	case RAFT_PEER_DOWN:
		raft_hints_peer_down(&r->hints, in->name);
		raft_transfer_peer_down(&r->transfer, in->name);
		break;
	case RAFT_PEER_SENDING:
		raft_hints_peer_sending(&r->hints, in->name);
		break;
	case RAFT_PEER_RECEIVING:
		raft_hints_peer_receiving(&r->hints, in->name);
		break;
	default:
		assert(!"a kind of input");
	}
}

/* The invariants of state/server.h. */
static void assert_invariants(const struct raft_server *s, raft_term term_before)
{
	assert(s->snapshot.index <= s->commit_index);
	assert(s->commit_index <= s->log.last);
	assert(s->persisted_index <= s->log.last);
	assert(s->log.first <= s->snapshot.index + 1);
	assert(s->current_term >= term_before);
	assert(s->current_term >= raft_last_log_term(s));
	if (!raft_is_leader(s))
		return;
	for (uint32_t i = 0; i < s->peer_count; i++) {
		assert(s->peer[i].match_index < s->peer[i].next_index);
		assert(s->peer[i].next_index <= s->log.last + 1);
	}
	assert(!raft_has_committed_in_term(s) || raft_configs_uncommitted(&s->configs) <= 1);
}

void raft_step(struct raft *r, const struct raft_in *in, struct raft_out *out)
{
	struct raft_server *s = &r->server;
	raft_term term_before = s->current_term;

	memset(out, 0, sizeof(*out));
	s->out = out;
	s->messages.count = 0;
	if (in->now_ns > s->now_ns)
		s->now_ns = in->now_ns;
	if (!r->is_started)
		raft_start(r);

	dispatch(r, in, out);
	notice_lost_leadership(r);
	raft_apply_committed(s);
	assert_invariants(s, term_before);

	out->messages = s->messages.message;
	out->message_count = s->messages.count;
	out->deadline_ns = next_deadline(r);
	s->out = nullptr;
}
