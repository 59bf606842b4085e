/* flight: see flight.h */
#include "lib/kv/flight.h"

#include <stdio.h>
#include <stdlib.h>

enum {
	BYTES_MOST = 1 << 20,
	TRIES = 1 << 10,                /* msg_id is TRIES * the number of the request + that of the try */
};

static const uint64_t PAUSE_NS = UINT64_C(10) * 1000000, PAUSE_MAX_NS = UINT64_C(500) * 1000000, NS_PER_BYTE = 4000;
/* After such a pause the nodes may have forgotten the session, so a new one begins. */
static const uint64_t IDLE_NS = UINT64_C(1000) * 1000000;

struct pending {
	const char *type;
	bool once;
	struct buf members;
	uint64_t seq, stamp, try;
	uint64_t first_in_turn;         /* the first try that was sent when no request before it was open */
	bool answered, again;           /* again: its answer left open what happened */
	bool repeated;                  /* it is a change that was sent more than once */
	struct buf text;                /* of the answer, which leads into it */
	struct wire_line answer;
};

/* Requests first .. next - 1 are under way; the answer to the one before them may still be in use. */
struct flight {
	struct command *command;
	struct pending pending[FLIGHT_MOST + 1];
	uint64_t first, next, seq;
	size_t bytes;
	uint64_t progress_ns, heard_ns, pause_ns;
	uint64_t extra_ns;              /* of patience, since the last progress */
	bool lost;                      /* the connection, with all that was under way */
	char why[COMMAND_TEXT_BYTES];
};

static struct pending *pending(struct flight *f, uint64_t number)
{
	return &f->pending[number % (FLIGHT_MOST + 1)];
}

struct flight *flight_new(struct command *c)
{
	struct flight *f = must_calloc(1, sizeof(*f));

	f->command = c;
	f->pause_ns = PAUSE_NS;
	f->seq = c->client.seq;
	return f;
}

void flight_free(struct flight *f)
{
	f->command->client.seq = f->seq;
	for (size_t i = 0; i <= FLIGHT_MOST; i++) {
		buf_release(&f->pending[i].members);
		buf_release(&f->pending[i].text);
	}
	free(f);
}

bool flight_empty(const struct flight *f)
{
	return f->first == f->next;
}

bool flight_full(const struct flight *f)
{
	return f->next - f->first == FLIGHT_MOST || f->bytes >= BYTES_MOST;
}

/* --- Sending --- */

static void note(struct flight *f, const char *why)
{
	snprintf(f->why, sizeof(f->why), "%s", why ? why : "");
}

static void post(struct flight *f, uint64_t number)
{
	struct pending *q = pending(f, number);
	struct client *client = &f->command->client;
	struct request r = { .type = q->type, .members = { q->members.at, q->members.len }, .once = q->once };

	if (f->lost)
		return;
	q->again = false;
	q->repeated = q->stamp;
	q->try = (q->try + 1) % TRIES;
	if (number == f->first && !q->first_in_turn)
		q->first_in_turn = q->try;
	client->seq = q->seq;
	client->msg_id = number * TRIES + q->try - 1;
	client->stamp = q->stamp;
	f->lost = !client_post(client, client->to, &r, monotonic_ns() + f->command->timeout_ns);
	q->stamp = client->stamp;
	if (f->lost)
		note(f, client->why);
}

void flight_send(struct flight *f, const struct request *r)
{
	struct pending *q = pending(f, f->next);

	command_give_time(f->command, r->members.len);
	if (r->once && flight_empty(f) && monotonic_ns() - f->progress_ns > IDLE_NS) {
		client_new_session(&f->command->client);
		f->seq = 0;
	}
	if (flight_empty(f))
		f->progress_ns = f->heard_ns = monotonic_ns();
	q->type = r->type;
	q->once = r->once;
	q->seq = f->seq += r->once;
	q->stamp = q->try = q->first_in_turn = 0;
	q->answered = q->again = false;
	q->members.len = 0;
	buf_add(&q->members, r->members.p, r->members.len);
	f->bytes += q->members.len;
	post(f, f->next++);
}

