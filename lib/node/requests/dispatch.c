/*
 * request: what clients ask, from the line to the answer.
 *
 * A write that comes while this node takes proposals is proposed with all others of the turn and waits under its index; at
 * another node it is forwarded; while no leader is known it is unrouted, and taken again when there is one.  An answer says
 * that something did not happen only where it was never proposed anywhere; else, if its outcome is not known in time or the
 * leader changes, it is answered with code 0.
 */
#include "lib/base/err.h"
#include "lib/node/inside.h"

#include <assert.h>

enum { KEEP_BYTES = 1 << 18 };
/* A leader that sends requests back knows of a change that we hear of soon. */
static const uint64_t BOUNCE_NS = 10 * UINT64_C(1000000);
static const char open_outcome[] = "no answer in time: it may have happened or may yet";
#define LEADER_CHANGED "the leader changed: it may have happened or may yet"

/* --- Answers --- */

/* Is it error 10, 11, 12 or 14?  Codes from 20 on are results, which a session repeats. */
static bool is_refusal(struct wire_text inside)
{
	static const char error[] = "\"type\":\"error\",\"code\":1";
	size_t len = sizeof(error) - 1;

	return inside.len > len && !memcmp(inside.p, error, len) && strchr("0124", inside.p[len]);
}

void answer(struct node *n, const struct origin *o, struct wire_text inside)
{
	struct buf *b;

	/* Whoever refuses the second attempt knows nothing of the first. */
	if (o->sent && is_refusal(inside))
		inside = TEXT("\"type\":\"error\",\"code\":0,\"text\":\"" LEADER_CHANGED "\"");
	if (o->forward) {
		forward_answer(n, o, inside);
		return;
	}
	if (!o->msg_id.len)
		return;         /* wants none */
	/* A request for data arrived one timeout before its deadline.  An init and a bad line have no deadline. */
	if (!o->admin && o->deadline_ns)
		metrics_observe(&n->monitor.latency.request,
				n->now_ns + n->options->request_timeout_ns - o->deadline_ns);
	b = output_begin(n, false);
	wire_begin(b, n->id, n->id_len, o->src.p, o->src.len);
	buf_add(b, inside.p, inside.len);
	buf_puts(b, ",\"in_reply_to\":");
	buf_add(b, o->msg_id.p, o->msg_id.len);
	wire_end(b);
	output_end(n, b);
}

void answer_error(struct node *n, const struct origin *o, enum wire_code code, const char *text)
{
	struct buf b = { 0 };

	n->count.errors++;
	buf_printf(&b, "\"type\":\"error\",\"code\":%d,\"text\":", (int)code);
	wire_put_string(&b, text, strlen(text));
	answer(n, o, (struct wire_text){ b.at, b.len });
	buf_release(&b);
}

/* --- Taking --- */

unsigned request_slot(struct wire_text src)
{
	unsigned hash = 0;

	for (size_t i = 0; i < src.len; i++)
		hash = hash * 31 + (unsigned char)src.p[i];
	return hash % WRITERS;
}

size_t request_count(const struct node *n)
{
	return n->pending.count + n->unrouted.count + n->forwarded.count + n->reads.count + n->own_requests.count +
	       n->lease.keeps.count + n->newer.waiting.count;
}

bool request_full(const struct node *n)
{
	size_t bytes = n->pending.bytes.len + n->unrouted.bytes.len + n->forwarded.bytes.len + n->reads.bytes.len +
		       n->own_requests.bytes.len + n->lease.keeps.bytes.len + n->newer.waiting.bytes.len;

	return request_count(n) >= NODE_REQUESTS_MAX || bytes > NODE_REQUEST_BYTES_MAX;
}

/* Writes wait while this leader's disk, or those of a majority, are far behind. */
static bool takes_writes(const struct node *n)
{
	return driver_leads(n) && !slow_disk_backlog(n) && !space_waits(n) &&
	       n->log.last < n->commit + 2 * (uint64_t)NODE_REQUESTS_MAX;
}

