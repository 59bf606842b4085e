/*
 * admin: the requests join, leave, transfer and snapshot.
 *
 * The first three go to the leader.  A change that the protocol cannot accept yet, because the previous one is not
 * committed, waits and is retried.  So is one that another leader's change has overridden.  The reply is sent when the
 * committed configuration, or the leader, is as requested.  So a repeated request that is already fulfilled succeeds.
 *
 * A leader may be deposed without knowing it, and a new one may not know the committed configuration yet.  So a reply
 * needs proof that this node led after the request came: it committed a configuration that it proposed since, or a
 * majority confirmed it as for a read.  A node that loses leadership passes on to the next leader what is left to do.
 */
#include "lib/node/requests/admin.h"
#include "lib/base/err.h"
#include "lib/node/requests/forward.h"
#include "lib/node/requests/joiner.h"
#include "lib/node/requests/local_state.h"
#include "lib/node/requests/preference.h"
#include "lib/node/requests/progress.h"
#include "lib/node/requests/read.h"

#include <assert.h>
#include <stdlib.h>

enum { CHANGE_TIMEOUTS = 12 };  /* request timeouts, because a joiner has to catch up first */
static const uint64_t RETRY_NS = 20 * UINT64_C(1000000);

#define OTHER_ELECTED "another node was elected during the transfer"

struct admin {
	struct queue queue;             /* key: see below; body: the node's name */
	bool recheck;                   /* the configuration, the leader or a snapshot has changed */
	uint64_t retry_ns;              /* when the queue is examined even without that */
	struct joiners *joiners;
};

enum admin_kind { ADMIN_JOIN, ADMIN_LEAVE, ADMIN_TRANSFER, ADMIN_SNAPSHOT, ADMIN_KINDS };

static const struct { const char *type, *reply; enum event_kind event; } kinds[ADMIN_KINDS] = {
	[ADMIN_JOIN] = { "join", "\"type\":\"join_ok\"", EVENT_JOIN },
	[ADMIN_LEAVE] = { "leave", "\"type\":\"leave_ok\"", EVENT_LEAVE },
	[ADMIN_TRANSFER] = { "transfer", "\"type\":\"transfer_ok\"", EVENT_TRANSFER },
	[ADMIN_SNAPSHOT] = { .type = "snapshot", .reply = "\"type\":\"snapshot_ok\"" },
};

/*
 * The key of a request has its kind, these flags, and a number.  That number is the entry's index for a leave that is
 * PROPOSED, the index to include for a snapshot, and otherwise the confirmation round that is to prove the leadership.
 */
enum {
	PROPOSED = 16,                  /* the protocol has accepted it */
	PROVEN = 32,                    /* this node led after the request came */
	BEGUN = 64,                     /* it was PROPOSED once, so another leader cannot know that it did not happen */
	LEARNS = 128,                   /* the joiner became a learner while this node led */
	HAPPENED = 256,                 /* a join or leave is committed, and waits only for its confirmation */
	NUMBER_SHIFT = 9, FLAGS = (1 << NUMBER_SHIFT) - 1,
};

static enum admin_kind kind_of(const struct waiting *w)
{
	return (enum admin_kind)(w->key & (PROPOSED - 1));
}

static uint64_t number_of(const struct waiting *w)
{
	return w->key >> NUMBER_SHIFT;
}

static void copy_name(const struct waiting *w, char name[static WIRE_NAME_BYTES_MAX + 1])
{
	assert(w->body_len <= WIRE_NAME_BYTES_MAX);
	memcpy(name, waiting_body(w).p, w->body_len);
	name[w->body_len] = '\0';
}

/* A joiner has to load what it has received, so the whole of its long timeout starts again. */
static uint64_t progress(struct requests *r, const struct waiting *w)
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

/* --- Events --- */

void requests_recheck_admin(struct requests *r)
{
	r->admin->recheck = true;
}

bool requests_need_turn(const struct requests *r)
{
	return r->admin->recheck;
}

/* This leader has committed a configuration. */
static void prove_joins(struct queue *queue)
{
	for (struct waiting *w = queue_front(queue); w; w = queue_next(queue, w))
		if (w->key & PROPOSED && kind_of(w) == ADMIN_JOIN)
			w->key |= PROVEN;
}

