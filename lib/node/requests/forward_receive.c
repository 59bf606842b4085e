/* forward_receive: parses `forward` and `forward_ok`, and drops duplicate requests.  forward.c has the rules. */
#include "lib/node/requests/forward_receive.h"
#include "lib/base/err.h"
#include "lib/node/requests/forward.h"
#include "lib/node/requests/read.h"

#include <stdio.h>
#include <stdlib.h>

/* --- Duplicates --- */

enum {
	/*
	 * A number that is this far behind the greatest counts as a duplicate.  A request can overtake all that wait at its node:
	 * the limit, its reserve and the late requests.
	 */
	WINDOW = 1 << 18,
	SENDERS_MAX = 2 * NODE_MEMBERS_MAX,
};

/* One process of a peer. */
struct sender {
	char name[WIRE_NAME_BYTES_MAX + 1];
	uint64_t process;
	uint64_t greatest;              /* of its numbers */
	uint64_t evicted;               /* the greatest number of the evicted processes of that peer */
	uint64_t seen[WINDOW / 64];     /* number i has bit i % WINDOW */
};

struct forward_history {
	struct sender *sender;          /* in order of first contact */
	size_t count, room;
};

struct forward_history *forward_history_new(void)
{
	return must_calloc(1, sizeof(struct forward_history));
}

void forward_history_clear(struct forward_history *history)
{
	history->count = 0;
}

void forward_history_free(struct forward_history *history)
{
	free(history->sender);
	free(history);
}

/* The first process whose node has restarted since, or else the oldest. */
static size_t least_needed(const struct forward_history *history)
{
	for (size_t i = 0; i < history->count; i++)
		for (size_t next = i + 1; next < history->count; next++)
			if (!strcmp(history->sender[i].name, history->sender[next].name))
				return i;
	return 0;
}

/* Members come and go, and restart: a late message of an evicted process must not count as new. */
static void evict_sender(struct forward_history *history)
{
	struct sender *gone = &history->sender[least_needed(history)], *end = history->sender + history->count;

	for (struct sender *s = history->sender; s < end; s++)
		if (!strcmp(s->name, gone->name) && s->evicted < gone->greatest)
			s->evicted = gone->greatest;
	memmove(gone, gone + 1, (size_t)(end - gone - 1) * sizeof(*gone));
	history->count--;
}

static struct sender *sender_of(struct forward_history *history, struct wire_text name, uint64_t process)
{
	struct sender *s;
	uint64_t evicted = 0;

	for (size_t i = 0; i < history->count; i++)
		if (history->sender[i].process == process && wire_text_is(name, history->sender[i].name))
			return &history->sender[i];
	if (history->count == SENDERS_MAX)
		evict_sender(history);
	for (size_t i = 0; i < history->count; i++)
		if (wire_text_is(name, history->sender[i].name) && history->sender[i].evicted > evicted)
			evicted = history->sender[i].evicted;
	MUST_RESERVE(history->sender, history->room, history->count + 1);
	s = &history->sender[history->count++];
	memset(s, 0, sizeof(*s));
	memcpy(s->name, name.p, name.len);
	s->process = process;
	s->greatest = s->evicted = evicted;
	memset(s->seen, 0xff, sizeof(s->seen));
	return s;
}

/* True only the first time that it is called with a number. */
static bool is_first(struct sender *s, uint64_t number)
{
	uint64_t bit = UINT64_C(1) << number % 64, *word = &s->seen[number % WINDOW / 64];

	if (number > s->greatest) {
		if (number - s->greatest >= WINDOW)
			memset(s->seen, 0, sizeof(s->seen));
		else
			for (uint64_t i = s->greatest + 1; i < number; i++)
				s->seen[i % WINDOW / 64] &= ~(UINT64_C(1) << i % 64);
		s->greatest = number;
	} else if (s->greatest - number >= WINDOW || *word & bit) {
		return false;
	}
	*word |= bit;
	return true;
}

/* --- Messages --- */

static bool is_object(const struct wire_value *value)
{
	return value->kind == WIRE_OTHER && *value->json.p == '{';
}

