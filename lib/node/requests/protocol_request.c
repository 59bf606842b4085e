/*
 * protocol_request: requests that the protocol answers itself, at the node that received them: Paxos registers.
 *
 * Each request has a number that encodes its position in the queue, and the protocol returns that number with the
 * reply.  The outcome of a request that times out is indeterminate.
 */
#include "lib/base/err.h"
#include "lib/node/requests/progress.h"
#include "lib/node/requests/write.h"

#include <stdlib.h>

enum { KEEP_BYTES = 1 << 16 };

struct protocol_requests {
	struct queue queue;             /* key: the request's number, which is its position plus 1 */
};

static bool is_protocol_type(const struct protocol *protocol, struct wire_text type)
{
	for (const char *const *own = protocol->own_requests; *own; own++)
		if (wire_text_is(type, *own))
			return true;
	return false;
}

/* Even a read of a register logs its value.  These requests cannot wait for room, so their clients retry. */
static bool has_room(struct requests *r, const struct origin *from, struct wire_text type, struct wire_text body)
{
	struct request_cost cost = consensus_own_request_cost(r->consensus, type, body);
	enum space_verdict verdict;

	if (!cost.bytes || !space_is_scarce(r->space, write_batch(r), cost.bytes))
		return true;
	if (!cost.grows && space_register_fits(r->space, cost.bytes))
		return true;
	/* A write that grows the state counts twice. */
	verdict = write_admit(r, from, cost.bytes / 2, true);
	if (verdict == SPACE_WAIT)
		outbox_reply_error(r->outbox, from, WIRE_UNAVAILABLE, "this node is freeing disk space");
	return verdict == SPACE_ACCEPT;
}

static bool receive(struct requests *r, const struct origin *origin, struct wire_text type, struct wire_text body)
{
	struct queue *queue = &r->protocol_requests->queue;
	struct origin from = *origin;
	uint64_t number = queue_position(queue, NULL) + 1;

	if (from.forward || !is_protocol_type(r->env->options->protocol, type))
		return false;
	from.admin = false;     /* registers are data */
	if (wait_is_full(r) || storage_is_backlogged(r->storage, write_batch(r).bytes)) {
		outbox_reply_error(r->outbox, &from, WIRE_UNAVAILABLE, ERROR_TOO_MANY);
	} else if (has_room(r, &from, type, body)) {
		queue_push(queue, number, &from, (struct wire_text){ 0 });
		consensus_step(r->consensus, &(struct event){ .kind = EVENT_REQUEST, .request = { number, type, body } });
	}
	return true;
}

/* --- Replies --- */

/* Returns NULL if the request was already answered or has timed out. */
static struct waiting *find(const struct requests *r, uint64_t number)
{
	struct waiting *w = queue_at(&r->protocol_requests->queue, number - 1);

	return w && !w->done ? w : NULL;
}

static void pop_done(struct requests *r)
{
	queue_pop_done(&r->protocol_requests->queue);
	queue_shrink(&r->protocol_requests->queue, KEEP_BYTES);
}

void requests_protocol_reply(struct requests *r, uint64_t number, struct wire_text fields)
{
	struct waiting *w = find(r, number);

	if (w)
		wait_reply(r, w, fields);
	pop_done(r);
}

void requests_protocol_error(struct requests *r, uint64_t number, enum wire_code code, const char *text)
{
	struct waiting *w = find(r, number);

	if (w)
		wait_fail(r, w, code, text);
	pop_done(r);
}

uint64_t requests_protocol_deadline(const struct requests *r)
{
	return queue_deadline(&r->protocol_requests->queue);
}

bool requests_protocol_progresses(struct requests *r)
{
	return progress_of_registers(r) + r->env->options->request_timeout_ns > r->env->now_ns;
}

/* --- The class --- */

static struct queue *open_class(struct requests *r)
{
	r->protocol_requests = must_calloc(1, sizeof(*r->protocol_requests));
	return &r->protocol_requests->queue;
}

static void close_class(struct requests *r)
{
	free(r->protocol_requests);
}

static void expire(struct requests *r)
{
	wait_expire(r, &r->protocol_requests->queue, WIRE_TIMEOUT, ERROR_NO_RESULT);
}

static uint64_t progress(struct requests *r, const struct waiting *w)
{
	(void)w;
	return progress_of_registers(r);
}

const struct wait_class protocol_requests_class = {
	.open = open_class, .close = close_class, .limited = true, .receive = receive, .expire = expire,
	.progress = progress,
};