/* This node has stopped leading in its epoch. */
static void depose(struct queue *queue, bool by_next_election)
{
	for (struct waiting *w = queue_front(queue); w; w = queue_next(queue, w)) {
		w->sent |= (w->key & BEGUN) != 0;
		/* The next leader may commit the entry of a leave: to propose it again now could run it twice. */
		if (kind_of(w) == ADMIN_SNAPSHOT || (kind_of(w) == ADMIN_LEAVE && w->key & PROPOSED))
			continue;
		w->key &= FLAGS & ~LEARNS;
		if (kind_of(w) != ADMIN_TRANSFER)
			w->key &= ~(uint64_t)PROPOSED;
		else if (w->key & PROPOSED && by_next_election)
			w->key |= PROVEN;
	}
}

/* A leader that resigns nominates its most up-to-date follower.  That one has to transfer the leadership to the named node. */
static void restart_named_transfers(struct queue *queue)
{
	for (struct waiting *w = queue_front(queue); w; w = queue_next(queue, w))
		if (kind_of(w) == ADMIN_TRANSFER && w->body_len)
			w->key &= ~(uint64_t)PROPOSED;
}

void admin_stepped(struct requests *r, const struct stepped *step)
{
	const struct consensus_view *before = r->view;
	struct admin *admin = r->admin;

	if (before->leads && step->config_changed && step->epoch == before->epoch)
		prove_joins(&admin->queue);
	if (before->draining && step->cause == EVENT_RESIGN)
		restart_named_transfers(&admin->queue);
	if (before->leads && (!step->leads || step->epoch != before->epoch))
		depose(&admin->queue, step->epoch == before->epoch + 1 && !*step->leader);
	admin->recheck |= step->config_changed || step->transfer_failed || step->leads != before->leads ||
			  (step->reads_confirmed && admin->queue.count);
}

void admin_entries_lost(struct requests *r, uint64_t from, uint64_t upto)
{
	struct queue *queue = &r->admin->queue;

	for (struct waiting *w = queue_front(queue); w; w = queue_next(queue, w))
		if (kind_of(w) == ADMIN_LEAVE && w->key & PROPOSED && number_of(w) >= from && number_of(w) <= upto)
			w->key &= FLAGS & ~PROPOSED;
}

bool requests_receive_status(struct requests *r, const struct wire_line *line)
{
	/* A node that is still loading replies with an error. */
	if (line->in_reply_to.kind == WIRE_ABSENT ||
	    (!wire_text_is(line->type, "status_ok") && !wire_text_is(line->type, "error")))
		return false;
	local_state_receive_status(r, line);
	r->admin->recheck |= joiner_receive_status(r->admin->joiners, line);
	return true;
}

/* --- Advancing a change --- */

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
	uint64_t due_ns = later(w->deadline_ns, progress(r, w) + r->env->options->request_timeout_ns);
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

	buf_printf(&b, "{\"type\":\"%s\"", kinds[kind_of(w)].type);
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
		outcome = consensus_step(r->consensus, &(struct event){ .kind = kinds[kind].event, .name = name });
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
		wait_reply(r, w, wire_text_of(kinds[kind_of(w)].reply));
}

static void advance_change(struct requests *r, struct waiting *w)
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

/* A snapshot that has arrived from a peer may use the room, but will fulfil the request once it is loaded. */
static void advance_snapshot(struct requests *r, struct waiting *w)
{
	if (apply_snapshot_status(r->apply).unsupported)
		wait_fail(r, w, WIRE_NOT_SUPPORTED, "the state machine does not provide snapshots");
	else if (apply_snapshot_is_ready(r->apply, number_of(w)))
		wait_reply(r, w, wire_text_of(kinds[ADMIN_SNAPSHOT].reply));
	else if (space_snapshot_is_blocked(r->space) && !apply_snapshot_status(r->apply).receiving)
		wait_fail_with(r, w, (struct wire_failure){ WIRE_UNAVAILABLE, space_snapshot_reason(r->space),
							    WIRE_DISK_FULL "this node has no room for a snapshot" });
}

/* --- Receiving --- */

