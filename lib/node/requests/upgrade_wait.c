/*
 * upgrade_wait: commands of a later version that wait at the leader while a member may run a release without them.
 *
 * The leader asks the members for their versions (consensus/versions.c).  If all are new enough, it proposes the version
 * mark, and dispatches the commands again once that is applied.  Otherwise it refuses them, and names the node to upgrade.
 * Later requests of their clients wait here too, so that they keep their order.
 */
#include "lib/node/requests/upgrade_wait.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/keys/mark.h"
#include "lib/node/requests/unrouted.h"

#include <stdio.h>
#include <stdlib.h>

enum { WHY_BYTES = 2 * WIRE_NAME_BYTES_MAX + 100 };

struct upgrade_wait {
	struct queue queue;             /* key: the time of arrival */
	uint64_t proposed_epoch;        /* the epoch in which this node proposed the version mark */
	uint32_t proposed_version;      /* of that mark */
	bool holds_others;              /* the queue has a forwarded request that needs no mark */
	uint64_t silent_until_ns;       /* until then, a member counts as known to be silent */
	uint64_t suggested_ns;          /* when upgrade_wait_suggest last polled the members */
};

static uint32_t proposed_version(const struct requests *r)
{
	return r->upgrade_wait->proposed_epoch == r->view->epoch ? r->upgrade_wait->proposed_version : 0;
}

uint64_t upgrade_wait_needed_version(const struct requests *r)
{
	const struct kv *keys = apply_keys(r->apply);
	uint64_t version = later(keys ? kv_version(keys) : 0, proposed_version(r));

	if (identity_is_id(r->view->cluster_id))
		return later(version, 3);
	return version >= 2 ? version : 0;
}

void upgrade_wait_push(struct requests *r, const struct origin *from, struct wire_text body)
{
	struct upgrade_wait *wait = r->upgrade_wait;

	if (!wait->queue.count)
		wait->holds_others = false;
	wait->holds_others |= from->forward && !from->version;
	queue_push(&wait->queue, r->env->now_ns, from, body);
}

bool upgrade_wait_has_write_of(const struct requests *r, const struct origin *from)
{
	const struct queue *queue = &r->upgrade_wait->queue;

	return queue->count && queue_deadline(queue) <= unrouted_last_write_ns(r, from);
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

/* A follower counts as one client.  Its other clients must not wait long, nor again for each retry of the command. */
static uint64_t patience_ns(const struct requests *r)
{
	if (!r->upgrade_wait->holds_others)
		return silence_ns(r);
	return r->env->now_ns < r->upgrade_wait->silent_until_ns ? 0 : poll_ns(r);
}

static void refuse(struct requests *r, const struct origin *from, struct wire_text body, uint8_t version, const char *name,
		   bool replied)
{
	char why[WHY_BYTES];
	struct wire_failure failure = { WIRE_UNAVAILABLE, replied ? REASON_NODE_OUTDATED : REASON_VERSION_UNKNOWN, why };
	struct wire_text what = apply_newest_feature(r->apply, body);

	snprintf(why, sizeof(why),
		 replied ? "'%.*s" WIRE_OUTDATED "%s': upgrade that node" :
		 "'%.*s" WIRE_MAYBE_OUTDATED ", and node '%s' is not responding",
		 (int)what.len, what.p, name);
	outbox_reply_failure(r->outbox, from, failure, "needs_version", version);
}

/* This node found the request valid, so "not supported" (10) or "malformed" (12) means an older leader. */
bool upgrade_wait_explain_refusal(struct requests *r, const struct origin *from, struct wire_text request,
				  struct wire_text reply)
{
	static const char error[] = "{\"type\":\"error\",\"code\":1";
	const size_t len = sizeof(error) - 1;
	const char *fault;
	struct wire_value type;
	struct kv_class class;

	if (reply.len < len + 2 || memcmp(reply.p, error, len) != 0 || (reply.p[len] != '0' && reply.p[len] != '2'))
		return false;
	wire_body(WIRE_NAMES("type"), request, &type);
	class = apply_classify(r->apply, (struct wire_text){ type.json.p + 1, type.json.len - 2 }, request, nullptr, nullptr, &fault);
	if (class.version < 2)
		return false;
	refuse(r, from, request, class.version, r->view->leader, true);
	return true;
}

/* Refuses the commands that need the first one's version, once the member has replied or has been silent for too long. */
static void refuse_for(struct requests *r, const struct waiting *first, const struct peer_version *outdated)
{
	struct queue *queue = &r->upgrade_wait->queue;
	bool replied = outdated->replied_ns && outdated->replied_ns + poll_ns(r) > first->key;

	if (!replied && r->env->now_ns - first->key < patience_ns(r))
		return;
	if (!replied)
		r->upgrade_wait->silent_until_ns = r->env->now_ns + silence_ns(r);
	for (struct waiting *w = queue_front(queue); w; w = queue_next(queue, w)) {
		struct origin from = waiting_origin(w);

		if (w->done || w->version < first->version)
			continue;
		refuse(r, &from, waiting_body(w), w->version, outdated->name, replied);
		w->done = true;
	}
	unrouted_requeue(r, queue);
}

/* --- The mark --- */

/* A member may have been downgraded since it stated its version, so all are asked again.  A silent one is not awaited long. */
static bool has_refreshed(struct requests *r, uint64_t since_ns)
{
	return consensus_refresh_versions(r->consensus, since_ns) || r->env->now_ns - since_ns >= poll_ns(r);
}

static void propose_mark(struct requests *r, uint32_t version)
{
	char text[32];
	int len = snprintf(text, sizeof(text), MARK_BEGIN "%u]", version);

	if (!consensus_propose(r->consensus, &(struct wire_text){ text, (size_t)len }, 1))
		return;
	r->upgrade_wait->proposed_epoch = r->view->epoch;
	r->upgrade_wait->proposed_version = version;
}

bool upgrade_wait_raise(struct requests *r, uint32_t version, uint64_t since_ns, struct peer_version *outdated)
{
	if (consensus_find_outdated(r->consensus, version, poll_ns(r), outdated))
		return false;
	if (proposed_version(r) >= version || (version > 2 && !has_refreshed(r, since_ns)))
		return true;
	/* The marks after version 2 follow the cluster id. */
	if (version == 2 || cluster_has_version(r->apply, 3))
		propose_mark(r, version);
	else
		consensus_require_cluster_id(r->consensus);
	return true;
}

/* No request needs the version, so a stored version is not enough: a member that is down may have been downgraded. */
void upgrade_wait_suggest(struct requests *r, uint32_t version)
{
	struct upgrade_wait *wait = r->upgrade_wait;
	struct peer_version outdated;

	if (!wait->suggested_ns || r->env->now_ns - wait->suggested_ns >= silence_ns(r))
		wait->suggested_ns = r->env->now_ns;
	if (consensus_refresh_versions(r->consensus, wait->suggested_ns))
		upgrade_wait_raise(r, version, wait->suggested_ns, &outdated);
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
	struct queue *queue = &r->upgrade_wait->queue;
	struct peer_version outdated;
	const struct waiting *first;

	queue_pop_done(queue);
	first = queue_front(queue);
	if (!first)
		return;
	if (!r->view->leads || cluster_has_version(r->apply, first->version))
		unrouted_requeue(r, queue);
	else if (!upgrade_wait_raise(r, first->version, first->key, &outdated))
		refuse_for(r, first, &outdated);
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
