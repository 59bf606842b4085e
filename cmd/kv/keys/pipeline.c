/* pipeline: see pipeline.h */
#include "cmd/kv/keys/pipeline.h"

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
/* The reply to the last try at a full store may take this long after the deadline. */
static const uint64_t LAST_REFUSAL_NS = 2 * SECOND_NS;

struct pending {
	struct request request;
	uint64_t tries;
	uint64_t refusals;              /* so many of the first tries have not run */
	bool is_full;                   /* the last of those was refused for lack of room */
	uint64_t first_in_turn;         /* msg_id of the first try sent with no earlier request open */
	bool sent;                      /* it was sent since the last failure */
	bool answered, again;           /* again: the reply was inconclusive */
	bool repeated;                  /* it is a change that was sent more than once */
	struct buf text;                /* the storage that `answer` points into */
	struct wire_line answer;
};

/* Requests first ..  next - 1 are in flight.  The reply to the previous request may still be in use. */
struct pipeline {
	struct command *command;
	struct client *client;
	struct pending pending[PIPELINE_MAX + 1];
	uint64_t first, next;
	size_t bytes, traffic;          /* sums of their members, and of request_traffic */
	size_t reply_bytes;             /* of the last final reply */
	unsigned cautious;              /* the replies that remain of CAUTIOUS_REPLIES */
	uint64_t progress_ns;
	uint64_t silent_ns;             /* since when no request has had a reply; 0: no retry was needed yet */
	uint64_t retried_ns;            /* the last retry that followed silence */
	struct retry retry;             /* shared; after a failure, only send_again sends */
	char refusal[CLIENT_TEXT_BYTES];        /* the last error for a lack of room */
};

static struct pending *pending(struct pipeline *p, uint64_t number)
{
	return &p->pending[number % (PIPELINE_MAX + 1)];
}

/* A final reply ends the backoff. */
static void reset_retry(struct pipeline *p)
{
	p->retry = client_retry(p->client);
	/* A late reply reaches a new connection to the same host, so only several addresses need more patience. */
	if (p->command->addresses <= 1)
		p->retry.patience_max_ns = p->retry.patience_ns;
}

struct pipeline *pipeline_new(struct command *c)
{
	struct pipeline *p = must_calloc(1, sizeof(*p));

	p->command = c;
	p->client = &c->client;
	reset_retry(p);
	return p;
}

void pipeline_free(struct pipeline *p)
{
	for (size_t i = 0; i <= PIPELINE_MAX; i++) {
		buf_release(&p->pending[i].request.members);
		buf_release(&p->pending[i].text);
	}
	free(p);
}

bool pipeline_empty(const struct pipeline *p)
{
	return p->first == p->next;
}

static size_t bytes_limit(const struct pipeline *p)
{
	return p->cautious ? CAUTIOUS_BYTES : BYTES_MOST;
}

bool pipeline_full(const struct pipeline *p)
{
	return p->next - p->first == PIPELINE_MAX || p->bytes >= bytes_limit(p);
}

/* --- Sending --- */

static void send_request(struct pipeline *p, uint64_t number)
{
	struct pending *q = pending(p, number);
	uint64_t id;

	if (p->retry.state == RETRY_FAILED)
		return;
	id = q->request.first_id + q->tries++ % (TRIES - 1);
	q->sent = true;
	q->again = false;
	q->repeated = q->request.seq;
	if (number == p->first && !q->first_in_turn)
		q->first_in_turn = id;
	if (!client_send(p->client, &q->request, id, monotonic_ns() + p->command->timeout_ns))
		retry_fail(&p->retry, true);
}

/* Sends the requests that are waiting to be sent, in order, up to the limit of bytes. */
static void send_waiting(struct pipeline *p)
{
	size_t bytes = 0;

	for (uint64_t i = p->first; i < p->next && bytes < bytes_limit(p); i++) {
		if (pending(p, i)->answered)
			continue;
		if (!pending(p, i)->sent)
			send_request(p, i);
		bytes += pending(p, i)->request.members.len;
	}
}