static void propose_with_the_turn(struct node *n, const struct origin *o, struct wire_text body,
				  const struct kv_places *places)
{
	struct wire_text found = { (const char *)places, places->key_len ? sizeof(*places) : 0 };

	MUST_RESERVE(n->batch, n->batch_room, n->batch_count + 1);
	if (!n->batch_count)
		n->batch_start = n->pending.bytes.len;
	n->batch[n->batch_count++] = body;
	n->batch_bytes += body.len;
	queue_push(&n->pending, 0, o, found);
}

bool request_is_lost_here(struct node *n, const struct origin *o)
{
	if (o->forward || *n->leader || driver_member(n, n->id))
		return false;
	answer_error(n, o, WIRE_UNAVAILABLE, "this node knows no cluster that it is a member of: ask another one");
	return true;
}

/* A write does not overtake an earlier one of its client in the turn that releases it. */
static bool follows_held(struct node *n, const struct origin *o)
{
	return n->unrouted.count && queue_deadline(&n->unrouted) <= n->held_write[request_slot(o->src)];
}

/* A leader holds a read back while it holds an earlier write of that client.  Queues are ordered by deadline. */
static void take_read(struct node *n, const struct origin *o, struct wire_text body)
{
	if (read_stale(n, o, body))
		return;
	/* A follower that cannot store entries would never reach the index of the read. */
	if (space_stalled(n) && driver_follows(n) && !o->forward)
		forward_request(n, o, body);
	else if (n->leads && (follows_held(n, o) || queue_deadline(&n->newer.waiting) <= n->held_write[request_slot(o->src)]))
		queue_push(&n->unrouted, 0, o, body);
	else
		read_take(n, o, body);
}

/* Forwards a request to the leader, or holds it at a leader that cannot propose it yet. */
static void send_on(struct node *n, const struct origin *o, struct wire_text body)
{
	uint64_t *held = &n->held_write[request_slot(o->src)];
	bool waits = follows_held(n, o);

	*held = o->deadline_ns > *held ? o->deadline_ns : *held;
	if (takes_writes(n) && !waits)
		version_hold(n, o, body);
	else if (driver_leads(n))
		queue_push(&n->unrouted, 0, o, body);           /* until it takes writes again */
	else if (o->forward || (driver_follows(n) && !waits && n->now_ns >= n->unrouted_until_ns))
		forward_request(n, o, body);
	else if (!request_is_lost_here(n, o))
		queue_push(&n->unrouted, 0, o, body);
}

/* False if the write lacks disk space: it is refused, or has to wait. */
static bool has_room(struct node *n, const struct origin *o, struct wire_text body)
{
	enum space_verdict verdict;

	if (!space_is_scarce(n, body.len))
		return true;
	verdict = space_admit(n, body.len, !n->machine->store || kv_grows(n->machine->store(n->m), body));
	if (verdict == SPACE_REFUSE)
		space_refuse(n, o, body.len);
	else if (verdict == SPACE_WAIT)
		send_on(n, o, body);
	return verdict == SPACE_ACCEPT;
}

/* A request that the machine does not know. */
static void take_other(struct node *n, const struct origin *from, struct wire_text type, struct wire_text body)
{
	enum admin_kind admin = admin_kind(type);
	struct origin marked = *from, *o = &marked;

	marked.admin = true;
	if (admin)
		admin_take(n, admin, o, body);
	else if (wire_text_is(type, "backup"))
		backup_take(n, o, body);
	else if (o->forward && wire_text_is(type, "read_index"))
		read_take(n, o, body);
	else if (n->machine->store && wire_text_is(type, "watch"))
		watch_take(n, o, body);
	else if (n->machine->store && wire_text_is(type, "unwatch"))
		watch_take_end(n, o, body);
	else if (wire_text_is(type, "init"))
		answer_error(n, o, WIRE_MALFORMED, "this node has its init");
	else if (!own_request_take(n, from, type, body))
		answer_error(n, o, WIRE_NOT_SUPPORTED, "no such request");
}

