/*
 * forward: a node that is not the leader sends requests to the leader, and relays the replies to its clients.
 *
 *     {"type":"forward","epoch":3,"process":91,"requests":[{"id":7,"body":{...}},...]}
 *     {"type":"forward_ok","process":91,"answers":[{"id":7,"body":{...}},{"id":8},...]}
 *
 * The requests of a turn share one message.  A message may arrive twice, late, or at a process that has replaced its
 * intended receiver.  Still no request is proposed twice: a leader accepts only messages of its own epoch, and each
 * number of a process once (forward_receive.c).  `process` is chosen at random when a node starts, so a node also
 * ignores the replies to its earlier processes.
 *
 * Releases without `process` detect a duplicate by the number alone.  For them, and for processes that the leader has
 * evicted from its table, numbers start from the clock: those of a later process are greater, unless the clock was set
 * back.  In lockstep both values come from the lines' time, which never goes back.
 *
 * An answer without a body returns the request: the receiver led in that epoch, and did not propose it.  With
 * "sent":true it began a membership change and then lost the leadership.  A request whose reply may be lost with its
 * leader is sent to the next one only if that is harmless: it has a session, or changes nothing.  Any other request
 * waits for its deadline.
 */
#include "lib/node/requests/forward.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/requests/unrouted.h"
#include "lib/node/requests/upgrade_wait.h"

#include <assert.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

struct forwarded {
	struct queue queue;             /* key: the request's number */
	uint64_t next_number;
	uint64_t process;               /* identifies this process to the leader */
	char leader[WIRE_NAME_BYTES_MAX + 1];   /* as of the last turn */
};

void forward_start(struct requests *r)
{
	struct forwarded *f = r->forwarded;

	if (r->env->options->lockstep) {
		f->next_number = 1;
		return;
	}
	f->next_number = realtime_us();
	randombytes_buf(&f->process, sizeof(f->process));
	f->process = f->process % (WIRE_NUMBER_MAX - 1) + 1;
}

/* --- Sending --- */

/* Returns the request's number. */
static uint64_t send_to_leader(struct requests *r, struct wire_text body)
{
	struct forwarded *f = r->forwarded;
	uint64_t now_ns = r->env->now_ns;

	assert(consensus_can_forward(r->consensus));
	if (!f->process)
		f->process = now_ns % (WIRE_NUMBER_MAX - 1) + 1;
	if (r->env->options->lockstep)
		f->next_number = later(f->next_number, now_ns / 1000 + 1);
	outbox_forward(r->outbox, &(struct outbox_forward){
		.leader = r->view->leader, .epoch = r->view->epoch, .process = f->process, .number = f->next_number, .body = body,
	});
	return f->next_number++;
}

void forward_request(struct requests *r, const struct origin *from, struct wire_text body)
{
	/* A request travels one hop.  Its first node looks for the leader again. */
	if (from->forward) {
		outbox_return_request(r->outbox, from);
		return;
	}
	r->env->counters->forwarded++;
	queue_push(&r->forwarded->queue, send_to_leader(r, body), from, body);
}

uint64_t forward_read_index(struct requests *r)
{
	return send_to_leader(r, TEXT("{\"type\":\"read_index\"}"));
}

bool forward_was_sent(const struct requests *r, uint64_t number)
{
	return number < r->forwarded->next_number;
}

/* --- Replies --- */

bool forward_is_own_process(const struct requests *r, uint64_t process)
{
	return !process || process == r->forwarded->process;
}

void forward_complete(struct requests *r, uint64_t number, struct wire_text reply, bool sent)
{
	struct waiting *w = queue_find(&r->forwarded->queue, number);
	struct origin from;

	if (!w)
		return;
	from = waiting_origin(w);
	from.sent |= sent;
	w->done = true;
	if (!reply.len) {
		unrouted_pause(r);
		unrouted_push(r, &from, waiting_body(w));
	} else if (!upgrade_wait_explain_refusal(r, &from, waiting_body(w), reply)) {
		outbox_reply(r->outbox, &from, (struct wire_text){ reply.p + 1, reply.len - 2 });
	}
	queue_pop_done(&r->forwarded->queue);
}

/* --- A new leader --- */

static bool is_safe_to_repeat(const struct requests *r, struct wire_text body)
{
	struct wire_value field[2];

	wire_body(WIRE_NAMES("session", "type"), body, field);
	/* These ignore a session. */
	if (wire_is(&field[1], "join") || wire_is(&field[1], "leave") || wire_is(&field[1], "transfer"))
		return false;
	return field[0].kind != WIRE_ABSENT || (apply_keys(r->apply) && wire_is(&field[1], "keep"));
}

bool forward_follow_leader(struct requests *r)
{
	struct forwarded *f = r->forwarded;

	if (!strcmp(r->view->leader, f->leader))
		return false;
	snprintf(f->leader, sizeof(f->leader), "%s", r->view->leader);
	r->env->counters->leader_changes++;
	for (struct waiting *w = queue_front(&f->queue); w; w = queue_next(&f->queue, w)) {
		struct origin from = waiting_origin(w);

		if (w->done || !is_safe_to_repeat(r, waiting_body(w)))
			continue;
		w->done = from.sent = true;
		unrouted_push(r, &from, waiting_body(w));
	}
	queue_pop_done(&f->queue);
	unrouted_resume(r);
	return true;
}

/* --- The class --- */

static struct queue *open_class(struct requests *r)
{
	r->forwarded = must_calloc(1, sizeof(*r->forwarded));
	return &r->forwarded->queue;
}

static void close_class(struct requests *r)
{
	free(r->forwarded);
}

static void expire(struct requests *r)
{
	wait_expire(r, &r->forwarded->queue, WIRE_TIMEOUT, ERROR_NO_RESULT);
}

const struct wait_class forwarded_class = { .open = open_class, .close = close_class, .limited = true, .expire = expire };
