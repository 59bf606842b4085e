/*
 * own_requests: requests that the protocol answers itself, at the node that received them, such as register operations.
 *
 * Each request has a number that encodes its position in the queue, and the protocol returns that number with the
 * reply.  The outcome of a request that times out is indeterminate.
 */
#include "lib/node/inside.h"

enum { KEEP_BYTES = 1 << 16 };

static bool is_own(const struct protocol *p, struct wire_text type)
{
	for (const char *const *own = p->own_requests; *own; own++)
		if (wire_text_is(type, *own))
			return true;
	return false;
}

/* Even a read of a register logs a promise.  These requests cannot wait for room, so their clients retry. */
static bool has_room(struct node *n, const struct origin *o, struct wire_text body)
{
	struct wire_value stored[2];
	enum space_verdict verdict;

	if (!space_is_scarce(n, body.len))
		return true;
	wire_body(WIRE_NAMES("value", "to"), body, stored);
	verdict = space_admit(n, body.len, stored[0].kind || stored[1].kind);
	if (verdict == SPACE_REFUSE)
		space_refuse(n, o, body.len);
	else if (verdict == SPACE_WAIT)
		answer_error(n, o, WIRE_UNAVAILABLE, "this node is freeing disk space");
	return verdict == SPACE_ACCEPT;
}

bool own_request_take(struct node *n, const struct origin *o, struct wire_text type, struct wire_text body)
{
	uint64_t number;

	if (o->forward || !is_own(n->protocol, type))
		return false;
	if (request_full(n) || slow_disk_backlog(n)) {
		answer_error(n, o, WIRE_UNAVAILABLE, "too many requests wait here");
		return true;
	}
	if (!has_room(n, o, body))
		return true;
	number = n->own_requests.popped + n->own_requests.bytes.len + 1;
	queue_push(&n->own_requests, number, o, (struct wire_text){ 0 });
	driver_event(n, &(struct event){ .kind = EVENT_REQUEST, .request = { number, type, body } });
	return true;
}

/* Returns NULL if the request was already answered or has timed out. */
static struct waiting *find(struct node *n, uint64_t number)
{
	struct queue *q = &n->own_requests;
	struct waiting *w = number > q->popped ? (void *)(q->bytes.at + (number - 1 - q->popped)) : NULL;

	return w && !w->done ? w : NULL;
}

static void drop_done(struct queue *q)
{
	queue_pop_done(q);
	if (!q->count)
		buf_clear(&q->bytes, KEEP_BYTES);
}

void node_answer(struct node *n, uint64_t number, struct wire_text inside)
{
	struct waiting *w = find(n, number);

	if (w)
		waiting_answer(n, w, inside);
	drop_done(&n->own_requests);
}

void node_refuse(struct node *n, uint64_t number, enum wire_code code, const char *text)
{
	struct waiting *w = find(n, number);

	if (w)
		waiting_refuse(n, w, code, text);
	drop_done(&n->own_requests);
}
