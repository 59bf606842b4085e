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
 * For a process that it has evicted from its table, a leader detects a duplicate by the number alone.  So numbers start
 * from the clock: those of a later process are greater, unless the clock was set back.
 * In lockstep both values come from the lines' time, which never goes back.
 *
 * A leader that this node has yet to refuse may ignore the `ttl` of a write.  So until the mark of version 4, it is sent as
 * {"id":7,"body":{"type":"version_4"},"version_4":{...}}, which that leader refuses as unknown.
 *
 * The request of a client under rights also has the field `client`, a hash of its name, by which the leader divides its queues.
 *
 * An answer without a body returns the request: the receiver led in that epoch, and did not propose it.  With
 * "sent":true it began a membership change and then lost the leadership.  A request whose reply may be lost with its
 * leader is sent to the next one only if that is harmless: it has a session, or changes nothing.  Any other request
 * waits for its deadline.
 *
 * On a slow link a request makes progress while it is sent, while the leader reports it as pending (progress.h), and
 * while its reply arrives.  Requests reach the leader in order, and writes are answered in order.  So a link that is
 * busy counts for a request only until a later one has passed it, which shows that the request or its reply was lost.
 * A refusal shows no such thing, because it passes the writes that the leader has accepted.  Those keep the time they have earned.
 *
 * A request at the front of the queue keeps the answered ones behind it in memory.  It may wait for a dead leader, or for
 * a slow joiner.  Before that fills the queue, such a request moves to a second one, which has a limit of its own.
 */
#include "lib/node/requests/forward.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/base/cli/value.h"
#include "lib/node/keys/shares.h"
#include "lib/node/requests/admin.h"
#include "lib/node/requests/duplicate.h"
#include "lib/node/requests/overtake.h"
#include "lib/node/requests/progress.h"
#include "lib/node/requests/unrouted.h"

#include <assert.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

/* So few bytes of requests leave without waiting for the link. */
enum { PROMPT_BYTES = 8192 };
enum { KEEP_BYTES = 1 << 16 };
enum { PAUSE_TIMEOUTS = 2 };

struct forwarded {
	struct queue queue;             /* key: the request's number */
	uint64_t next_number;
	uint64_t process;               /* identifies this process to the leader */
	char leader[WIRE_NAME_BYTES_MAX + 1];   /* as of the last turn */
	uint64_t pause_end_ns;          /* of the requests that wait for the link to a former leader; 0: there is no pause */
	struct buf fields;              /* for with_client */

	/* Of the requests that keep their order: the greatest number that the leader has received, and has answered. */
	uint64_t received, answered;
	uint64_t received_end;          /* the position of `received` in the queue, plus its length */
	uint64_t received_ns;           /* when that was learned */
	uint64_t refused_position;      /* in the queue, of the last request that got an error */
	uint64_t last_admin;
	uint64_t last_large;            /* the last request of more than PROMPT_BYTES */
	uint64_t reported_ns;           /* when the leader last reported any request as pending */
};

struct late_forwards {
	struct queue queue;             /* as that of struct forwarded, with smaller numbers */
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

/* Gives the request its number. */
static struct outbox_forward address_to_leader(struct requests *r, struct wire_text body)
{
	struct forwarded *f = r->forwarded;
	uint64_t now_ns = r->env->now_ns;

