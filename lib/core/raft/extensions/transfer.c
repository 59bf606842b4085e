/* transfer: see transfer.h. */
#include "lib/core/raft/extensions/transfer.h"
#include "lib/core/raft/rules/election.h"
#include "lib/core/raft/rules/term.h"
#include "lib/core/raft/state/cluster.h"
#include "lib/core/raft/state/output.h"
#include "lib/core/raft/state/progress.h"

static_assert((int)RAFT_NAME_BYTES_MAX <= (int)TRANSFER_NAME_BYTES_MAX, "any server can be the target");

/* --- The leader --- */

static bool can_lead(const struct raft_peer *p)
{
	return p->is_voter && raft_acknowledgments_count(&p->identity) && !raft_name_is_null(p->name);
}

/* An initial member may still await the replies to its hello.  Only its next acknowledgment shows that it has got them. */
static bool may_count_soon(const struct raft_server *s, const struct raft_peer *p)
{
	return p->is_voter && !raft_acknowledgments_count(&p->identity) && !raft_peer_is_silent(s, p) &&
	       p->identity.unadmitted_incarnation != p->identity.reported_incarnation;
}

/* Returns nullptr if no other voter is responsive.  The favorite counts as responsive, and wins a tie. */
static struct raft_peer *most_up_to_date_voter(struct raft_server *s, const char *favorite)
{
	struct raft_peer *best = nullptr;

	for (uint32_t i = 0; i < s->peer_count; i++) {
		struct raft_peer *p = &s->peer[i];
		bool is_favorite = raft_name_is(p->name, favorite);

		if (!can_lead(p) || (raft_peer_is_silent(s, p) && !is_favorite))
			continue;
		if (!best || p->match_index + is_favorite > best->match_index)
			best = p;
	}
	return best;
}

enum raft_refusal raft_transfer_start(struct raft_transfer *transfer, const char *name)
{
	struct raft_server *s = transfer->server;
	bool is_named = !raft_name_is_null(name);
	struct raft_peer *target = is_named ? raft_peer_find(s, name) : most_up_to_date_voter(s, "");

	if (!raft_is_leader(s))
		return RAFT_NOT_LEADER;
	if (raft_name_is(s->self.name, name))
		return RAFT_ALREADY;
	if (is_named && (!target || !target->is_member))
		return RAFT_NO_SUCH_MEMBER;
	if (is_named && may_count_soon(s, target))
		return RAFT_TOO_EARLY;
	if (!target || !can_lead(target))
		return RAFT_NO_TARGET;
	if (transfer_is_running(&transfer->state))
		return transfer_has_target(&transfer->state, target->name) ? RAFT_TAKEN : RAFT_TRANSFERRING;
	transfer_start(&transfer->state, target->name, s->now_ns + s->options.election_max_ns);
	raft_transfer_advance(transfer);
	return RAFT_TAKEN;
}

/* Dissertation 3.10: the leader first sends the target every entry that it lacks, so that the target wins. */
void raft_transfer_advance(struct raft_transfer *transfer)
{
	struct raft_server *s = transfer->server;
	const struct raft_peer *target;

	if (!transfer_is_running(&transfer->state) || transfer->state.is_notified)
		return;
	target = raft_peer_find(s, transfer->state.target);
	if (!target || target->match_index < s->log.last)
		return;
	raft_send(s, target->name, RAFT_TIMEOUT_NOW);
	transfer_notify(&transfer->state);
}

void raft_transfer_heartbeat(struct raft_transfer *transfer)
{
	if (transfer->state.is_notified && raft_peer_find(transfer->server, transfer->state.target))
		raft_send(transfer->server, transfer->state.target, RAFT_TIMEOUT_NOW);
}

static void fail(struct raft_transfer *transfer)
{
	transfer->server->out->transfer_failed = true;
	transfer_cancel(&transfer->state);
}

void raft_transfer_tick(struct raft_transfer *transfer)
{
	if (transfer_is_running(&transfer->state) && transfer->server->now_ns >= transfer->state.deadline_ns)
		fail(transfer);
}

void raft_transfer_peer_down(struct raft_transfer *transfer, const char *name)
{
	if (transfer_has_target(&transfer->state, name) && raft_peer_find(transfer->server, name))
		fail(transfer);
}

void raft_transfer_nominate(struct raft_transfer *transfer, const char *favorite)
{
	const struct raft_peer *successor = most_up_to_date_voter(transfer->server, favorite);

	if (successor)
		raft_send(transfer->server, successor->name, RAFT_TIMEOUT_NOW);
}

/* --- The target --- */

/* Dissertation 3.10: TimeoutNow makes the target campaign immediately, without a pre-vote. */
void raft_transfer_receive_timeout_now(struct raft_transfer *transfer, const struct raft_message *m)
{
	struct raft_server *s = transfer->server;

	if (raft_is_stale(s, m))
		return;
	election_timer_end_quiet(&s->timer);
	if (raft_may_campaign(s))
		raft_start_election(s, true);
	else if (s->self.is_unconfirmed)
		election_timer_expire(&s->timer, s->now_ns);    /* it campaigns as soon as it is confirmed */
}
