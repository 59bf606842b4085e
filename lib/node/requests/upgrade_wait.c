/* upgrade_wait: see upgrade_wait.h. */
#include "lib/node/requests/upgrade_wait.h"
#include "lib/base/err.h"
#include "lib/node/keys/mark.h"
#include "lib/node/requests/unrouted.h"

#include <stdio.h>
#include <stdlib.h>

#define ERROR_NO_VERSION "the store is below the version that the request needs: " \
			 "a quorum must run this release or the previous one, and have free disk space"

struct upgrade_wait {
	struct queue queue;             /* key: the time of arrival */
	uint64_t proposed_epoch;        /* the epoch in which this node proposed the mark */
};

void upgrade_wait_push(struct requests *r, const struct origin *from, struct wire_text body)
{
	queue_push(&r->upgrade_wait->queue, r->env->now_ns, from, body);
}

bool upgrade_wait_has_write_of(const struct requests *r, const struct origin *from)
{
	const struct queue *queue = &r->upgrade_wait->queue;

	return queue->count && queue_deadline(queue) <= unrouted_last_write_ns(r, from);
}

/* --- The mark --- */

/* A store without an id gets its version with the id (consensus/identity.c).  An inherited entry may be the mark. */
static bool needs_mark(const struct requests *r)
{
	return !cluster_has_version(r->apply, NODE_BASE_VERSION) && cluster_has_version(r->apply, MARK_ID_VERSION) &&
	       view_can_propose(r->view) && r->upgrade_wait->proposed_epoch != r->view->epoch &&
	       apply_index(r->apply) >= r->view->inherited;
}

static void propose_mark(struct requests *r)
{
	char text[32];
	int len = snprintf(text, sizeof(text), MARK_BEGIN "%d]", NODE_BASE_VERSION);

	if (!consensus_propose(r->consensus, &(struct wire_text){ text, (size_t)len }, 1))
		return;
	r->upgrade_wait->proposed_epoch = r->view->epoch;
	env_repeat_turn(r->env);
}

/* --- The class --- */

/* A node that has forwarded the command gets the refusal before its own timeout, which would leave the outcome unknown. */
static uint64_t deadline(const struct requests *r)
{
	const struct waiting *first = queue_front(&r->upgrade_wait->queue);

	return first ? first->key + r->env->options->request_timeout_ns / 2 : UINT64_MAX;
}

static void refuse_commands(struct requests *r)
{
	const struct wire_failure failure = { WIRE_UNAVAILABLE, REASON_VERSION_UNKNOWN, ERROR_NO_VERSION };
	struct queue *queue = &r->upgrade_wait->queue;

	for (struct waiting *w = queue_front(queue); w; w = queue_next(queue, w)) {
		struct origin from = waiting_origin(w);

		if (w->done || !w->version)
			continue;
		outbox_reply_failure(r->outbox, &from, failure, "needs_version", w->version);
		w->done = true;
	}
	unrouted_requeue(r, queue);
}

static struct queue *open_class(struct requests *r)
{
	r->upgrade_wait = must_calloc(1, sizeof(*r->upgrade_wait));
	return &r->upgrade_wait->queue;
}

static void close_class(struct requests *r)
{
	free(r->upgrade_wait);
}

static void turn(struct requests *r)
{
	struct queue *queue = &r->upgrade_wait->queue;
	const struct waiting *first;

	if (needs_mark(r) && consensus_may_log_mark(r->consensus))
		propose_mark(r);
	queue_pop_done(queue);
	first = queue_front(queue);
	if (!first)
		return;
	if (!r->view->leads || cluster_has_version(r->apply, first->version))
		unrouted_requeue(r, queue);
	else if (r->env->now_ns >= deadline(r))
		refuse_commands(r);
}

static void expire(struct requests *r)
{
	wait_expire(r, &r->upgrade_wait->queue, WIRE_UNAVAILABLE, ERROR_NO_VERSION);
}

const struct wait_class upgrade_wait_class = {
	.open = open_class, .close = close_class, .limited = true, .turn = turn, .deadline = deadline, .expire = expire,
};
