/* admin: see admin.h. */
#include "lib/node/requests/admin.h"
#include "lib/base/err.h"
#include "lib/node/requests/admin_change.h"
#include "lib/node/requests/forward.h"
#include "lib/node/requests/joiner.h"
#include "lib/node/requests/local_state.h"

#include <stdlib.h>

static const uint64_t RETRY_NS = 20 * UINT64_C(1000000);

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

	while (kind < ADMIN_KINDS && !wire_text_is(type, admin_types[kind].request))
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

/* A snapshot that has arrived from a peer may use the room, but will fulfil the request once it is loaded. */
static void advance_snapshot(struct requests *r, struct waiting *w)
{
	if (apply_snapshot_status(r->apply).unsupported)
		wait_fail(r, w, WIRE_NOT_SUPPORTED, "the state machine does not provide snapshots");
	else if (apply_snapshot_is_ready(r->apply, number_of(w)))
		wait_reply(r, w, wire_text_of(admin_types[ADMIN_SNAPSHOT].reply));
	else if (space_snapshot_is_blocked(r->space) && !apply_snapshot_status(r->apply).receiving)
		wait_fail_with(r, w, (struct wire_failure){ WIRE_UNAVAILABLE, space_snapshot_reason(r->space),
							    WIRE_DISK_FULL "this node has no room for a snapshot" });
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
			admin_advance_change(r, w);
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
	.receive = receive, .resume = admin_resume_transfer, .turn = turn, .deadline = deadline, .expire = expire,
	.progress = admin_progress,
};
