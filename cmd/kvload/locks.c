/*
 * locks: the lock workload.  A client acquires a lock, holds it for its think time, and releases it.
 *
 *     lease {lock} --> has it ----------------------------------> release --> it is over
 *                  \-> stands in the queue --> watch --> event -/
 *
 * A lease request can be repeated safely, because the reply reports the current state.  A client that gives up sends
 * nothing, and its lease expires.
 *
 * An adapter's lock may have no lease.  A client that may still hold such a lock is LOCK_IN_DOUBT, and its next
 * operations are unlocks, until one has a result.  The history omits these unlocks.  It already has either a release
 * of unknown outcome, which covers them, or an acquire of unknown outcome, which the checker may leave out.
 */
#include "cmd/kvload/inside.h"

#include <assert.h>
#include <stdio.h>

enum { TTL_MIN_MS = 100, ADAPTER_HOLD_MS = 50 };

/* The TTL is the operation timeout, so a waiting client keeps its place unless its timeout fires late. */
static uint64_t ttl_ms(const struct load *l)
{
	uint64_t ms = l->options->timeout_ns / LOAD_MS;

	return ms > TTL_MIN_MS ? ms : TTL_MIN_MS;
}

void lock_put(struct load *l, const struct client *c)
{
	static const char *const type[] = { "lease", "watch", "release" };

	assert(c->op.stage == LOCK_ASKED || c->op.stage == LOCK_QUEUED || c->op.stage == LOCK_HELD);
	buf_printf(&l->out, "\"type\":\"%s\",\"msg_id\":%ju,\"%s\":", type[c->op.stage], (uintmax_t)c->msg_id,
		   c->op.stage == LOCK_QUEUED ? "value" : "lease");
	operation_put_id(l, c, c->lease);
	if (c->op.stage == LOCK_HELD)
		return;
	buf_puts(&l->out, c->op.stage == LOCK_ASKED ? ",\"lock\":" : ",\"key\":");
	workload_put_lock(l->workload, &c->op, &l->out);
	if (c->op.stage == LOCK_ASKED)
		buf_printf(&l->out, ",\"ttl\":%ju", (uintmax_t)ttl_ms(l));
	else
		buf_printf(&l->out, ",\"from\":%ju,\"for\":%ju", (uintmax_t)c->op.from, (uintmax_t)ttl_ms(l));
}

/* --- Holding the lock --- */

/* The request has no msg_id, so it gets no reply. */
static void end_watch(struct load *l, const struct client *c)
{
	operation_address(l, c);
	buf_printf(&l->out, "\"type\":\"unwatch\",\"watch\":%ju}}\n", (uintmax_t)c->msg_id);
}

/* That the lease may expire is recorded as an operation of a second process: see faultline-models(7). */
static void tell_expiry(struct load *l, const struct client *c, enum history_line_type type)
{
	struct op expiry = { .kind = WORKLOAD_LOCK, .stage = LOCK_EXPIRED, .key = c->op.key, .to = c->op.to,
			     .client = c->op.client };

	if (c->fenced)
		operation_tell(l, &expiry, c->witness, type, nullptr);
}

/* Without fencing tokens, only overlapping holders reveal a broken lock, so an adapter's lock is held for a while. */
static uint64_t mean_hold_ns(const struct load *l)
{
	if (!l->options->exec)
		return l->options->think_ns;
	if (operation_over(l))
		return 0;
	return l->options->think_ns ? l->options->think_ns : ADAPTER_HOLD_MS * LOAD_MS;
}

void lock_take(struct load *l, struct client *c, const uint64_t *token)
{
	uint64_t hold_ns = mean_hold_ns(l);
	char text[24];
	struct answer a = { .code = ANSWER_OK, .read.p = text };

	c->fenced = token;
	c->op.to = token ? *token : 0;
	a.read.len = (size_t)snprintf(text, sizeof(text), "%ju", (uintmax_t)c->op.to);
	operation_tell(l, &c->op, c->process, HISTORY_LINE_OK, token ? &a : nullptr);
	if (c->op.stage == LOCK_QUEUED)
		end_watch(l, c);
	c->op.stage = LOCK_HELD;
	tell_expiry(l, c, HISTORY_LINE_INVOKE);
	c->held_ns = l->now;
	l->holders++;
	if (hold_ns)
		client_think(l, c, hold_ns);
	else
		lock_release(l, c);
}

void lock_release(struct load *l, struct client *c)
{
	l->holders--;
	/* The time for which the lock was held does not count as latency. */
	c->began_ns += l->now - c->held_ns;
	c->seq += l->options->sessions;
	operation_start(l, c);
}

/* --- Replies --- */

/* The lease is queued, and gets the lock in its turn even if the client has stopped waiting. */
static void queue(struct load *l, struct client *c, uint64_t index)
{
	c->op.stage = LOCK_QUEUED;
	c->op.from = index;
	c->open = true;
	operation_ask(l, c);
}

bool lock_answer(struct load *l, struct client *c, struct answer *a)
{
	if (c->op.stage == LOCK_HELD)
		return false;
	if (a->code != ANSWER_OK) {
		if (c->op.stage == LOCK_QUEUED)         /* the watch failed: repeat the lease request */
			a->code = WIRE_UNAVAILABLE;
		return false;
	}
	if (a->token)
		lock_take(l, c, &a->token);
	else if (c->op.stage == LOCK_ASKED && a->index)
		queue(l, c, a->index);
	return true;
}

void lock_end(struct load *l, struct client *c, enum history_line_type type)
{
	bool held = c->op.stage == LOCK_HELD, no_result = type == HISTORY_LINE_INFO;

	if (held && no_result)
		c->witness = l->processes++;
	else if (held)
		tell_expiry(l, c, type == HISTORY_LINE_OK ? HISTORY_LINE_FAIL : HISTORY_LINE_OK);
	c->op.stage = l->options->exec && no_result && c->open ? LOCK_IN_DOUBT : LOCK_ASKED;
}
