/*
 * dispatch: decides where a request goes.
 *
 * A write that arrives while this node can propose it joins the turn's batch (write.c).  At a follower it is forwarded
 * (forward.c).  Otherwise it waits (unrouted.c), and is dispatched again later.  Reads go to read.c.  A type that the
 * state machine does not know is offered to each wait class.
 */
#include "lib/node/requests/dispatch.h"
#include "lib/node/keys/batch.h"
#include "lib/node/keys/demand.h"
#include "lib/node/requests/backlog.h"
#include "lib/node/requests/duplicate.h"
#include "lib/node/requests/flood.h"
#include "lib/node/requests/forward.h"
#include "lib/node/requests/handover.h"
#include "lib/node/requests/lease.h"
#include "lib/node/requests/read.h"
#include "lib/node/requests/reply_drop.h"
#include "lib/node/requests/unrouted.h"
#include "lib/node/requests/upgrade_wait.h"
#include "lib/node/requests/write.h"

#include <stdlib.h>

enum { SHORT_REQUEST_BYTES = 8 << 10 };

static bool has_too_many_uncommitted(const struct requests *r)
{
	uint64_t commit = r->view->commit, last = storage_last_index(r->storage), limit = 2 * (uint64_t)NODE_REQUESTS_MAX;

	/* The first test avoids the search. */
	return last >= commit + limit / BATCH_COMMANDS_MAX && storage_commands_between(r->storage, commit, last) >= limit;
}

/* Writes wait while this leader's disk, or the disks or links of a majority, are far behind, and while it drains or is outvoted. */
static bool accepts_writes(const struct requests *r)
{
	return view_can_propose(r->view) && !storage_is_backlogged(r->storage, write_batch(r).bytes) &&
	       !space_is_freeing(r->space) && !reply_drop_is_running(r) && !has_too_many_uncommitted(r) &&
	       !apply_is_outvoted(r->apply) && (!r->view->draining || r->view->throttling) && !backlog_is_holding(r);
}

/* A leader holds a read back while it holds an earlier write of that client. */
static bool read_follows_write(const struct requests *r, const struct origin *from)
{
	return r->view->leads && (unrouted_has_write_of(r, from) || upgrade_wait_has_write_of(r, from));
}

static void pass_to_leader(struct requests *r, const struct origin *from, struct wire_text body)
{
	if (from->forward || (consensus_can_forward(r->consensus) && !unrouted_is_paused(r)))
		forward_request(r, from, body);
	else if (!wait_refuse_if_outside(r, from))
		unrouted_push(r, from, body);
}

static void dispatch_read(struct requests *r, const struct origin *from, struct wire_text type, struct wire_text body)
{
	/* The reply to a stale read would be dropped while the output is backed up.  With a leader, the read can wait. */
	if (!(outbox_is_backed_up(r->outbox) && *r->view->leader) && read_stale(r, from, type, body))
		return;
	if (handover_refuse_if_overdue(r, from))
		return;
	/* A follower that cannot store entries would never reach the index of the read. */
	if (space_is_stalled(r->space) && consensus_can_forward(r->consensus) && !from->forward)
		forward_request(r, from, body);
	else if (!r->view->leads && kv_reads_at_leader(type))
		pass_to_leader(r, from, body);
	else if (read_follows_write(r, from))
		unrouted_push(r, from, body);
	else
		read_barrier(r, WAIT_CLASS_reads, from, body);
}

/* The link would drop the request, and its outcome would be unknown.  A short one fits while the waiting requests explain the excess. */
static void forward_unless_full(struct requests *r, const struct origin *from, struct wire_text body)
{
	uint64_t tolerated = body.len <= SHORT_REQUEST_BYTES ? r->queue[WAIT_CLASS_forwarded]->bytes.len : 0;

	if (from->forward || from->keep)
		forward_request(r, from, body);
	else if (outbox_forward_excess(r->outbox, r->view->leader) > tolerated)
		outbox_reply_unavailable(r->outbox, from, REASON_BUSY, "too many requests" WIRE_BUSY ": its link to the leader is full");
	else if (!flood_refuse(r, from, body.len) && backlog_admit(r, from, body.len) == BACKLOG_ACCEPT)
		forward_request(r, from, body);
}