void pipeline_send(struct pipeline *p, struct request r)
{
	struct pending *q = pending(p, p->next);

	command_give_time(p->command, r.members.len);
	if (r.once && pipeline_empty(p) && monotonic_ns() - p->progress_ns > IDLE_NS)
		client_new_session(p->client);
	if (pipeline_empty(p))
		p->progress_ns = monotonic_ns();
	r.first_id = p->next * TRIES + 1;
	*q = (struct pending){ .request = r, .text = q->text };
	p->bytes += r.members.len;
	p->traffic += request_traffic(&r);
	p->next++;
	send_waiting(p);
}

/* Pauses after a failure, and then starts to repeat the requests that have no final reply. */
static void send_again(struct pipeline *p)
{
	retry_end(&p->retry, &p->client->link);
	link_sleep_until(p->retry.due_ns);
	retry_start(&p->retry);
	for (uint64_t i = p->first; i < p->next; i++)
		pending(p, i)->sent = false;
	p->cautious = CAUTIOUS_REPLIES;
	send_waiting(p);
}

/* --- Receiving --- */

/*
 * True if the reply is inconclusive.  A change that arrived out of turn was not applied, and its session may not exist
 * yet.  In its turn, even error 13 is final: the node has not kept the reply, and no retry can recover it.
 */
static bool is_inconclusive(struct client *client, const struct pending *q, uint64_t id, const struct wire_line *answer)
{
	char text[CLIENT_TEXT_BYTES];
	uint64_t code;

	if (!client_error(answer, &code, text) || client_is_forgotten(answer))
		return false;
	/* The caller will send another request in place of this one, so no earlier try of a change may have run. */
	if (q->request.is_final && q->request.is_final(answer) && (!q->request.once || q->refusals + 1 == q->tries))
		return false;
	if (q->repeated && client_is_early_refusal(client, answer))
		code = WIRE_TIMEOUT;
	if (q->request.once && (code == WIRE_ABORT || code == WIRE_CRASH) ? q->first_in_turn && id >= q->first_in_turn
									  : !client_may_ask_again(code))
		return false;
	client->why = memcpy(client->answered, text, sizeof(text));
	client->answered_reason = wire_reason_of(answer);
	return true;
}

static struct wire_text copy_text(struct buf *b, struct wire_text text)
{
	buf_add(b, text.p, text.len);
	return (struct wire_text){ b->at + b->len - text.len, text.len };
}

static void count_refusal(struct pipeline *p, struct pending *q, uint64_t id, const struct wire_line *line)
{
	if (!client_is_error(line, WIRE_UNAVAILABLE) && !client_is_error(line, WIRE_ABORT))
		return;
	if (q->refusals < q->tries && id == q->request.first_id + q->refusals % (TRIES - 1)) {
		q->refusals++;
		q->is_full = wire_reason_is_full(p->client->answered_reason);
		if (q->is_full)
			memcpy(p->refusal, p->client->answered, sizeof(p->refusal));
	}
}

static void handle_reply(struct pipeline *p, struct pending *q, const struct wire_line *line)
{
	uint64_t id = request_replied(&q->request, line);

	if (!id || q->answered)
		return;
	p->silent_ns = 0;
	p->client->awaits_probe = false;
	q->again = is_inconclusive(p->client, q, id, line);
	q->answered = !q->again;
	if (q->again)
		count_refusal(p, q, id, line);
	if (q->answered) {
		q->text.len = 0;
		(void)buf_room(&q->text, line->src.len + line->type.len + line->body.len);
		q->answer = (struct wire_line){ .src = copy_text(&q->text, line->src) };
		q->answer.type = copy_text(&q->text, line->type);
		q->answer.body = copy_text(&q->text, line->body);
		p->progress_ns = monotonic_ns();
		p->reply_bytes = line->body.len;
		p->cautious -= p->cautious > 0;
		reset_retry(p);
	}
	if (q->again && (p->command->addresses > 1 || client_is_error(line, WIRE_TIMEOUT)))
		retry_fail(&p->retry, true);
	else
		retry_start(&p->retry);
}

/*
 * A long reply can be invisible while it crosses a slow link, and each retry would queue another copy.  The reply to a
 * probe queues behind it.  So unless a probe shows that the link is free, the intervals between retries grow, and
 * each allows for a reply as long as the last.
 */
