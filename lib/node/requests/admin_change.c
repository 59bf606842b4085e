/* admin_change: see admin_change.h. */
#include "lib/node/requests/admin_change.h"
#include "lib/node/requests/forward.h"
#include "lib/node/requests/joiner.h"
#include "lib/node/requests/preference.h"
#include "lib/node/requests/progress.h"
#include "lib/node/requests/read.h"

#include <assert.h>

#define OTHER_ELECTED "another node was elected during the transfer"

const struct admin_type admin_types[ADMIN_KINDS] = {
	[ADMIN_JOIN] = { "join", "\"type\":\"join_ok\"", EVENT_JOIN },
	[ADMIN_LEAVE] = { "leave", "\"type\":\"leave_ok\"", EVENT_LEAVE },
	[ADMIN_TRANSFER] = { "transfer", "\"type\":\"transfer_ok\"", EVENT_TRANSFER },
	[ADMIN_SNAPSHOT] = { .request = "snapshot", .reply = "\"type\":\"snapshot_ok\"" },
};

static void copy_name(const struct waiting *w, char name[static WIRE_NAME_BYTES_MAX + 1])
{
	assert(w->body_len <= WIRE_NAME_BYTES_MAX);
	memcpy(name, waiting_body(w).p, w->body_len);
	name[w->body_len] = '\0';
}

/* A joiner has to load what it has received, so the whole of its long timeout starts again. */
uint64_t admin_progress(struct requests *r, const struct waiting *w)
{
	char name[WIRE_NAME_BYTES_MAX + 1];
	uint64_t delivered_ns;

	if (kind_of(w) == ADMIN_SNAPSHOT)
		return apply_snapshot_status(r->apply).progress_ns;
	if (kind_of(w) == ADMIN_LEAVE && w->key & PROPOSED)
		return progress_of_log(r);
	if (kind_of(w) == ADMIN_TRANSFER && r->view->draining)
		return r->env->now_ns;
	if (kind_of(w) != ADMIN_JOIN || !r->view->leads)
		return 0;
	copy_name(w, name);
	delivered_ns = joiner_progress_ns(r->admin->joiners, name);
	return delivered_ns ? delivered_ns + (CHANGE_TIMEOUTS - 1) * r->env->options->request_timeout_ns : 0;
}

static bool is_fulfilled(const struct requests *r, enum admin_kind kind, const char *name)
{
	enum membership membership;

	if (kind == ADMIN_TRANSFER)
		return *name ? !strcmp(r->view->leader, name) : consensus_can_forward(r->consensus);
	membership = consensus_membership(r->consensus, name);
	if (kind == ADMIN_LEAVE)
		return membership == NOT_A_MEMBER;
	return membership == VOTER || (membership == LEARNER && r->view->leads && consensus_stays_learner(r->consensus, name));
}

/* At a leader: requests the proof if there is none yet.  `depose` forgets a round that is lost. */
static bool is_proven(struct requests *r, struct waiting *w)
{
	uint64_t round = number_of(w);

	if (w->key & PROVEN)
		return true;
	if (!round) {
		round = consensus_confirm_leadership(r->consensus);
		w->key |= round << NUMBER_SHIFT;
	}
	return round && round <= r->view->confirmed_round && r->view->commit >= r->view->read_index;
}

/*
 * A node that does not reply is not added.  If it is already a learner, it is removed again.  That is certain once the
 * protocol finds no such member and no change in progress.
 */
static bool may_join(struct requests *r, struct waiting *w, const char *name)
{
	bool is_member = consensus_membership(r->consensus, name) != NOT_A_MEMBER;
	uint64_t due_ns = later(w->deadline_ns, admin_progress(r, w) + r->env->options->request_timeout_ns);
	const char *why;

	if (joiner_is_fit(r->admin->joiners, name, due_ns, &why)) {
		if (is_member && w->key & PROPOSED)
			w->key |= LEARNS;
		if (is_member || !(w->key & LEARNS))
			return true;
		why = "the joining node was removed before it caught up with the leader";
	}
	if (!why)
		return false;
	w->key &= ~(uint64_t)PROPOSED;
	if (consensus_step(r->consensus, &(struct event){ .kind = EVENT_LEAVE, .name = name })->refused == REFUSED_NO_SUCH_MEMBER)
		wait_fail(r, w, WIRE_ABORT, why);
	return false;
}

/* A new leader gets as much time as for any forwarded request. */
static struct origin with_new_deadline(const struct requests *r, struct origin from)
{
	from.deadline_ns = r->env->now_ns + r->env->options->request_timeout_ns;
	from.postponed_ns = 0;
	return from;
}

/* Another node leads now. */
static void pass_to_leader(struct requests *r, struct waiting *w, const char *name)
{
	struct origin from = with_new_deadline(r, waiting_origin(w));
	struct buf b = { 0 };

	buf_printf(&b, "{\"type\":\"%s\"", admin_types[kind_of(w)].request);
	if (*name) {
		buf_puts(&b, kind_of(w) == ADMIN_TRANSFER ? ",\"to\":" : ",\"node\":");
		wire_put_string(&b, name, strlen(name));
	}
	buf_putc(&b, '}');
	/* A transfer never runs again, or two could undo each other for ever.  A read shows who leads now. */
	if (w->key & PROPOSED)
		read_barrier(r, WAIT_CLASS_admin, &from, (struct wire_text){ b.at, b.len });
	else
		forward_request(r, &from, (struct wire_text){ b.at, b.len });
	buf_release(&b);
	w->done = true;
	env_repeat_turn(r->env);
}

