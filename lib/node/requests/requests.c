/* requests: runs the table of wait classes, and passes each event to the classes that it concerns. */
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/requests/admin.h"
#include "lib/node/requests/dispatch.h"
#include "lib/node/requests/forward.h"
#include "lib/node/requests/forward_receive.h"
#include "lib/node/requests/read.h"
#include "lib/node/requests/unrouted.h"
#include "lib/node/requests/watch.h"
#include "lib/node/requests/write.h"

#include <assert.h>
#include <stdlib.h>

static const uint64_t POLL_NS = 100'000'000;

#define WAIT_CLASS_ADDRESS(name) &name##_class,

static void open_classes(struct requests *r)
{
	static const struct wait_class *const classes[] = { WAIT_CLASSES(WAIT_CLASS_ADDRESS) };
	size_t limited = 0;

	for (size_t i = 0; i < WAIT_CLASS_COUNT; i++) {
		r->class[i] = classes[i];
		r->queue[i] = classes[i]->open ? classes[i]->open(r) : nullptr;
		assert(!r->queue[i] == !classes[i]->expire);
		assert(r->queue[i] || !classes[i]->limited);
		if (!classes[i]->limited)
			continue;
		r->queue[i]->ledger = &r->ledger;
		r->limited[limited++] = r->queue[i];
	}
}

static void list_parts(struct requests *r)
{
	size_t queues = 0, turns = 0, deadlines = 0;

	for (size_t i = 0; i < WAIT_CLASS_COUNT; i++) {
		if (r->queue[i])
			r->queues[queues++] = r->queue[i];
		if (r->class[i]->turn)
			r->turns[turns++] = r->class[i]->turn;
		if (r->class[i]->deadline)
			r->deadlines[deadlines++] = r->class[i]->deadline;
	}
}

struct requests *requests_new(const struct node_env *env, struct storage *storage, struct outbox *outbox,
			      struct consensus *consensus, struct apply *apply, struct space *space)
{
	struct requests *r = must_malloc(sizeof(*r));

	*r = (struct requests){
		.env = env, .storage = storage, .outbox = outbox, .consensus = consensus,
		.view = consensus_view(consensus), .apply = apply, .space = space,
		.forward_history = forward_history_new(),
		.limit = {
			.load = { NODE_REQUESTS_MAX, env_budget_share(env, BUDGET_REQUESTS, NODE_REQUEST_BYTES_MAX) },
			.request_bytes = env->options->line_max,
		},
	};
	open_classes(r);
	list_parts(r);
	return r;
}

void requests_free(struct requests *r)
{
	for (size_t i = 0; i < WAIT_CLASS_COUNT; i++) {
		if (r->queue[i])
			queue_release(r->queue[i]);
		if (r->class[i]->close)
			r->class[i]->close(r);
	}
	ledger_release(&r->ledger);
	forward_history_free(r->forward_history);
	free(r);
}

void requests_start(struct requests *r)
{
	forward_start(r);
}

/* --- A turn --- */

/* The limit of the queues counts their requests, and not the capacity that a burst has left. */
static void trim_queues(struct requests *r)
{
	enum { LARGE_BYTES = 1 << 20, SPARE_PER_CAPACITY = 8 };

	if (!r->env->options->memory.bytes)
		return;
	for (struct queue **queue = r->queues; *queue; queue++) {
		struct buf *bytes = &(*queue)->bytes;

		if (bytes->room > LARGE_BYTES && bytes->len < bytes->room / 3 &&
		    bytes->room > r->env->counters->memory.spare_bytes / SPARE_PER_CAPACITY)
			buf_resize(bytes, later(bytes->len, LARGE_BYTES / 4));
	}
}

void requests_propose(struct requests *r)
{
	struct queue retried;

	if (forward_follow_leader(r))
		requests_recheck_admin(r);
	/* The batch points into the retried requests. */
	retried = dispatch_unrouted(r);
	write_propose_batch(r);
	if (retried.count)
		unrouted_put_back(r, &retried);
	read_confirm(r);
	trim_queues(r);
}

static void poll_classes(struct requests *r)
{
	r->poll_ns = r->env->now_ns - r->env->now_ns % POLL_NS + POLL_NS;
	r->polled_epoch = r->view->epoch;
	for (size_t i = 0; i < WAIT_CLASS_COUNT; i++)
		if (r->class[i]->poll)
			r->class[i]->poll(r);
}

void requests_turn(struct requests *r)
{
	for (size_t i = 0; r->turns[i]; i++)
		r->turns[i](r);
	if (r->env->now_ns >= r->poll_ns || r->view->epoch != r->polled_epoch)
		poll_classes(r);
}

static uint64_t first_expiry(const struct requests *r)
{
	uint64_t first = UINT64_MAX;

	for (size_t i = 0; r->queues[i]; i++)
		if (r->queues[i]->count)
			first = earlier(first, queue_deadline(r->queues[i]));
	return first;
}

void requests_expire(struct requests *r)
{
	if (first_expiry(r) > r->env->now_ns)
		return;
	for (size_t i = 0; i < WAIT_CLASS_COUNT; i++)
		if (r->class[i]->expire)
			r->class[i]->expire(r);
}

uint64_t requests_deadline(const struct requests *r)
{
	uint64_t first = first_expiry(r);

	for (size_t i = 0; r->deadlines[i]; i++)
		first = earlier(first, r->deadlines[i](r));
	return first;
}

/* --- Events --- */

void requests_stepped(struct requests *r, const struct stepped *step)
{
	/* From now on, only the forwards of the new epoch are accepted. */
	if (view_wins_epoch(r->view, step))
		forward_history_clear(r->forward_history);
	admin_stepped(r, step);
}

void requests_truncated(struct requests *r, uint64_t from)
{
	admin_entries_lost(r, from, UINT64_MAX);
	write_truncated(r, from);
}

void requests_entry_replaced(struct requests *r, uint64_t index)
{
	/* An acceptor may still have the old value from an earlier ballot, and a later leader may find it. */
	write_fail(r, index, WIRE_TIMEOUT, ERROR_NO_RESULT);
	admin_entries_lost(r, index, index);
}

void requests_command_skipped(struct requests *r, uint64_t index)
{
	write_fail(r, index, WIRE_ABORT, MACHINE_PASSED_OVER);
}

void requests_snapshot_installed(struct requests *r, uint64_t index)
{
	admin_entries_lost(r, 0, index);
	write_results_lost(r, index);
	watch_end_all(r);
	requests_recheck_admin(r);
}