static bool holds_retry(struct pipeline *p)
{
	uint64_t until_ns = later(p->progress_ns, p->client->link.received_ns) + client_transit_ns(p->reply_bytes);
	uint64_t now = monotonic_ns();

	if (p->silent_ns)
		until_ns = later(until_ns, p->retried_ns + BACKOFF * (p->retried_ns - p->silent_ns));
	if (p->command->addresses <= 1 && now < until_ns)
		return true;
	if (!p->silent_ns)
		p->silent_ns = now - p->retry.patience_ns;
	p->retried_ns = now;
	return false;
}

/* Probes on a new connection, as a retry would use one.  Returns false if there is none. */
static bool probe(struct pipeline *p, uint64_t deadline_ns)
{
	link_close(&p->client->link);
	if (client_open(p->client, deadline_ns))
		return false;
	for (int i = 0; i < PROBES; i++)
		client_probe(p->client, deadline_ns);
	retry_start(&p->retry);
	return p->client->link.in >= 0;
}

/* True for the reply to a probe, unless a transfer is running.  A reply that follows a long line is an old probe's. */
static bool shows_loss(const struct pipeline *p, const struct wire_line *line)
{
	return client_is_reply(line, 0) && !client_is_pending(line) &&
	       monotonic_ns() > p->client->link.received_ns + p->client->patience_ns;
}

/* The time for the requests that are still on their way, and for their replies. */
static uint64_t transit_ns(struct pipeline *p)
{
	size_t traffic = 0;

	for (uint64_t i = p->first; i < p->next; i++) {
		const struct pending *q = pending(p, i);

		if (q->sent && !q->answered && !q->again)
			traffic += request_traffic(&q->request);
	}
	return client_transit_ns(traffic);
}

/* Handles the next line.  Silence is a failure too, so a pause follows it. */
static void receive_line(struct pipeline *p, uint64_t deadline_ns)
{
	struct wire_line line;
	int rc = client_await(p->client, &line, p->retry.due_ns + transit_ns(p), deadline_ns);

	for (uint64_t i = p->first; rc == 1 && i < p->next; i++)
		handle_reply(p, pending(p, i), &line);
	if (rc == 1 && !shows_loss(p, &line))
		return;
	p->client->awaits_probe = rc == 0 && monotonic_ns() < deadline_ns && holds_retry(p) && probe(p, deadline_ns);
	if (p->client->awaits_probe)
		return;
	if (rc == 0)
		retry_end(&p->retry, &p->client->link);
	retry_fail(&p->retry, rc != 1);
}

static uint64_t deadline(const struct pipeline *p)
{
	uint64_t deadline_ns = p->progress_ns + p->command->timeout_ns;

	if (p->client->extends && p->client->sent_long)
		deadline_ns += client_transit_ns(p->traffic);
	return client_deadline(p->client, deadline_ns);
}

const struct wire_line *pipeline_receive(struct pipeline *p)
{
	struct pending *oldest = pending(p, p->first);

	/* The time that the caller took, for instance blocked by a slow reader, does not count against the nodes. */
	if (!oldest->answered)
		p->progress_ns = monotonic_ns();
	send_waiting(p);
	if (p->retry.state != RETRY_FAILED)
		retry_start(&p->retry);
	while (!oldest->answered) {
		bool awaits_refusal = oldest->is_full && oldest->refusals + 1 == oldest->tries && p->retry.state != RETRY_FAILED;
		uint64_t deadline_ns = deadline(p) + (awaits_refusal ? LAST_REFUSAL_NS : 0);

		if (monotonic_ns() >= deadline_ns || link_is_gone(&p->client->link))
			return nullptr;
		if (p->retry.state == RETRY_FAILED)
			send_again(p);
		else if (oldest->again)
			retry_fail(&p->retry, false);
		else
			receive_line(p, deadline_ns);
	}
	p->bytes -= oldest->request.members.len;
	p->traffic -= request_traffic(&oldest->request);
	buf_release(&oldest->request.members);
	p->first++;
	p->client->sent_long &= !pipeline_empty(p);
	return &oldest->answer;
}

const char *pipeline_refusal(struct pipeline *p)
{
	const struct pending *oldest = pending(p, p->first);

	return oldest->is_full && oldest->refusals == oldest->tries ? p->refusal : nullptr;
}

const struct wire_line *pipeline_must_receive(struct pipeline *p)
{
	const struct wire_line *answer = pipeline_receive(p);

	if (!answer)
		command_no_answer(p->command);
	return answer;
}
