/*
 * forward: requests that came to a node which is not the leader go to it, and their answers come back.
 *
 *     {"type":"forward","epoch":3,"process":91,"requests":[{"id":7,"body":{...}},...]}
 *     {"type":"forward_ok","process":91,"answers":[{"id":7,"body":{...}},{"id":8},...]}
 *
 * All of a turn's go in one line.  Lines may come twice, late, or to a process that took the place of the one they
 * were meant for, and still no request is taken twice: a leader takes what was sent to it in its own epoch, and each
 * number of a process once.  `process` is drawn at random when a node starts: what is said to an earlier one is not for it.
 *
 * Releases that do not know `process` tell a repeat by the number alone.  For them, and evicted ones, numbers start
 * from the clock: those of a later process are greater, unless the clock was set back.  In lockstep both come from
 * the lines' time, which never goes back.
 *
 * An answer without a body sends the request back: the node led in that epoch, and did not take it; with
 * "sent":true it began a change of members and lost leadership.  A request whose
 * answer may be lost with its leader goes to the next one only if that can do no harm: it has a session, or changes
 * nothing.  Any other waits for its deadline.
 */
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/inside.h"

#include <sodium.h>

enum { KEEP_BYTES = 1 << 16 };
#define LINE_BYTES KNOB(FORWARD_LINE_BYTES, 1 << 17)

/* --- Lines --- */

static void send_line(struct node *n, struct forward_line *line)
{
	bool requests = line == &n->requests_out;
	struct buf *b;

	if (!line->items.len)
		return;
	b = node_send(n, line->to, false);
	buf_puts(b, requests ? "\"type\":\"forward\",\"epoch\":" : "\"type\":\"forward_ok\"");
	if (requests)
		buf_u64(b, n->epoch);
	wire_put_unless_zero(b, "process", line->process);
	buf_puts(b, requests ? ",\"requests\":[" : ",\"answers\":[");
	buf_add(b, line->items.at, line->items.len);
	buf_putc(b, ']');
	node_send_end(n, b);
	buf_clear(&line->items, KEEP_BYTES);
}

/* The caller appends the other fields of the item, then calls end_item. */
static struct buf *begin_item(struct node *n, struct forward_line *line, struct wire_text to, uint64_t process,
			      uint64_t number)
{
	if (line->process != process || !wire_text_is(to, line->to)) {
		send_line(n, line);
		line->process = process;
		memcpy(line->to, to.p, to.len);
		line->to[to.len] = '\0';
	}
	buf_puts(&line->items, line->items.len ? ",{\"id\":" : "{\"id\":");
	buf_u64(&line->items, number);
	return &line->items;
}

static void end_item(struct node *n, struct forward_line *line)
{
	buf_putc(&line->items, '}');
	if (line->items.len > LINE_BYTES)
		send_line(n, line);
}

/* --- To the leader --- */

/* Returns the request's number. */
static uint64_t add_request(struct node *n, struct wire_text body)
{
	struct wire_text leader = { n->leader, strlen(n->leader) };
	struct buf *b;

	if (!n->process)
		n->process = n->now_ns % (WIRE_NUMBER_MAX - 1) + 1;
	if (n->options->lockstep && n->forward_next <= n->now_ns / 1000)
		n->forward_next = n->now_ns / 1000 + 1;
	b = begin_item(n, &n->requests_out, leader, n->process, n->forward_next);
	buf_puts(b, ",\"body\":");
	buf_add(b, body.p, body.len);
	end_item(n, &n->requests_out);
	return n->forward_next++;
}

void forward_request(struct node *n, const struct origin *o, struct wire_text body)
{
	/* A request is forwarded once: its sender looks for the leader again. */
	if (o->forward) {
		forward_answer(n, o, (struct wire_text){ 0 });
		return;
	}
	n->count.forwarded++;
	queue_push(&n->forwarded, add_request(n, body), o, body);
}

uint64_t forward_read_index(struct node *n)
{
	return add_request(n, TEXT("{\"type\":\"read_index\"}"));
}

/* --- From the leader --- */