static void receive_change(struct requests *r, enum admin_kind kind, const struct origin *origin, struct wire_text body)
{
	struct origin from = *origin;
	struct wire_value field[2];
	char name[WIRE_NAME_BYTES_MAX + 1] = "";
	const struct wire_value *node = &field[kind == ADMIN_TRANSFER];

	wire_body(WIRE_NAMES("node", "to"), body, field);
	if ((node->kind != WIRE_ABSENT || kind != ADMIN_TRANSFER) && (!wire_string(node, name, WIRE_NAME_BYTES_MAX) || !*name)) {
		outbox_reply_error(r->outbox, &from, WIRE_MALFORMED, kind == ADMIN_TRANSFER ?
				   "'to' must be a node name of 1 to 64 bytes" :
				   "'node' must be a node name of 1 to 64 bytes");
		return;
	}
	if (consensus_can_forward(r->consensus)) {
		forward_request(r, &from, body);
		return;
	}
	if (wait_refuse_if_outside(r, &from))
		return;
	from.deadline_ns += (CHANGE_TIMEOUTS - 1) * r->env->options->request_timeout_ns;
	queue_push(&r->admin->queue, kind, &from, wire_text_of(name));
	r->admin->recheck = true;
}

/* A large snapshot outlasts the client's patience.  Under load, a retry with a newer index would cause a second one. */
static void receive_snapshot(struct requests *r, const struct origin *from, struct wire_text body)
{
	const struct waiting *retried = wait_find_retried(&r->admin->queue, from, body);
	uint64_t index = apply_index(r->apply);

	if (retried && kind_of(retried) == ADMIN_SNAPSHOT)
		index = number_of(retried);
	else
		apply_request_snapshot(r->apply);
	queue_push(&r->admin->queue, ADMIN_SNAPSHOT | index << NUMBER_SHIFT, from, (struct wire_text){ 0 });
	r->admin->recheck = true;
}

static bool receive(struct requests *r, const struct origin *from, struct wire_text type, struct wire_text body)
{
	enum admin_kind kind = 0;

	while (kind < ADMIN_KINDS && !wire_text_is(type, kinds[kind].type))
		kind++;
	if (kind == ADMIN_KINDS)
		return false;
	if (r->admin->queue.count >= NODE_CHANGES_MAX)
		outbox_reply_unavailable(r->outbox, from, REASON_BUSY,
					 "too many admin requests are pending on this node: the limit is 1000");
	else if (kind == ADMIN_SNAPSHOT)
		receive_snapshot(r, from, body);
	else
		receive_change(r, kind, from, body);
	return true;
}

/* --- The class --- */

static struct queue *open_class(struct requests *r)
{
	r->admin = must_malloc(sizeof(*r->admin));
	*r->admin = (struct admin){ .retry_ns = UINT64_MAX, .joiners = joiners_new(r) };
	return &r->admin->queue;
}

static void close_class(struct requests *r)
{
	joiners_free(r->admin->joiners);
	free(r->admin);
}

/* The barrier has confirmed the leader after a transfer. */
static void resume(struct requests *r, const struct origin *from, struct wire_text body, uint64_t index)
{
	struct wire_value to;

	(void)index;
	wire_body(WIRE_NAMES("to"), body, &to);
	if (wire_is(&to, r->view->leader))
		outbox_reply(r->outbox, from, wire_text_of(kinds[ADMIN_TRANSFER].reply));
	else
		outbox_reply_error(r->outbox, from, WIRE_TIMEOUT, OTHER_ELECTED);
}

static bool join_waits(const struct requests *r, const char *name)
{
	const struct queue *queue = &r->admin->queue;

	for (struct waiting *w = queue_front(queue); w; w = queue_next(queue, w))
		if (!w->done && kind_of(w) == ADMIN_JOIN && wire_text_is(waiting_body(w), name))
			return true;
	return false;
}

static void turn(struct requests *r)
{
	struct admin *admin = r->admin;

	if (!admin->recheck && admin->retry_ns > r->env->now_ns)
		return;
	admin->recheck = false;
	for (struct waiting *w = queue_front(&admin->queue); w; w = queue_next(&admin->queue, w)) {
		if (w->done)
			continue;
		if (kind_of(w) == ADMIN_SNAPSHOT)
			advance_snapshot(r, w);
		else if (!view_is_founding(r->view))
			advance_change(r, w);
	}
	queue_pop_done(&admin->queue);
	joiners_retain(admin->joiners, join_waits);
	admin->retry_ns = admin->queue.count ? r->env->now_ns + RETRY_NS : UINT64_MAX;
}

static uint64_t deadline(const struct requests *r)
{
	return r->admin->retry_ns;
}

static void expire(struct requests *r)
{
	wait_expire(r, &r->admin->queue, WIRE_TIMEOUT, "the request timed out and may still take effect");
	joiners_retain(r->admin->joiners, join_waits);
}

const struct wait_class admin_class = {
	.open = open_class, .close = close_class,
	.receive = receive, .resume = resume, .turn = turn, .deadline = deadline, .expire = expire, .progress = progress,
};
