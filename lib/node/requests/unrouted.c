/*
 * unrouted: requests that wait because no leader is known, because the leader has returned them, or because this node
 * leads and cannot accept writes yet.
 */
#include "lib/node/requests/unrouted.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/requests/reply_drop.h"

#include <stdlib.h>

/* A leader that returns requests is about to be replaced, and this node will learn of that soon. */
static const uint64_t PAUSE_NS = 10 * UINT64_C(1000000);

struct unrouted {
	struct queue queue;
	uint64_t paused_until_ns;
	uint64_t last_write_ns[CLIENT_SLOTS];   /* the deadline of the last write that was not proposed immediately */
};

void unrouted_push(struct requests *r, const struct origin *from, struct wire_text body)
{
	if (from->postponed_ns)
		unrouted_note_write(r, from);
	queue_push(&r->unrouted->queue, 0, from, body);
}

void unrouted_requeue(struct requests *r, struct queue *queue)
{
	for (struct waiting *w; (w = queue_front(queue)); queue_pop(queue)) {
		struct origin from = waiting_origin(w);

		if (w->done)
			continue;
		if (from.forward && !view_can_propose(r->view))
			outbox_return_request(r->outbox, &from);
		else
			unrouted_push(r, &from, waiting_body(w));
		env_repeat_turn(r->env);
	}
}

bool unrouted_is_due(const struct requests *r)
{
	return r->unrouted->queue.count && !unrouted_is_paused(r);
}

struct queue unrouted_take_all(struct requests *r)
{
	struct queue all = r->unrouted->queue;

	r->unrouted->queue = (struct queue){ .ledger = all.ledger };
	return all;
}

/* Appends the requests that are not done, and releases their queue. */
static void move_waiting(struct queue *from, struct queue *to)
{
	for (struct waiting *w = queue_front(from); w; w = queue_next(from, w)) {
		struct origin origin = waiting_origin(w);

		if (!w->done)
			queue_push(to, 0, &origin, waiting_body(w));
	}
	queue_release(from);
}

/* The oldest requests are retried first.  If they have to wait again, each retry leaves a copy behind the queue's front. */
static void drop_retried(struct queue *queue)
{
	struct queue rest = { .ledger = queue->ledger };
	size_t done_bytes = 0;

	for (struct waiting *w = queue_front(queue); w; w = queue_next(queue, w))
		done_bytes += w->done ? sizeof(*w) + w->body_len : 0;
	if (done_bytes < queue->bytes.len / 3)
		return;
	move_waiting(queue, &rest);
	*queue = rest;
}

/* The rest of the taken queue may be large, so the requests that were pushed since then move to it. */
void unrouted_put_back(struct requests *r, struct queue *taken)
{
	struct queue *queue = &r->unrouted->queue;

	queue_pop_done(taken);
	if (!taken->count) {
		queue_release(taken);
		return;
	}
	if (!queue->count)
		env_repeat_turn(r->env);
	drop_retried(taken);
	move_waiting(queue, taken);
	*queue = *taken;
}

/* --- Pausing --- */

void unrouted_pause(struct requests *r)
{
	r->unrouted->paused_until_ns = r->env->now_ns + PAUSE_NS;
}

void unrouted_resume(struct requests *r)
{
	r->unrouted->paused_until_ns = 0;
}

bool unrouted_is_paused(const struct requests *r)
{
	return r->env->now_ns < r->unrouted->paused_until_ns;
}

uint64_t unrouted_pause_end_ns(const struct requests *r)
{
	return unrouted_is_paused(r) ? r->unrouted->paused_until_ns : UINT64_MAX;
}

/* --- The order of a client's requests --- */

void unrouted_note_write(struct requests *r, const struct origin *from)
{
	uint64_t *last_ns = &r->unrouted->last_write_ns[wait_client_slot(from)];

	*last_ns = later(*last_ns, later(from->deadline_ns, from->postponed_ns));
}

uint64_t unrouted_last_write_ns(const struct requests *r, const struct origin *from)
{
	return r->unrouted->last_write_ns[wait_client_slot(from)];
}

bool unrouted_has_write_of(const struct requests *r, const struct origin *from)
{
	const struct queue *queue = &r->unrouted->queue;

	return queue->count && queue_deadline(queue) <= unrouted_last_write_ns(r, from);
}

/* --- The class --- */

static struct queue *open_class(struct requests *r)
{
	r->unrouted = must_calloc(1, sizeof(*r->unrouted));
	return &r->unrouted->queue;
}

static void close_class(struct requests *r)
{
	free(r->unrouted);
}

static uint64_t deadline(const struct requests *r)
{
	return r->unrouted->queue.count ? unrouted_pause_end_ns(r) : UINT64_MAX;
}

static void expire(struct requests *r)
{
	const char *why = "no leader is known";

	if (r->view->leads)
		why = space_is_freeing(r->space) || reply_drop_is_running(r) ? "the leader is freeing disk space" :
			"the leader cannot accept writes now";
	wait_fail_overdue(r, &r->unrouted->queue,
			  (struct wire_failure){ WIRE_UNAVAILABLE, r->view->leads ? REASON_NONE : REASON_NO_LEADER, why });
	queue_pop_done(&r->unrouted->queue);
}

const struct wait_class unrouted_class = {
	.open = open_class, .close = close_class, .limited = true, .deadline = deadline, .expire = expire,
};