void admin_confirm_own_election(struct requests *r, const struct origin *origin, struct wire_text body)
{
	struct origin from = with_new_deadline(r, *origin);

	preference_hold(r);
	read_barrier(r, WAIT_CLASS_admin, &from, body);
}

/* Without this member, the store would have no state that a majority has confirmed. */
static bool is_last_trusted_voter(const struct requests *r, const char *name)
{
	struct members all;
	bool has_outvoted = false;

	consensus_members(r->consensus, &all);
	for (const struct member *m = all.member; m < all.member + all.count; m++) {
		if (!m->voter || !strcmp(m->name, name))
			continue;
		if (!apply_member_is_outvoted(r->apply, m->name))
			return false;
		has_outvoted = true;
	}
	return has_outvoted;
}

static void propose(struct requests *r, struct waiting *w, const char *name)
{
	enum admin_kind kind = kind_of(w);
	const struct outcome *outcome;

	if (kind == ADMIN_LEAVE && is_last_trusted_voter(r, name)) {
		wait_fail_with(r, w, (struct wire_failure){ WIRE_ABORT, REASON_OUTVOTED, "all remaining voters would be outvoted" });
		return;
	}
	if (kind == ADMIN_TRANSFER)
		outcome = consensus_request_transfer(r->consensus, name);
	else
		outcome = consensus_step(r->consensus, &(struct event){ .kind = admin_types[kind].event, .name = name });
	if (outcome->refused == REFUSED_NO_TARGET && *name) {
		wait_fail(r, w, WIRE_ABORT, "the named node cannot lead: it cannot vote yet, or lacks the role");
	} else if (outcome->why) {
		wait_fail(r, w, WIRE_ABORT, outcome->why);
	} else if (!outcome->elsewhere) {
		w->key = (w->key & FLAGS) | PROPOSED | BEGUN;
		if (kind == ADMIN_LEAVE)
			w->key |= storage_last_index(r->storage) << NUMBER_SHIFT;
	}
}

/* The change is fulfilled.  Replies once that is known to be durable and current. */
static void confirm(struct requests *r, struct waiting *w, const char *name)
{
	if (kind_of(w) != ADMIN_TRANSFER && !consensus_change_is_stored(r->consensus, name))
		return;
	/* A transfer to the present leader sends no message that would start the hold. */
	if (kind_of(w) == ADMIN_TRANSFER && r->view->leads)
		preference_hold(r);
	if (!*name || is_proven(r, w))
		wait_reply(r, w, wire_text_of(admin_types[kind_of(w)].reply));
}

void admin_advance_change(struct requests *r, struct waiting *w)
{
	enum admin_kind kind = kind_of(w);
	char name[WIRE_NAME_BYTES_MAX + 1];

	/* The request runs after that transfer, so that it has the last word and starts a hold. */
	if (kind == ADMIN_TRANSFER && requests_transfers_for_priority(r))
		return;
	copy_name(w, name);
	if (kind == ADMIN_TRANSFER && r->view->leads && !(w->key & BEGUN) && apply_member_is_outvoted(r->apply, name)) {
		wait_fail_with(r, w, (struct wire_failure){ WIRE_ABORT, REASON_OUTVOTED, CONSENSUS_TARGET_OUTVOTED });
		return;
	}
	/* Once its index is committed, a leave has happened or never will. */
	if (kind == ADMIN_LEAVE && w->key & PROPOSED) {
		if (r->view->commit < number_of(w))
			return;
		w->key = (w->key & FLAGS & ~PROPOSED) | HAPPENED | (is_fulfilled(r, kind, name) ? PROVEN : 0);
	}
	if (kind != ADMIN_TRANSFER && w->key & BEGUN && is_fulfilled(r, kind, name)) {
		w->key |= HAPPENED;
	} else if (w->key & HAPPENED && (r->view->leads || kind == ADMIN_LEAVE)) {
		wait_fail(r, w, WIRE_TIMEOUT, "a later membership change reversed this change");
		return;
	}
	if (is_fulfilled(r, kind, name) && (r->view->leads || w->key & PROVEN || (w->key & PROPOSED && !*name))) {
		confirm(r, w, name);
		return;
	}
	if (kind == ADMIN_JOIN && view_can_propose(r->view) && !may_join(r, w, name))
		return;
	if (w->key & PROPOSED && (kind != ADMIN_TRANSFER || !is_fulfilled(r, kind, name))) {
		if (kind == ADMIN_TRANSFER && r->view->leads && !view_hands_over(r->view))
			wait_fail(r, w, WIRE_ABORT, "the leadership transfer timed out: the target lags too far behind, or was not elected");
		else if (kind == ADMIN_TRANSFER && consensus_can_forward(r->consensus))
			wait_fail(r, w, WIRE_TIMEOUT, OTHER_ELECTED);
		return;
	}
	if (consensus_can_forward(r->consensus))
		pass_to_leader(r, w, name);
	else
		propose(r, w, name);
}

/* The barrier has confirmed the leader after a transfer. */
void admin_resume_transfer(struct requests *r, const struct origin *from, struct wire_text body, uint64_t index)
{
	struct wire_value to;

	(void)index;
	wire_body(WIRE_NAMES("to"), body, &to);
	if (wire_is(&to, r->view->leader))
		outbox_reply(r->outbox, from, wire_text_of(admin_types[ADMIN_TRANSFER].reply));
	else
		outbox_reply_error(r->outbox, from, WIRE_TIMEOUT, OTHER_ELECTED);
}
