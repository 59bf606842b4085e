/* flight: see flight.h */
#include "lib/kv/flight.h"

#include <stdlib.h>

enum {
	BYTES_MOST = 1 << 20,
	/* The requests may have overflowed a link's queue.  So after a retry, this limit holds for so many replies. */
	CAUTIOUS_BYTES = 1 << 16, CAUTIOUS_REPLIES = 16,
	TRIES = 1 << 10,                /* msg_id = TRIES * request number + try number */
	BACKOFF = 3,                    /* see holds_retry */
	PROBES = 3,                     /* sent together, because the link may lose some */
};

/* After this idle time the nodes may have forgotten the session, so a new one is started. */
static const uint64_t IDLE_NS = SECOND_NS;

struct pending {
	struct request request;
	uint64_t tries;
	uint64_t first_in_turn;         /* msg_id of the first try sent with no earlier request open */
	bool posted;                    /* it was sent since the last failure */
	bool answered, again;           /* again: the reply was inconclusive */
	bool repeated;                  /* it is a change that was sent more than once */
	struct buf text;                /* the storage that `answer` points into */
	struct wire_line answer;
};

/* Requests first ..  next - 1 are in flight.  The reply to the previous request may still be in use. */
struct flight {
	struct command *command;
	struct client *client;
	struct pending pending[FLIGHT_MOST + 1];
	uint64_t first, next;
	size_t bytes, traffic;          /* sums of their members, and of request_traffic */
	size_t reply_bytes;             /* of the last final reply */
	unsigned cautious;              /* the replies that remain of CAUTIOUS_REPLIES */
	uint64_t progress_ns;
	uint64_t silent_ns;             /* since when no request has had a reply; 0: no retry was needed yet */
	uint64_t retried_ns;            /* the last retry that followed silence */
	struct retry retry;             /* shared; after a failure, only send_again sends */
};

static struct pending *pending(struct flight *f, uint64_t number)
{
	return &f->pending[number % (FLIGHT_MOST + 1)];
}

/* A final reply ends the backoff. */
static void reset_retry(struct flight *f)
{
	f->retry = client_retry(f->client);
	/* A late reply reaches a new connection to the same host, so only several addresses need more patience. */
	if (f->command->addresses <= 1)
		f->retry.patience_max_ns = f->retry.patience_ns;
}

struct flight *flight_new(struct command *c)
{
	struct flight *f = must_calloc(1, sizeof(*f));

	f->command = c;
	f->client = &c->client;
	reset_retry(f);
	return f;
}

void flight_free(struct flight *f)
{
	for (size_t i = 0; i <= FLIGHT_MOST; i++) {
		buf_release(&f->pending[i].request.members);
		buf_release(&f->pending[i].text);
	}
	free(f);
}

bool flight_empty(const struct flight *f)
{
	return f->first == f->next;
}

static size_t bytes_limit(const struct flight *f)
{
	return f->cautious ? CAUTIOUS_BYTES : BYTES_MOST;
}

bool flight_full(const struct flight *f)
{
	return f->next - f->first == FLIGHT_MOST || f->bytes >= bytes_limit(f);
}

/* --- Sending --- */

static void post(struct flight *f, uint64_t number)
{
	struct pending *q = pending(f, number);
	uint64_t id;

	if (f->retry.state == RETRY_FAILED)
		return;
	id = q->request.first_id + q->tries++ % (TRIES - 1);
	q->posted = true;
	q->again = false;
	q->repeated = q->request.seq;
	if (number == f->first && !q->first_in_turn)
		q->first_in_turn = id;
	if (!client_send(f->client, &q->request, id, monotonic_ns() + f->command->timeout_ns))
		retry_fail(&f->retry, true);
}

/* Sends the requests that are waiting to be sent, in order, up to the limit of bytes. */
static void post_waiting(struct flight *f)
{
	size_t bytes = 0;

	for (uint64_t i = f->first; i < f->next && bytes < bytes_limit(f); i++) {
		if (pending(f, i)->answered)
			continue;
		if (!pending(f, i)->posted)
			post(f, i);
		bytes += pending(f, i)->request.members.len;
	}
}

void flight_send(struct flight *f, struct request r)
{
	struct pending *q = pending(f, f->next);

	command_give_time(f->command, r.members.len);
	if (r.once && flight_empty(f) && monotonic_ns() - f->progress_ns > IDLE_NS)
		client_new_session(f->client);
	if (flight_empty(f))
		f->progress_ns = monotonic_ns();
	r.first_id = f->next * TRIES + 1;
	*q = (struct pending){ .request = r, .text = q->text };
	f->bytes += r.members.len;
	f->traffic += request_traffic(&r);
	f->next++;
	post_waiting(f);
}

/* Pauses after a failure, and then starts to repeat the requests that have no final reply. */
static void send_again(struct flight *f)
{
	retry_end(&f->retry, &f->client->link);
	link_sleep_until(f->retry.due_ns);
	retry_start(&f->retry);
	for (uint64_t i = f->first; i < f->next; i++)
		pending(f, i)->posted = false;
	f->cautious = CAUTIOUS_REPLIES;
	post_waiting(f);
}

/* --- Receiving --- */

/*
 * True if the reply is inconclusive.  A change that arrived out of turn was not applied, and its session may not exist
 * yet.  In its turn, even error 13 is final: the node has not kept the reply, and no retry can recover it.
 */
static bool is_open(struct client *client, const struct pending *q, uint64_t id, const struct wire_line *answer)
{
	char text[CLIENT_TEXT_BYTES];
	uint64_t code;

	if (!client_error(answer, &code, text) || client_is_forgotten(answer))
		return false;
	if (q->repeated && client_is_early_refusal(client, answer))
		code = WIRE_TIMEOUT;
	if (q->request.once && (code == WIRE_ABORT || code == WIRE_CRASH) ? q->first_in_turn && id >= q->first_in_turn
									  : !client_may_ask_again(code))
		return false;
	client->why = memcpy(client->answered, text, sizeof(text));
	return true;
}