/* All that has no answer, over another connection where the last one led to none. */
static void send_again(struct flight *f)
{
	if (f->lost)
		link_close(&f->command->client.link);
	link_sleep_until(monotonic_ns() + f->pause_ns);
	f->pause_ns = earlier(2 * f->pause_ns, PAUSE_MAX_NS);
	f->lost = false;
	f->heard_ns = monotonic_ns();
	for (uint64_t i = f->first; i < f->next; i++)
		if (!pending(f, i)->answered)
			post(f, i);
}

/* --- Hearing --- */

/*
 * Does it leave open what happened?  A change that came before its turn was not done, and does not know the session perhaps.  In its
 * turn it is answered for good, also by error 13: the answer is not kept, and no repeat brings it back.
 */
static bool is_open(struct flight *f, const struct pending *q, uint64_t try, const struct wire_line *answer)
{
	char text[COMMAND_TEXT_BYTES];
	uint64_t code;

	if (!client_is(answer, "error") || client_is_forgotten(answer))
		return false;
	code = command_code(f->command, answer, text);
	if (q->repeated && client_is_ring_error(&f->command->client, answer))
		code = WIRE_TIMEOUT;
	if (q->once && (code == WIRE_ABORT || code == WIRE_CRASH) ? q->first_in_turn && try >= q->first_in_turn
								  : !client_may_ask_again(code))
		return false;
	note(f, text);
	return true;
}

static struct wire_text keep(struct buf *b, struct wire_text text)
{
	buf_add(b, text.p, text.len);
	return (struct wire_text){ b->at + b->len - text.len, text.len };
}

static void take(struct flight *f, const struct wire_line *line)
{
	struct pending *q;
	uint64_t id;

	if (!wire_u64(&line->in_reply_to, &id) || id / TRIES < f->first || id / TRIES >= f->next)
		return;
	q = pending(f, id / TRIES);
	if (q->answered || id % TRIES > q->try)
		return;
	f->heard_ns = monotonic_ns();
	q->again = is_open(f, q, id % TRIES, line);
	if (q->again) {
		/* Perhaps another address leads to one that is better off. */
		f->lost = f->command->addresses > 1 || client_is_error(line, WIRE_TIMEOUT);
		return;
	}
	q->answered = true;
	q->text.len = 0;
	(void)buf_room(&q->text, line->src.len + line->type.len + line->body.len);
	q->answer = (struct wire_line){ .src = keep(&q->text, line->src), .type = keep(&q->text, line->type) };
	q->answer.body = keep(&q->text, line->body);
	f->progress_ns = f->heard_ns;
	f->pause_ns = PAUSE_NS;
	f->extra_ns = 0;
}

const struct wire_line *flight_hear(struct flight *f)
{
	struct client *client = &f->command->client;
	struct pending *oldest = pending(f, f->first);

	/* The time that the caller took, for instance blocked by a slow reader, does not count against the nodes. */
	if (!oldest->answered)
		f->progress_ns = f->heard_ns = monotonic_ns();
	while (!oldest->answered) {
		uint64_t deadline_ns = f->progress_ns + f->command->timeout_ns;
		uint64_t patience_ns = f->heard_ns + client->patience_ns + f->extra_ns + f->bytes * NS_PER_BYTE;
		struct wire_line line;
		int rc;

		if (monotonic_ns() >= deadline_ns || (client->link.in < 0 && !f->command->addresses))
			return NULL;
		if (f->lost || oldest->again) {
			send_again(f);
			continue;
		}
		rc = client_await(client, &line, patience_ns, deadline_ns);
		if (rc == 1) {
			take(f, &line);
			continue;
		}
		if (rc < 0)
			note(f, client->why);
		else if (f->command->addresses > 1)     /* a late reply does not follow us to another host */
			f->extra_ns = 2 * f->extra_ns + client->patience_ns;
		f->lost = true;
	}
	f->bytes -= oldest->members.len;
	f->first++;
	return &oldest->answer;
}

void flight_no_answer(const struct flight *f)
{
	command_no_answer(f->command, *f->why ? f->why : NULL);
}

const struct wire_line *flight_take(struct flight *f)
{
	const struct wire_line *answer = flight_hear(f);

	if (!answer)
		flight_no_answer(f);
	return answer;
}