void request_take(struct node *n, const struct origin *o, struct wire_text type, struct wire_text body,
		  const struct wire_line *line)
{
	const char *error = NULL;
	struct kv_places places = { 0 };
	enum machine_class class = line && n->machine->classify_line ?
		n->machine->classify_line(n->m, line, &places, &error) : n->machine->classify(n->m, type, body, &error);

	/* That release reads no longer lines, if none was told to. */
	if (class == MACHINE_WRITE && body.len > NODE_LINE_LEAST_BYTES && n->options->line_max == NODE_LINE_BYTES)
		class = MACHINE_WRITE_2;
	if (class == MACHINE_UNKNOWN)
		take_other(n, o, type, body);
	else if (error)
		answer_error(n, o, WIRE_MALFORMED, error);
	else if (request_full(n))
		answer_error(n, o, WIRE_UNAVAILABLE, "too many requests wait here");
	else if (class == MACHINE_READ)
		take_read(n, o, body);
	else if (class == MACHINE_KEEP && driver_leads(n))
		lease_keep(n, o, body);
	else if (!takes_writes(n) || follows_held(n, o) || (class != MACHINE_WRITE && !version_is_there(n)))
		send_on(n, o, body);
	else if (has_room(n, o, body))
		propose_with_the_turn(n, o, body, &places);
}

/* --- A turn --- */

/* Requests that the protocol does not take wait for the leader that does, or are refused with the reason. */
static void propose_batch(struct node *n)
{
	const struct outcome *out = driver_event(n, &(struct event){
		.kind = EVENT_PROPOSE, .commands = { n->batch, n->batch_count } });
	struct waiting *w = (struct waiting *)(void *)(n->pending.bytes.at + n->batch_start);

	for (size_t i = 0; i < n->batch_count; i++, w = queue_next(&n->pending, w)) {
		struct origin o = waiting_origin(w);

		if (out->number)
			n->last_write[request_slot(o.src)] = w->key = out->number + i;
		else if (out->why)
			answer_error(n, &o, WIRE_ABORT, out->why);
		else if (o.forward)
			forward_answer(n, &o, (struct wire_text){ 0 });
		else
			queue_push(&n->unrouted, 0, &o, n->batch[i]);
	}
	if (!out->number) {
		n->pending.bytes.len = n->batch_start;
		n->pending.count -= n->batch_count;
	}
	n->batch_count = n->batch_bytes = 0;
}

static void take_unrouted(struct node *n)
{
	char name[WIRE_NAME_BYTES_MAX + 1];
	struct queue *q = &n->retried;

	if (!n->unrouted.count || n->now_ns < n->unrouted_until_ns ||
	    (!takes_writes(n) && !driver_follows(n)))
		return;
	assert(!q->count);
	*q = n->unrouted;
	n->unrouted = (struct queue){ 0 };
	for (struct waiting *w = queue_front(q); w; w = queue_next(q, w)) {
		struct origin o = waiting_origin(w);
		struct wire_value type;

		wire_body(WIRE_NAMES("type"), waiting_body(w), &type);
		if (wire_string(&type, name, WIRE_NAME_BYTES_MAX))
			request_take(n, &o, (struct wire_text){ name, strlen(name) }, waiting_body(w), NULL);
	}
}

void request_turn(struct node *n)
{
	take_unrouted(n);
	if (n->batch_count)
		propose_batch(n);
	if (n->retried.count)
		queue_release(&n->retried);
}

void request_take_again(struct node *n, struct queue *q)
{
	for (struct waiting *w; (w = queue_front(q)); queue_pop(q)) {
		struct origin o = waiting_origin(w);

		if (o.forward && !driver_leads(n))
			forward_answer(n, &o, (struct wire_text){ 0 });
		else
			queue_push(&n->unrouted, 0, &o, waiting_body(w));
		n->again = true;
	}
}

void request_pause(struct node *n)
{
	n->unrouted_until_ns = n->now_ns + BOUNCE_NS;
}

/* --- Outcomes --- */

void request_applied(struct node *n, uint64_t index, struct wire_text inside)
{
	struct waiting *w;

	while ((w = queue_front(&n->pending)) && w->key && w->key <= index) {
		if (w->key == index && !w->done)
			waiting_answer(n, w, inside);
		queue_pop(&n->pending);
	}
	if (!n->pending.count)
		buf_clear(&n->pending.bytes, KEEP_BYTES);
}