static void refuse_too_long(struct requests *r, const struct origin *from)
{
	char text[96];

	snprintf(text, sizeof(text), "the request is longer than the leader's limit of %zu bytes", r->env->options->line_max);
	outbox_reply_error(r->outbox, from, WIRE_MALFORMED, text);
}

static void receive_request(struct requests *r, const struct origin *from, struct wire_text body, bool line_is_deep)
{
	char name[WIRE_NAME_BYTES_MAX + 1];
	struct wire_value type;

	wire_body(WIRE_NAMES("type"), body, &type);
	/* Messages between nodes have wider limits than a client's line. */
	if (body.len > r->env->options->line_max)
		refuse_too_long(r, from);
	else if (line_is_deep && 1 + wire_depth(body) > WIRE_DEPTH_MAX)
		outbox_reply_error(r->outbox, from, WIRE_MALFORMED, ERROR_TOO_DEEP);
	else if (!view_can_propose(r->view))
		outbox_return_request(r->outbox, from);
	else if (wire_string(&type, name, WIRE_NAME_BYTES_MAX))
		requests_receive(r, from, wire_text_of(name), body, NULL);
}

static void receive_requests(struct requests *r, const struct wire_line *line, struct wire_walk items, uint64_t process)
{
	struct sender *sender = sender_of(r->forward_history, line->src, process);
	struct wire_value item, field[4];
	uint64_t client_id;
	struct origin from = {
		.src = line->src, .process = process, .deadline_ns = r->env->now_ns + r->env->options->request_timeout_ns,
		.arrival = r->env->counters->lines,
	};

	while (wire_walk_next(&items, &item)) {
		if (!is_object(&item))
			continue;
		wire_body(WIRE_NAMES("id", "body", "version_4", "client"), item.json, field);
		if (field[2].kind != WIRE_ABSENT)
			field[1] = field[2];
		from.account = LEDGER_UNNAMED;
		if (field[3].kind == WIRE_NUMBER && wire_u64(&field[3], &client_id))
			from.account = ledger_account(&r->ledger, client_id);
		if (wire_u64(&field[0], &from.forward) && from.forward && is_object(&field[1]) && is_first(sender, from.forward))
			receive_request(r, &from, field[1].json, line->deep);
	}
}

static void receive_replies(struct requests *r, struct wire_walk items)
{
	struct wire_value item, field[3];
	uint64_t number;

	while (wire_walk_next(&items, &item)) {
		struct wire_text reply = { 0 };

		if (!is_object(&item))
			continue;
		wire_body(WIRE_NAMES("id", "body", "sent"), item.json, field);
		if (!wire_u64(&field[0], &number))
			continue;
		if (is_object(&field[1]))
			reply = field[1].json;
		if (!read_receive_index(r, number, reply))
			forward_complete(r, number, reply, wire_true(&field[2]));
	}
}

bool requests_receive_forward(struct requests *r, const struct wire_line *line)
{
	enum { REQUESTS, ANSWERS, EPOCH, PROCESS, PENDING, FIELDS };
	bool has_requests = wire_text_is(line->type, "forward");
	struct wire_value field[FIELDS], *list = &field[has_requests ? REQUESTS : ANSWERS];
	struct wire_walk items;
	uint64_t epoch, process = 0;

	if (!has_requests && !wire_text_is(line->type, "forward_ok"))
		return false;
	if (!consensus_admits(r->consensus, line, false, false))
		return true;
	wire_body(WIRE_NAMES("requests", "answers", "epoch", "process", "pending"), line->body, field);
	wire_u64(&field[PROCESS], &process);
	if (list->kind != WIRE_OTHER || !wire_walk_init(&items, list->json))
		return true;
	if (has_requests && wire_u64(&field[EPOCH], &epoch) && epoch && epoch == r->view->led_epoch)
		receive_requests(r, line, items, process);
	if (has_requests || !forward_is_own_process(r, process))
		return true;
	receive_replies(r, items);
	if (field[PENDING].kind == WIRE_OTHER && wire_walk_init(&items, field[PENDING].json))
		forward_note_pending(r, items);
	return true;
}