static struct wire_text keep(struct buf *b, struct wire_text text)
{
	buf_add(b, text.p, text.len);
	return (struct wire_text){ b->at + b->len - text.len, text.len };
}

static void take(struct flight *f, struct pending *q, const struct wire_line *line)
{
	uint64_t id = request_replied(&q->request, line);

	if (!id || q->answered)
		return;
	f->silent_ns = 0;
	f->client->awaits_probe = false;
	q->again = is_open(f->client, q, id, line);
	q->answered = !q->again;
	if (q->answered) {
		q->text.len = 0;
		(void)buf_room(&q->text, line->src.len + line->type.len + line->body.len);
		q->answer = (struct wire_line){ .src = keep(&q->text, line->src), .type = keep(&q->text, line->type) };
		q->answer.body = keep(&q->text, line->body);
		f->progress_ns = monotonic_ns();
		f->reply_bytes = line->body.len;
		f->cautious -= f->cautious > 0;
		reset_retry(f);
	}
	if (q->again && (f->command->addresses > 1 || client_is_error(line, WIRE_TIMEOUT)))
		retry_fail(&f->retry, true);
	else
		retry_start(&f->retry);
}

/*
 * A long reply can be invisible while it crosses a slow link, and each retry would queue another copy.  The reply to a
 * probe queues behind it.  So unless a probe shows that the link is free, the intervals between retries grow, and
 * each allows for a reply as long as the last.
 */
static bool holds_retry(struct flight *f)
{
	uint64_t until_ns = later(f->progress_ns, f->client->link.received_ns) + client_transit_ns(f->reply_bytes);
	uint64_t now = monotonic_ns();

	if (f->silent_ns)
		until_ns = later(until_ns, f->retried_ns + BACKOFF * (f->retried_ns - f->silent_ns));
	if (f->command->addresses <= 1 && now < until_ns)
		return true;
	if (!f->silent_ns)
		f->silent_ns = now - f->retry.patience_ns;
	f->retried_ns = now;
	return false;
}

/* Probes on a new connection, as a retry would use one.  Returns false if there is none. */
static bool probe(struct flight *f, uint64_t deadline_ns)
{
	link_close(&f->client->link);
	if (client_open(f->client, deadline_ns))
		return false;
	for (int i = 0; i < PROBES; i++)
		client_probe(f->client, deadline_ns);
	retry_start(&f->retry);
	return f->client->link.in >= 0;
}

/* True for the reply to a probe, unless a transfer is running.  A reply that follows a long line is an old probe's. */
static bool shows_loss(const struct flight *f, const struct wire_line *line)
{
	return client_is_reply(line, 0) && !client_is_pending(line) &&
	       monotonic_ns() > f->client->link.received_ns + f->client->patience_ns;
}

/* The time for the requests that are still on their way, and for their replies. */
static uint64_t transit_ns(struct flight *f)
{
	size_t traffic = 0;

	for (uint64_t i = f->first; i < f->next; i++) {
		const struct pending *q = pending(f, i);

		if (q->posted && !q->answered && !q->again)
			traffic += request_traffic(&q->request);
	}
	return client_transit_ns(traffic);
}

/* Takes the next line.  Silence is a failure too, so a pause follows it. */
static void await(struct flight *f, uint64_t deadline_ns)
{
	struct wire_line line;
	int rc = client_await(f->client, &line, f->retry.due_ns + transit_ns(f), deadline_ns);

	for (uint64_t i = f->first; rc == 1 && i < f->next; i++)
		take(f, pending(f, i), &line);
	if (rc == 1 && !shows_loss(f, &line))
		return;
	f->client->awaits_probe = rc == 0 && monotonic_ns() < deadline_ns && holds_retry(f) && probe(f, deadline_ns);
	if (f->client->awaits_probe)
		return;
	if (rc == 0)
		retry_end(&f->retry, &f->client->link);
	retry_fail(&f->retry, rc != 1);
}

static uint64_t deadline(const struct flight *f)
{
	uint64_t deadline_ns = f->progress_ns + f->command->timeout_ns;

	if (f->client->extends && f->client->sent_long)
		deadline_ns += client_transit_ns(f->traffic);
	return client_deadline(f->client, deadline_ns);
}

const struct wire_line *flight_hear(struct flight *f)
{
	struct pending *oldest = pending(f, f->first);

	/* The time that the caller took, for instance blocked by a slow reader, does not count against the nodes. */
	if (!oldest->answered)
		f->progress_ns = monotonic_ns();
	post_waiting(f);
	if (f->retry.state != RETRY_FAILED)
		retry_start(&f->retry);
	while (!oldest->answered) {
		uint64_t deadline_ns = deadline(f);

		if (monotonic_ns() >= deadline_ns || link_is_gone(&f->client->link))
			return NULL;
		if (f->retry.state == RETRY_FAILED)
			send_again(f);
		else if (oldest->again)
			retry_fail(&f->retry, false);
		else
			await(f, deadline_ns);
	}
	f->bytes -= oldest->request.members.len;
	f->traffic -= request_traffic(&oldest->request);
	buf_release(&oldest->request.members);
	f->first++;
	f->client->sent_long &= !flight_empty(f);
	return &oldest->answer;
}

const struct wire_line *flight_take(struct flight *f)
{
	const struct wire_line *answer = flight_hear(f);

	if (!answer)
		command_no_answer(f->command, f->client->why);
	return answer;
}
