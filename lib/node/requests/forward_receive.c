/* forward_receive: parses `forward` and `forward_ok`, and drops duplicate requests.  forward.c has the rules. */
#include "lib/node/requests/forward_receive.h"
#include "lib/base/err.h"
#include "lib/node/requests/forward.h"
#include "lib/node/requests/forward_item.h"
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

static void refuse_too_long(struct requests *r, const struct origin *from)
{
	char text[96];

	snprintf(text, sizeof(text), "the request is longer than the leader's limit of %zu bytes", r->env->options->line_max);
	outbox_reply_error(r->outbox, from, WIRE_MALFORMED, text);
}

static void dispatch_by_type(struct requests *r, const struct origin *from, struct wire_text body)
{
	char name[WIRE_NAME_BYTES_MAX + 1];
	struct wire_value type;

	wire_body(WIRE_NAMES("type"), body, &type);
	if (wire_string(&type, name, WIRE_NAME_BYTES_MAX))
		requests_receive(r, from, wire_text_of(name), body, nullptr);
}

static void receive_request(struct requests *r, const struct origin *from, const struct forward_item *item, bool line_is_deep)
{
	/* Messages between nodes have wider limits than a client's line. */
	if (item->body.len > r->env->options->line_max)
		refuse_too_long(r, from);
	else if (line_is_deep && 1 + wire_depth(item->body) > WIRE_DEPTH_MAX)
		outbox_reply_error(r->outbox, from, WIRE_MALFORMED, ERROR_TOO_DEEP);
	else if (!view_can_propose(r->view))
		outbox_return_request(r->outbox, from);
	else if (item->is_plain_write && !r->env->options->machine)
		requests_receive_plain_write(r, from, item->body, &item->write);
	else
		dispatch_by_type(r, from, item->body);
}

static void receive_requests(struct requests *r, const struct wire_line *line, struct wire_walk items, uint64_t process,
			     size_t oversized_len)
{
	struct sender *sender = sender_of(r->forward_history, line->src, process);
	struct forward_item item;
	struct origin from = {
		.src = line->src, .process = process, .deadline_ns = r->env->now_ns + r->env->options->request_timeout_ns,
		.arrival = r->env->counters->lines,
	};

	while (forward_item_next(&items, &item)) {
		if (!item.number || !item.body.len || !is_first(sender, item.number))
			continue;
		from.forward = item.number;
		from.account = item.has_client ? ledger_account(&r->ledger, item.client_id) : LEDGER_UNNAMED;
		if (oversized_len)
			requests_receive_oversized(r, &from, oversized_len);
		else
			receive_request(r, &from, &item, line->deep);
	}
}

static void receive_replies(struct requests *r, struct wire_walk items)
{
	struct forward_item item;

	while (forward_item_next(&items, &item))
		if (item.number && !read_receive_index(r, item.number, item.body))
			forward_complete(r, item.number, item.body, item.was_sent);
}

static bool receive_message(struct requests *r, const struct wire_line *line, size_t oversized_len)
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
	wire_line_body(WIRE_NAMES("requests", "answers", "epoch", "process", "pending"), line, field);
	wire_u64(&field[PROCESS], &process);
	if (list->kind != WIRE_OTHER || !wire_walk_init(&items, list->json))
		return true;
	if (has_requests && wire_u64(&field[EPOCH], &epoch) && epoch && epoch == r->view->led_epoch)
		receive_requests(r, line, items, process, oversized_len);
	if (has_requests || !forward_is_own_process(r, process))
		return true;
	receive_replies(r, items);
	if (field[PENDING].kind == WIRE_OTHER && wire_walk_init(&items, field[PENDING].json))
		forward_note_pending(r, items);
	return true;
}

bool requests_receive_forward(struct requests *r, const struct wire_line *line)
{
	return receive_message(r, line, 0);
}

void requests_receive_oversized_forward(struct requests *r, const struct wire_line *line, size_t len)
{
	receive_message(r, line, len);
}
