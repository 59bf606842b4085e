/*
 * upgrade_wait: commands of version 2 that wait at the leader while a member may run release 0.1.0.
 *
 * The leader asks the members for their versions (consensus/upgrade.c).  If all are new enough, it proposes the version
 * mark, and dispatches the commands again once that is applied.  Otherwise it refuses them, and names the node to upgrade.
 */
#include "lib/node/requests/upgrade_wait.h"
#include "lib/base/err.h"
#include "lib/node/requests/unrouted.h"

#include <stdio.h>
#include <stdlib.h>

enum { WHY_BYTES = 2 * WIRE_NAME_BYTES_MAX + 100 };

struct upgrade_wait {
	struct queue queue;             /* key: the time of arrival */
	uint64_t proposed_epoch;        /* the epoch in which this node proposed the version mark */
};

void upgrade_wait_push(struct requests *r, const struct origin *from, struct wire_text body)
{
	queue_push(&r->upgrade_wait->queue, r->env->now_ns, from, body);
}

uint64_t upgrade_wait_deadline(const struct requests *r)
{
	return queue_deadline(&r->upgrade_wait->queue);
}

/* How long a command waits for a member that does not reply. */
static uint64_t silence_ns(const struct requests *r)
{
	return r->env->options->request_timeout_ns / 2;
}

static uint64_t poll_ns(const struct requests *r)
{
	return silence_ns(r) / 8;
}

static void refuse(struct requests *r, const struct origin *from, struct wire_text body, const char *name, bool replied)
{
	char why[WHY_BYTES];
	struct wire_text what = apply_newest_feature(r->apply, body);

	snprintf(why, sizeof(why),
		 replied ? "'%.*s' is not supported by node '%s': upgrade that node" :
		 "'%.*s' requires every node to be upgraded, and node '%s' is not responding",
		 (int)what.len, what.p, name);
	outbox_reply_error(r->outbox, from, WIRE_UNAVAILABLE, why);
}

/* This node found the request valid, so "not supported" (10) or "malformed" (12) means an older leader. */
bool upgrade_wait_explain_refusal(struct requests *r, const struct origin *from, struct wire_text request,
				  struct wire_text reply)
{
	static const char error[] = "{\"type\":\"error\",\"code\":1";
	const size_t len = sizeof(error) - 1;
	const char *fault;
	struct wire_value type;
	enum machine_class class;

	if (reply.len < len + 2 || memcmp(reply.p, error, len) != 0 || (reply.p[len] != '0' && reply.p[len] != '2'))
		return false;
	wire_body(WIRE_NAMES("type"), request, &type);
	class = apply_classify(r->apply, (struct wire_text){ type.json.p + 1, type.json.len - 2 }, request, NULL, NULL, &fault);
	if (class != MACHINE_WRITE_2 && class != MACHINE_KEEP)
		return false;
	refuse(r, from, request, r->view->leader, true);
	return true;
}

/* Refuses the commands that arrived before the member's last reply, or have waited too long for one. */
static void refuse_for(struct requests *r, const struct peer_version *outdated)
{
	struct queue *queue = &r->upgrade_wait->queue;

	for (struct waiting *w; (w = queue_front(queue)); queue_pop(queue)) {
		struct origin from = waiting_origin(w);
		bool replied = outdated->replied_ns && outdated->replied_ns + poll_ns(r) > w->key;

		if (w->done)
			continue;
		if (!replied && r->env->now_ns - w->key < silence_ns(r))
			return;
		refuse(r, &from, waiting_body(w), outdated->name, replied);
	}
}

/* --- The class --- */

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
	struct upgrade_wait *wait = r->upgrade_wait;
	struct peer_version outdated;

	if (!wait->queue.count)
		return;
	if (!r->view->leads || cluster_has_version_2(r->apply))
		unrouted_requeue(r, &wait->queue);
	else if (consensus_find_outdated(r->consensus, poll_ns(r), &outdated))
		refuse_for(r, &outdated);
	else if (wait->proposed_epoch != r->view->epoch && consensus_propose(r->consensus, &TEXT(KV_COMMAND_VERSION), 1))
		wait->proposed_epoch = r->view->epoch;
}

static uint64_t deadline(const struct requests *r)
{
	return r->upgrade_wait->queue.count && view_can_propose(r->view) ? r->env->now_ns + poll_ns(r) : UINT64_MAX;
}

static void expire(struct requests *r)
{
	wait_expire(r, &r->upgrade_wait->queue, WIRE_UNAVAILABLE,
		    "timed out waiting for every node to confirm that it supports this request");
}

const struct wait_class upgrade_wait_class = {
	.open = open_class, .close = close_class, .limited = true, .turn = turn, .deadline = deadline, .expire = expire,
};