	assert(consensus_can_forward(r->consensus));
	if (!f->process)
		f->process = now_ns % (WIRE_NUMBER_MAX - 1) + 1;
	/* On a slow link the numbers stay consecutive, or an overtaken request would seem to be a duplicate. */
	if (r->env->options->lockstep && !forward_is_slow(r))
		f->next_number = later(f->next_number, now_ns / 1000 + 1);
	return (struct outbox_forward){
		.leader = r->view->leader, .epoch = r->view->epoch, .process = f->process, .number = f->next_number++, .body = body,
	};
}

static bool follows_own_write(const struct requests *r, const struct origin *from)
{
	const struct queue *queue = &r->forwarded->queue;

	for (struct waiting *w = queue_front(queue); w; w = queue_next(queue, w))
		if (!w->done && !w->keep && wire_text_equal(waiting_origin(w).src, from->src))
			return true;
	return false;
}

/* A transfer of the leadership may be the remedy for the slow link. */
static bool may_overtake(const struct requests *r, const struct origin *from, struct wire_text body)
{
	struct wire_value type;

	if (!from->keep && !from->admin)
		return false;
	wire_body(WIRE_NAMES("type"), body, &type);
	return (from->keep || wire_is(&type, "transfer")) && forward_is_slow(r) && !follows_own_write(r, from);
}

static bool overtake(struct requests *r, const struct outbox_forward *request)
{
	return overtake_request(r, request, r->forwarded->last_large > r->forwarded->received);
}

/* Returns the body with the field `client` after it.  Both become part of the request's object. */
static struct wire_text with_client(struct forwarded *f, struct wire_text body, uint64_t client_id)
{
	buf_add(&f->fields, body.p, body.len);
	wire_put_unless_zero(&f->fields, "client", client_id);
	return (struct wire_text){ f->fields.at, f->fields.len };
}

void forward_request(struct requests *r, const struct origin *from, struct wire_text body)
{
	struct outbox_forward request;

	/* A request travels one hop.  Its first node looks for the leader again. */
	if (from->forward) {
		outbox_return_request(r->outbox, from);
		return;
	}
	r->env->counters->forwarded++;
	request = address_to_leader(r, body);
	if (has_client_prefix(from->src))
		request.body = with_client(r->forwarded, body, client_id_of(from->src));
	request.needs_version_4 = from->version >= 4;
	if (body.len > PROMPT_BYTES)
		r->forwarded->last_large = request.number;
	if (from->admin)
		r->forwarded->last_admin = request.number;
	if (!may_overtake(r, from, body) || !overtake(r, &request))
		outbox_forward(r->outbox, &request);
	if (r->forwarded->fields.len)
		buf_clear(&r->forwarded->fields, KEEP_BYTES);
	queue_push(&r->forwarded->queue, request.number, from, body);
}

uint64_t forward_read_index(struct requests *r, bool ordered)
{
	struct outbox_forward request = address_to_leader(r, TEXT("{\"type\":\"read_index\"}"));

	if (!ordered)
		request.body = TEXT("{\"type\":\"read_index\",\"unordered\":true}");
	if (ordered || !overtake(r, &request))
		outbox_forward(r->outbox, &request);
	return request.number;
}

bool forward_is_slow(const struct requests *r)
{
	const struct forwarded *f = r->forwarded;

	return f->last_large > f->answered || progress_is_recent(r, f->reported_ns) ||
	       progress_is_recent(r, outbox_delivered_ns(r->outbox, r->view->leader, LANE_FORWARDS));
}

bool forward_was_sent(const struct requests *r, uint64_t number)
{
	return number < r->forwarded->next_number;
}

/* --- Progress --- */

static bool keeps_order(const struct waiting *w)
{
	return !w->admin && !w->keep;
}

/* An admin request may have waited long for a slow link.  The leader needs some time for its first report. */
static void postpone_received_admins(struct requests *r, uint64_t number)
{
	struct forwarded *f = r->forwarded;

	for (struct waiting *w = queue_front(&f->queue); w && w->key < number; w = queue_next(&f->queue, w))
		if (!w->done && w->admin && w->key > f->received)
			queue_postpone(&f->queue, w, r->env->now_ns + r->env->options->request_timeout_ns);
}

static void note_received(struct requests *r, struct waiting *w)
{
	struct forwarded *f = r->forwarded;

	if (!keeps_order(w) || w->key <= f->received)
		return;
	if (f->last_admin > f->received && forward_is_slow(r))
		postpone_received_admins(r, w->key);
	f->received = w->key;
	f->received_end = queue_position(&f->queue, w) + w->body_len;
	f->received_ns = r->env->now_ns;
}

static void postpone_pending(struct requests *r, struct queue *queue, struct wire_walk ranges)
{
	struct waiting *w = queue_front(queue);
	struct wire_value range, bound[2];
	uint64_t first, last;

	while (wire_walk_next(&ranges, &range) && value_elements(range, bound, 2) == 2 && wire_u64(&bound[0], &first) &&
	       wire_u64(&bound[1], &last)) {
		for (; w && w->key <= last; w = queue_next(queue, w)) {
			if (w->done || w->key < first)
				continue;
			note_received(r, w);
			queue_postpone(queue, w, r->env->now_ns + r->env->options->request_timeout_ns);
		}
	}
}

void forward_note_pending(struct requests *r, struct wire_walk ranges)
{
	r->forwarded->reported_ns = r->env->now_ns;
	postpone_pending(r, &r->late_forwards->queue, ranges);
	postpone_pending(r, &r->forwarded->queue, ranges);
}

/* When the leader last reported the request as pending, or 0. */
static uint64_t pending_ns(struct requests *r, const struct waiting *w)
{
	return w->postponed_ns ? w->postponed_ns - r->env->options->request_timeout_ns : 0;
}

static uint64_t sending_ns(const struct requests *r, uint64_t number)
{
	return number > r->forwarded->received ? outbox_delivered_ns(r->outbox, r->view->leader, LANE_FORWARDS) : 0;
}

static uint64_t receiving_ns(const struct requests *r, uint64_t number)
{
	return number > r->forwarded->answered ? outbox_arrived_ns(r->outbox, r->view->leader, LANE_OTHER) : 0;
}

/* The leader holds an ordered read_index until the writes that this node has forwarded before it are applied. */
uint64_t forward_progress_of_read(const struct requests *r, uint64_t number)
{
	return later(r->forwarded->reported_ns, later(sending_ns(r, number), receiving_ns(r, number)));
}

static uint64_t progress(struct requests *r, const struct waiting *w)
{
	const struct forwarded *f = r->forwarded;
	uint64_t end = queue_position(&f->queue, w) + w->body_len, sent_ns = sending_ns(r, w->key);

	/* It has left together with the request before it, so the link now carries later ones. */
	if (end <= later(f->received_end, f->queue.popped) + PROMPT_BYTES)
		sent_ns = earlier(sent_ns, f->received_ns);
	return later(pending_ns(r, w), later(sent_ns, receiving_ns(r, w->key)));
}

/* Progress is normally examined at a request's deadline.  By then, the refusal would hide it. */
static void postpone_passed(struct requests *r, const struct waiting *refused)
{
	struct forwarded *f = r->forwarded;
	struct waiting *w = queue_at(&f->queue, later(f->refused_position, f->queue.popped));

	for (; w != refused; w = queue_next(&f->queue, w))
		if (!w->done && keeps_order(w))
			queue_postpone(&f->queue, w, progress(r, w) + r->env->options->request_timeout_ns);
	f->refused_position = queue_position(&f->queue, refused);
}

/* --- Replies --- */

bool forward_is_own_process(const struct requests *r, uint64_t process)
{
	return !process || process == r->forwarded->process;
}

void forward_complete(struct requests *r, uint64_t number, struct wire_text reply, bool sent)
{
	struct waiting *front = queue_front(&r->forwarded->queue);
	struct queue *queue = front && front->key <= number ? &r->forwarded->queue : &r->late_forwards->queue;
	struct waiting *w = queue_find(queue, number);
	struct origin from;

	if (!w)
		return;
	from = waiting_origin(w);
	from.sent |= sent;
	if (reply.len)
		duplicate_share_reply(r, w, (struct wire_text){ reply.p + 1, reply.len - 2 });
	if (keeps_order(w) && number > r->forwarded->answered && queue == &r->forwarded->queue &&
	    wire_text_starts(reply, TEXT("{\"type\":\"error\"")))
		postpone_passed(r, w);
	w->done = true;
	note_received(r, w);
	if (keeps_order(w))
		r->forwarded->answered = later(r->forwarded->answered, number);
	if (!reply.len) {
		unrouted_pause(r);
		unrouted_push(r, &from, waiting_body(w));
	} else {
		outbox_reply(r->outbox, &from, (struct wire_text){ reply.p + 1, reply.len - 2 });
	}
	queue_pop_done(queue);
}

/* --- A new leader --- */

static bool is_safe_to_repeat(const struct requests *r, struct wire_text body)
{
	char type[WIRE_NAME_BYTES_MAX + 1];
	struct wire_value field[2];
	const char *error = NULL;

	wire_body(WIRE_NAMES("session", "type"), body, field);
	if (wire_string(&field[1], type, WIRE_NAME_BYTES_MAX) &&
	    apply_classify(r->apply, wire_text_of(type), body, NULL, NULL, &error).kind == KV_READ)
		return true;
	/* These ignore a session. */
	if (request_rows[request_id_of_value(&field[1])].sender == SENDER_ADMIN)
		return false;
	return field[0].kind != WIRE_ABSENT || (apply_keys(r->apply) && wire_is(&field[1], "keep"));
}

static bool is_transfer_to_self(const struct requests *r, struct wire_text body)
{
	struct wire_value field[2];

	wire_body(WIRE_NAMES("type", "to"), body, field);
	return wire_is(&field[0], "transfer") && wire_is(&field[1], r->env->id);
}

static void repeat_if_safe(struct requests *r, struct queue *queue)
{
	for (struct waiting *w = queue_front(queue); w; w = queue_next(queue, w)) {
		struct origin from = waiting_origin(w);

		if (w->done)
			continue;
		if (w->admin && r->view->leads && is_transfer_to_self(r, waiting_body(w))) {
			w->done = true;
			admin_confirm_own_election(r, &from, waiting_body(w));
		} else if (is_safe_to_repeat(r, waiting_body(w))) {
			w->done = from.sent = true;
			unrouted_push(r, &from, waiting_body(w));
		}
	}
	queue_pop_done(queue);
}

/* The requests for the former leader would delay an election.  The pause has a limit, so that the former leader can return them. */
static void set_pause(struct requests *r, bool is_paused)
{
	r->forwarded->pause_end_ns = is_paused ? r->env->now_ns + PAUSE_TIMEOUTS * r->env->options->election_max_ns : 0;
	outbox_pause_forwards(r->outbox, is_paused);
}

bool forward_follow_leader(struct requests *r)
{
	struct forwarded *f = r->forwarded;

	if (f->pause_end_ns && r->env->now_ns >= f->pause_end_ns)
		set_pause(r, false);
	if (!strcmp(r->view->leader, f->leader))
		return false;
	snprintf(f->leader, sizeof(f->leader), "%s", r->view->leader);
	r->env->counters->leader_changes++;
	set_pause(r, !*f->leader);
	f->received = f->answered = f->next_number - 1;
	repeat_if_safe(r, &r->late_forwards->queue);
	repeat_if_safe(r, &f->queue);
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
	buf_release(&r->forwarded->fields);
	free(r->forwarded);
}

static void expire(struct requests *r)
{
	wait_expire(r, &r->forwarded->queue, WIRE_TIMEOUT, ERROR_NO_RESULT);
}

static bool uses_part_of_limit(const struct requests *r, const struct queue *queue, size_t divisor)
{
	return queue->count >= r->limit.load.count / divisor || queue->bytes.len >= r->limit.load.bytes / divisor;
}

static void move_late_requests(struct requests *r)
{
	struct forwarded *f = r->forwarded;
	struct queue *late = &r->late_forwards->queue;

	if (!uses_part_of_limit(r, &f->queue, 4))
		return;
	for (struct waiting *w; (w = queue_front(&f->queue)) && !uses_part_of_limit(r, late, 1); queue_pop(&f->queue)) {
		struct origin from = waiting_origin(w);

		if (w->done)
			continue;
		if (!w->admin && w->key > f->answered)
			return;
		queue_push(late, w->key, &from, waiting_body(w));
	}
}

const struct wait_class forwarded_class = {
	.open = open_class, .close = close_class, .limited = true, .turn = move_late_requests, .expire = expire, .progress = progress,
};

/* --- The class of the late requests --- */

static struct queue *open_late(struct requests *r)
{
	r->late_forwards = must_calloc(1, sizeof(*r->late_forwards));
	return &r->late_forwards->queue;
}

static void close_late(struct requests *r)
{
	free(r->late_forwards);
}

static void expire_late(struct requests *r)
{
	wait_expire(r, &r->late_forwards->queue, WIRE_TIMEOUT, ERROR_NO_RESULT);
	queue_shrink(&r->late_forwards->queue, 0);
}

const struct wait_class late_forwards_class = { .open = open_late, .close = close_late, .expire = expire_late, .progress = pending_ns };
