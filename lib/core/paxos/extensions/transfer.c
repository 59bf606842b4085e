/* transfer: see transfer.h. */
#include "lib/core/paxos/extensions/transfer.h"
#include "lib/core/paxos/rules/election.h"
#include "lib/core/paxos/rules/phase1.h"
#include "lib/core/paxos/state/cluster.h"
#include "lib/core/paxos/state/identity.h"
#include "lib/core/paxos/state/log.h"
#include "lib/core/paxos/state/progress.h"

static bool may_lead(const struct paxos_server *s, const struct paxos_peer *p)
{
	const struct paxos_member *member = paxos_config_find(paxos_config_last(s), p->name);

	return member && member->voter && !paxos_name_is_null(p->name) && !p->roles.never_leads && paxos_vote_counts(s, p, member);
}

/* An initial member may still await the replies to its hello.  Only its next reply shows that it has got them. */
static bool may_count_soon(const struct paxos_server *s, const struct paxos_peer *p)
{
	const struct paxos_member *member = paxos_config_find(paxos_config_last(s), p->name);

	return member && member->voter && !p->roles.never_leads && !paxos_vote_counts(s, p, member) &&
	       !paxos_peer_is_silent(s, p) && p->membership.applicant == 0;
}

const struct paxos_peer *paxos_transfer_best_target(const struct paxos_server *s, const char *favorite)
{
	const struct paxos_peer *best = nullptr;

	for (const struct paxos_peer *p = s->peer; p < s->peer + s->peer_count; p++) {
		bool is_favorite = paxos_name_is(p->name, favorite);

		if (!may_lead(s, p) || (paxos_peer_is_silent(s, p) && !is_favorite))
			continue;
		if (!best || p->accepted_upto + is_favorite > best->accepted_upto)
			best = p;
	}
	return best;
}

static void send_prepare_now(struct paxos_server *s, const char *target)
{
	assert(paxos_is_leader(s));
	paxos_send(s, target, PAXOS_PREPARE_NOW)->ballot = s->ballot;
}

enum paxos_refusal paxos_transfer_start(struct paxos_transfer *transfer, const char *name)
{
	struct paxos_server *s = transfer->server;
	const struct paxos_peer *target = paxos_peer_find(s, name);

	if (!paxos_is_leader(s))
		return PAXOS_NOT_LEADER;
	if (paxos_name_is(s->self.name, name))
		return PAXOS_ALREADY;
	if (paxos_name_is_null(name))
		target = paxos_transfer_best_target(s, "");
	else if (!target || !target->is_member)
		return PAXOS_NO_SUCH_MEMBER;
	if (target && may_count_soon(s, target))
		return PAXOS_TOO_EARLY;
	if (!target || !may_lead(s, target))
		return PAXOS_NO_TARGET;
	if (transfer_is_running(&transfer->state))
		return transfer_has_target(&transfer->state, target->name) ? PAXOS_TAKEN : PAXOS_TRANSFERRING;
	transfer_start(&transfer->state, target->name, s->now_ns + s->options.election_max_ns);
	paxos_transfer_advance(transfer);
	return PAXOS_TAKEN;
}

void paxos_transfer_advance(struct paxos_transfer *transfer)
{
	struct paxos_server *s = transfer->server;
	const struct paxos_peer *target;

	if (!transfer_is_running(&transfer->state) || transfer->state.is_notified)
		return;
	target = paxos_peer_find(s, transfer->state.target);
	if (target && paxos_peer_complete_upto(s, target) >= s->slots.last) {
		transfer_notify(&transfer->state);
		send_prepare_now(s, target->name);
	}
}

void paxos_transfer_heartbeat(struct paxos_transfer *transfer)
{
	if (transfer->state.is_notified && paxos_peer_find(transfer->server, transfer->state.target))
		send_prepare_now(transfer->server, transfer->state.target);
}

static void fail(struct paxos_transfer *transfer)
{
	transfer->server->out->transfer_failed = true;
	transfer_cancel(&transfer->state);
}

void paxos_transfer_tick(struct paxos_transfer *transfer)
{
	if (transfer_is_running(&transfer->state) && transfer->server->now_ns >= transfer->state.deadline_ns)
		fail(transfer);
}

void paxos_transfer_peer_down(struct paxos_transfer *transfer, const char *name)
{
	if (transfer_has_target(&transfer->state, name) && paxos_peer_find(transfer->server, name))
		fail(transfer);
}

void paxos_transfer_resign(struct paxos_server *s, const struct paxos_peer *successor)
{
	if (successor)
		send_prepare_now(s, successor->name);
	paxos_become_follower(s);
}

/* There is no pre-prepare, and the predecessor's ballot in the prepare requests ends the acceptors' quiet period. */
void paxos_transfer_receive_prepare_now(struct paxos_transfer *transfer, const struct paxos_message *m)
{
	struct paxos_server *s = transfer->server;

	if (paxos_has_promised_above(s, &m->ballot))
		return;
	paxos_raise_promise(s, &m->ballot);
	election_timer_end_quiet(&s->timer);
	if (paxos_may_campaign(s))
		paxos_start_phase1(s, &m->ballot);
}