/* Forwards a write to the leader, or holds it at a leader that cannot propose it yet. */
static void defer_write(struct requests *r, const struct origin *from, struct wire_text body)
{
	bool follows_write = unrouted_has_write_of(r, from);

	if (handover_refuse_if_overdue(r, from))
		return;
	unrouted_note_write(r, from);
	if (accepts_writes(r) && !follows_write)
		upgrade_wait_push(r, from, body);
	else if (view_can_propose(r->view))
		unrouted_push(r, from, body);           /* until it accepts writes again */
	else if (from->forward || (consensus_can_forward(r->consensus) && !follows_write && !unrouted_is_paused(r)))
		forward_unless_full(r, from, body);
	else if (!wait_refuse_if_outside(r, from))
		unrouted_push(r, from, body);
}

static void dispatch_keep(struct requests *r, const struct origin *from, struct wire_text body)
{
	struct origin keep = *from;

	keep.keep = true;
	if (view_can_propose(r->view) && !apply_is_outvoted(r->apply))
		lease_keep(r, &keep, body);
	else
		defer_write(r, &keep, body);
}

/* A full store accepts new timers, because they make room.  A client that has filled it could use up the others' room with them. */
static bool grows(struct requests *r, const struct origin *from, struct wire_text body)
{
	const struct kv *keys = apply_keys(r->apply);

	return !keys || kv_grows(keys, body) ||
	       (space_has_added(r->space, write_client(r, from)) && kv_demand(keys, body, 0).timer_bytes);
}

/* False if the leader's links are too far behind: the write is refused, or has to wait. */
static bool joins_backlog(struct requests *r, const struct origin *from, struct wire_text body)
{
	enum backlog_verdict verdict = backlog_admit(r, from, body.len);

	if (verdict == BACKLOG_HOLD)
		defer_write(r, from, body);
	return verdict == BACKLOG_ACCEPT;
}

/* False if the write lacks disk space: it is refused, or has to wait. */
static bool has_room(struct requests *r, const struct origin *from, struct wire_text body)
{
	enum space_verdict verdict;

	if (!space_is_scarce(r->space, write_batch(r), body.len))
		return true;
	verdict = write_admit(r, from, body.len, grows(r, from, body));
	if (verdict == SPACE_WAIT)
		defer_write(r, from, body);
	return verdict == SPACE_ACCEPT;
}

/* The same for the memory of its stored reply and of its timers. */
static bool claim_memory(struct requests *r, const struct origin *from, struct wire_text body)
{
	enum space_verdict verdict = space_claim(r->space, write_batch(r), body);
	struct buf text = { 0 };
	enum wire_reason reason;

	if (verdict == SPACE_WAIT)
		defer_write(r, from, body);
	if (verdict != SPACE_REFUSE)
		return verdict == SPACE_ACCEPT;
	reason = space_put_refusal(r->space, (struct space_write){ .len = body.len, .grows = true }, &text);
	outbox_reply_unavailable(r->outbox, from, reason, text.at);
	buf_release(&text);
	return false;
}

static void refuse_too_large(struct requests *r, const struct origin *from)
{
	struct buf text = { 0 };

	space_put_request_refusal(r->space, &text);
	outbox_reply_unavailable(r->outbox, from, REASON_MEMORY_FULL, text.at);
	buf_release(&text);
}

/* The same for the peak of a long request.  Only a write can have to wait. */
static bool peak_fits(struct requests *r, const struct origin *from, struct wire_text body, bool is_write)
{
	enum space_verdict verdict = space_admit_peak(r->space, write_batch(r), body, is_write);

	if (verdict == SPACE_WAIT)
		defer_write(r, from, body);
	else if (verdict == SPACE_REFUSE)
		refuse_too_large(r, from);
	return verdict == SPACE_ACCEPT;
}

void requests_receive_oversized(struct requests *r, const struct origin *from, size_t len)
{
	if (space_admit_oversized(r->space, len) == SPACE_WAIT && from->forward)
		outbox_return_request(r->outbox, from);
	else
		refuse_too_large(r, from);
}