void forward_answer(struct node *n, const struct origin *o, struct wire_text inside)
{
	struct buf *b = begin_item(n, &n->answers_out, o->src, o->process, o->forward);

	if (inside.len) {
		buf_puts(b, ",\"body\":{");
		buf_add(b, inside.p, inside.len);
		buf_putc(b, '}');
	} else if (o->sent) {
		buf_puts(b, ",\"sent\":true");
	}
	end_item(n, &n->answers_out);
}

void forward_turn(struct node *n)
{
	send_line(n, &n->requests_out);
	send_line(n, &n->answers_out);
}

/* --- Numbers that were seen --- */

enum { WINDOW = 1 << 16 };      /* numbers: one as far behind the greatest is taken for one seen */

/* Of one process: a bit a number, number i at i % WINDOW. */
struct seen {
	char name[WIRE_NAME_BYTES_MAX + 1];
	uint64_t process;
	uint64_t greatest;
	uint64_t forgotten;             /* the greatest of its node's processes that were evicted */
	uint64_t bits[WINDOW / 64];
};

/* Which of them can go: the first whose node has started again since, else the first known. */
static size_t least_needed(const struct node *n)
{
	for (size_t i = 0; i < n->seen_count; i++)
		for (size_t later = i + 1; later < n->seen_count; later++)
			if (!strcmp(n->seen[i].name, n->seen[later].name))
				return i;
	return 0;
}

static struct seen *seen_of(struct node *n, struct wire_text src, uint64_t process)
{
	struct seen *s;
	uint64_t forgotten = 0;

	for (size_t i = 0; i < n->seen_count; i++)
		if (n->seen[i].process == process && wire_text_is(src, n->seen[i].name))
			return &n->seen[i];
	/* Members come and go, and start again: a late line of an evicted process must not count as new. */
	if (n->seen_count == 2 * (size_t)NODE_MEMBERS_MAX) {
		size_t gone = least_needed(n);

		for (s = n->seen; s < n->seen + n->seen_count; s++)
			if (!strcmp(s->name, n->seen[gone].name) && s->forgotten < n->seen[gone].greatest)
				s->forgotten = n->seen[gone].greatest;
		memmove(n->seen + gone, n->seen + gone + 1, (--n->seen_count - gone) * sizeof(*n->seen));
	}
	for (size_t i = 0; i < n->seen_count; i++)
		if (wire_text_is(src, n->seen[i].name) && n->seen[i].forgotten > forgotten)
			forgotten = n->seen[i].forgotten;
	MUST_RESERVE(n->seen, n->seen_room, n->seen_count + 1);
	s = &n->seen[n->seen_count++];
	memset(s, 0, sizeof(*s));
	memcpy(s->name, src.p, src.len);
	s->process = process;
	s->greatest = s->forgotten = forgotten;
	memset(s->bits, 0xff, sizeof(s->bits));
	return s;
}

/* True once a number. */
static bool is_first(struct seen *s, uint64_t number)
{
	uint64_t bit = UINT64_C(1) << number % 64, *word = &s->bits[number % WINDOW / 64];

	if (number > s->greatest) {
		if (number - s->greatest >= WINDOW)
			memset(s->bits, 0, sizeof(s->bits));
		else
			for (uint64_t i = s->greatest + 1; i < number; i++)
				s->bits[i % WINDOW / 64] &= ~(UINT64_C(1) << i % 64);
		s->greatest = number;
	} else if (s->greatest - number >= WINDOW || *word & bit) {
		return false;
	}
	*word |= bit;
	return true;
}

void forward_open(struct node *n)
{
	if (n->options->lockstep) {
		n->forward_next = 1;
		return;
	}
	n->forward_next = realtime_us();
	randombytes_buf(&n->process, sizeof(n->process));
	n->process = n->process % (WIRE_NUMBER_MAX - 1) + 1;
}

/* --- Messages --- */