void request_skipped(struct node *n, uint64_t upto)
{
	struct waiting *w;

	admin_lost(n, 0, upto);
	while ((w = queue_front(&n->pending)) && w->key && w->key <= upto) {
		if (!w->done)
			waiting_refuse(n, w, WIRE_TIMEOUT, open_outcome);
		queue_pop(&n->pending);
	}
}

void request_truncated(struct node *n, uint64_t from)
{
	admin_lost(n, from, UINT64_MAX);
	for (struct waiting *w = queue_front(&n->pending); w; w = queue_next(&n->pending, w)) {
		if (w->key < from)
			continue;
		/* Another node may have it too, be elected, and commit it: Raft 5.4.2, Figure 8. */
		if (!w->done)
			waiting_refuse(n, w, WIRE_TIMEOUT, LEADER_CHANGED);
		w->key = from;  /* keys do not fall: the next entries are at `from` and after */
	}
}

/* Asked in the order of indexes: each request is passed once. */
void request_places(struct node *n, uint64_t index, struct kv_places *places)
{
	struct queue *q = &n->pending;
	struct waiting *w = NULL;

	*places = (struct kv_places){ 0 };
	if (n->placed < q->popped)
		n->placed = q->popped;
	if (n->placed - q->popped < q->bytes.len)
		w = (struct waiting *)(void *)(q->bytes.at + (n->placed - q->popped));
	while (w && w->key && w->key < index)
		w = queue_next(q, w);
	n->placed = q->popped + (w ? (size_t)((char *)w - q->bytes.at) : q->bytes.len);
	if (w && w->key == index && !w->done && w->body_len)
		memcpy(places, waiting_body(w).p, sizeof(*places));
}

bool request_waits(struct node *n, uint64_t index)
{
	return queue_find(&n->pending, index) != NULL;
}

static void end_with(struct node *n, uint64_t index, enum wire_code code, const char *text)
{
	struct waiting *w = queue_find(&n->pending, index);

	if (w)
		waiting_refuse(n, w, code, text);
}

void node_proposal_replaced(struct node *n, uint64_t index)
{
	assert(index > n->applied);
	/* Who has it accepted in an older ballot may be asked next, and then it is found. */
	end_with(n, index, WIRE_TIMEOUT, open_outcome);
	admin_lost(n, index, index);
}

void request_passed_over(struct node *n, uint64_t index)
{
	end_with(n, index, WIRE_ABORT, MACHINE_PASSED_OVER);
}

void request_expire(struct node *n, uint64_t now_ns)
{
	uint64_t was = n->now_ns;

	n->now_ns = now_ns;
	queue_expire(n, &n->pending, WIRE_TIMEOUT, open_outcome);
	queue_expire(n, &n->unrouted, WIRE_UNAVAILABLE,
		     n->leads && space_waits(n) ? "the leader is freeing disk space" :
		     n->leads ? "the leader cannot take writes now" : "no leader is known");
	queue_expire(n, &n->forwarded, WIRE_TIMEOUT, open_outcome);
	queue_expire(n, &n->own_requests, WIRE_TIMEOUT, open_outcome);
	queue_expire(n, &n->newer.waiting, WIRE_UNAVAILABLE, "not every node is known to be upgraded");
	read_expire(n);
	lease_expire(n);
	admin_expire(n);
	backup_expire(n);
	n->now_ns = was;
}

uint64_t request_deadline(struct node *n)
{
	uint64_t least = queue_deadline(&n->pending);
	uint64_t other[] = {
		queue_deadline(&n->unrouted), queue_deadline(&n->forwarded), queue_deadline(&n->reads),
		queue_deadline(&n->changes), queue_deadline(&n->own_requests), backup_deadline(n), queue_deadline(&n->lease.keeps),
		queue_deadline(&n->newer.waiting),
		(n->unrouted.count || n->read_batches) && n->unrouted_until_ns > n->now_ns ? n->unrouted_until_ns : UINT64_MAX,
	};

	for (size_t i = 0; i < sizeof(other) / sizeof(*other); i++)
		if (other[i] < least)
			least = other[i];
	return least;
}