/* Returns true if the write may join this turn's proposal.  Otherwise it has been refused, forwarded or queued. */
static bool admit_write(struct requests *r, const struct origin *from, uint8_t version, struct wire_text body)
{
	struct origin write = *from;

	r->env->counters->writes++;
	if (duplicate_attach(r, from, body) || (r->view->draining && backlog_refuse_for_drain(r, from, body.len)))
		return false;
	write.version = version == 1 || cluster_has_version(r->apply, version) ? 0 : version;
	if (!accepts_writes(r) || unrouted_has_write_of(r, from) || write.version || upgrade_wait_has_write_of(r, from)) {
		defer_write(r, &write, body);
		return false;
	}
	return joins_backlog(r, &write, body) && has_room(r, &write, body) && claim_memory(r, &write, body);
}

/* A broadcast network would let every node run such a request: see lib/client/unicast.h. */
static bool is_unprobed(struct wire_text body)
{
	struct wire_value unprobed;

	wire_body(WIRE_NAMES("unprobed"), body, &unprobed);
	return wire_true(&unprobed);
}

static void refuse_unknown_type(struct requests *r, const struct origin *from, struct wire_text type)
{
	struct wire_failure failure = { WIRE_NOT_SUPPORTED, REASON_UNKNOWN_TYPE, "no such request" };

	if (wire_text_is(type, "propose") || wire_text_is(type, "change"))
		failure.text = "registers need paxos-node, and this is raft-node";
	outbox_reply_failure(r->outbox, from, failure, NULL, 0);
}

static void dispatch_to_class(struct requests *r, const struct origin *from, struct wire_text type, struct wire_text body)
{
	struct origin admin = *from;

	admin.admin = true;
	if (!peak_fits(r, &admin, body, false))
		return;
	if (is_unprobed(body)) {
		outbox_reply_error(r->outbox, &admin, WIRE_UNAVAILABLE, "no node had replied when the request was sent: retry it");
		return;
	}
	for (size_t i = 0; i < WAIT_CLASS_COUNT; i++)
		if (r->class[i]->receive && r->class[i]->receive(r, &admin, type, body))
			return;
	if (wire_text_is(type, "init"))
		outbox_reply_error(r->outbox, &admin, WIRE_MALFORMED, "this node is already initialized");
	else
		refuse_unknown_type(r, &admin, type);
}

void requests_receive(struct requests *r, const struct origin *from, struct wire_text type, struct wire_text body,
		      const struct wire_line *line)
{
	const char *error = NULL;
	struct kv_places places = { 0 };
	struct kv_class class = apply_classify(r->apply, type, body, line, &places, &error);

	if (class.kind == KV_UNKNOWN)
		dispatch_to_class(r, from, type, body);
	else if (error)
		outbox_reply_error(r->outbox, from, WIRE_MALFORMED, error);
	else if (wait_refuse_if_full(r, from, body) || !peak_fits(r, from, body, class.kind == KV_WRITE))
		return;
	else if (class.kind == KV_READ)
		dispatch_read(r, from, type, body);
	else if (class.kind == KV_KEEP)
		dispatch_keep(r, from, body);
	else if (admit_write(r, from, class.version, body))
		write_add(r, from, type, body, &places);
}

void requests_receive_plain_write(struct requests *r, const struct origin *from, struct wire_text body,
				  const struct plain_write *write)
{
	if (!wait_refuse_if_full(r, from, body) && admit_write(r, from, 1, body))
		write_add_plain(r, from, body, write);
}

struct queue dispatch_unrouted(struct requests *r)
{
	char name[WIRE_NAME_BYTES_MAX + 1];
	struct queue retried;
	struct waiting **in_order;
	size_t bytes = 0;

	if (!unrouted_is_due(r) || (!accepts_writes(r) && !consensus_can_forward(r->consensus) && !handover_is_overdue(r)))
		return (struct queue){ 0 };
	retried = unrouted_take_all(r);
	/* A request that the leader has returned is queued behind later ones. */
	in_order = queue_by_arrival(&retried);
	for (size_t i = 0; i < retried.count && bytes < NODE_STAGE_BYTES; i++) {
		struct waiting *w = in_order[i];
		struct origin from = waiting_origin(w);
		struct wire_value type;

		if (w->done)
			continue;
		wire_body(WIRE_NAMES("type"), waiting_body(w), &type);
		if (wire_string(&type, name, WIRE_NAME_BYTES_MAX))
			requests_receive(r, &from, wire_text_of(name), waiting_body(w), NULL);
		w->done = true;
		bytes += w->body_len;
	}
	free(in_order);
	return retried;
}