static void take_requests(struct node *n, const struct wire_line *line, struct wire_walk walk, uint64_t process)
{
	char name[WIRE_NAME_BYTES_MAX + 1];
	struct seen *seen = seen_of(n, line->src, process);
	struct wire_value item, field[2], type;
	struct origin o = {
		.src = line->src, .process = process, .deadline_ns = n->now_ns + n->options->request_timeout_ns,
	};

	while (wire_walk_next(&walk, &item)) {
		if (item.kind != WIRE_OTHER || *item.json.p != '{')
			continue;
		wire_body(WIRE_NAMES("id", "body"), item.json, field);
		if (!wire_u64(&field[0], &o.forward) || !o.forward || field[1].kind != WIRE_OTHER ||
		    *field[1].json.p != '{' || !is_first(seen, o.forward))
			continue;
		wire_body(WIRE_NAMES("type"), field[1].json, &type);
		/* What no client may send no node forwards. */
		if (field[1].json.len > n->options->line_max || (line->deep && 1 + wire_depth(field[1].json) > WIRE_DEPTH_MAX))
			answer_error(n, &o, WIRE_MALFORMED, "a request too long or too deep");
		else if (!driver_leads(n))
			forward_answer(n, &o, (struct wire_text){ 0 });
		else if (wire_string(&type, name, WIRE_NAME_BYTES_MAX))
			request_take(n, &o, (struct wire_text){ name, strlen(name) }, field[1].json, NULL);
	}
}

static void take_answer(struct node *n, uint64_t number, const struct wire_value *body, bool sent)
{
	bool back = body->kind != WIRE_OTHER || *body->json.p != '{';
	struct wire_value field[2];
	uint64_t index;
	struct waiting *w;
	struct origin o;

	if (!back && n->read_batches) {
		wire_body(WIRE_NAMES("index", "type"), body->json, field);
		if (wire_is(&field[1], "read_index_ok") && wire_u64(&field[0], &index) && index) {
			read_answered(n, number, index);
			return;
		}
	}
	if (read_refused(n, number))
		return;
	w = queue_find(&n->forwarded, number);
	if (!w)
		return;
	o = waiting_origin(w);
	o.sent |= sent;
	w->done = true;
	if (back) {
		request_pause(n);
		queue_push(&n->unrouted, 0, &o, waiting_body(w));
	} else if (!version_refused(n, &o, waiting_body(w), body->json)) {
		answer(n, &o, (struct wire_text){ body->json.p + 1, body->json.len - 2 });
	}
	queue_pop_done(&n->forwarded);
}

static void take_answers(struct node *n, struct wire_walk walk)
{
	struct wire_value item, field[3];
	uint64_t number;

	while (wire_walk_next(&walk, &item)) {
		if (item.kind != WIRE_OTHER || *item.json.p != '{')
			continue;
		wire_body(WIRE_NAMES("id", "body", "sent"), item.json, field);
		if (wire_u64(&field[0], &number))
			take_answer(n, number, &field[1], wire_true(&field[2]));
	}
}

bool forward_message(struct node *n, const struct wire_line *line)
{
	bool request = wire_text_is(line->type, "forward");
	struct wire_value list[4], *items = &list[request ? 0 : 1];
	struct wire_walk walk;
	uint64_t epoch, process = 0;

	if (!request && !wire_text_is(line->type, "forward_ok"))
		return false;
	if (!node_knows(n, line, false, false))
		return true;
	wire_body(WIRE_NAMES("requests", "answers", "epoch", "process"), line->body, list);
	wire_u64(&list[3], &process);
	if (items->kind != WIRE_OTHER || !wire_walk_init(&walk, items->json))
		return true;
	if (request && wire_u64(&list[2], &epoch) && epoch && epoch == n->led_epoch)
		take_requests(n, line, walk, process);
	else if (!request && (!process || process == n->process))
		take_answers(n, walk);
	return true;
}

/* --- Another leader --- */

static bool may_go_twice(struct node *n, struct wire_text body)
{
	struct wire_value field[2];

	wire_body(WIRE_NAMES("session", "type"), body, field);
	/* These ignore a session. */
	if (wire_is(&field[1], "join") || wire_is(&field[1], "leave") || wire_is(&field[1], "transfer"))
		return false;
	return field[0].kind != WIRE_ABSENT || (n->machine->store && wire_is(&field[1], "keep"));
}

void forward_leader_changed(struct node *n)
{
	for (struct waiting *w = queue_front(&n->forwarded); w; w = queue_next(&n->forwarded, w)) {
		struct origin o = waiting_origin(w);

		if (w->done || !may_go_twice(n, waiting_body(w)))
			continue;
		w->done = o.sent = true;
		queue_push(&n->unrouted, 0, &o, waiting_body(w));
	}
	queue_pop_done(&n->forwarded);
	n->unrouted_until_ns = 0;
}
