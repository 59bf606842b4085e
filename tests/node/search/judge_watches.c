/* A watch tells every change that it asks for, once and in the order of the log, until it is told to have ended. */
#include "lib/base/err.h"
#include "tests/node/search/judge.h"

#include <inttypes.h>

struct watch {
	struct watch *next;
	const struct call *call;
	bool ended;
	uint64_t start;                 /* as clients see it */
	uint64_t at;                    /* the entry of the next event */
	uint64_t told;                  /* a bit for each key of that entry */
	uint64_t events;
};

static struct watch *watches;

static bool belongs(const struct call *c, const struct node *n, const char *client, const json_t *id)
{
	return c->node == n && c->life == n->life && !strcmp(c->client, client) &&
	       (!id || json_equal(field(c->request, "msg_id"), id));
}

static bool wants(const json_t *request, const struct state *state, int key)
{
	return key_has_prefix(key, field(request, "prefix")) &&
	       (!field(request, "key") || key_number(field(request, "key")) == key) &&
	       (!field(request, "value") || json_equal(field(request, "value"), state->cell[key].value));
}

/* Moves on to the next entry with events that are due, and returns their keys. 0: the node has applied none. */
static uint64_t due_keys(struct watch *w)
{
	for (; w->at <= w->call->node->applied; w->at++, w->told = 0) {
		const struct state *state = history->entry[w->at].state;
		uint64_t due = 0;

		for (int key = 0; key < KEYS_MAX && visible(w->at) >= w->start; key++)
			if ((state->changed & ~w->told) >> key & 1 && wants(w->call->request, state, key))
				due |= UINT64_C(1) << key;
		if (due)
			return due;
	}
	return 0;
}

static void wrong(struct watch *w, const char *kind, const json_t *said)
{
	found(kind, "%s at %s gets %s; entry %" PRIu64 " is next", shown(w->call->request), w->call->node->name,
	      shown(said), w->at);
	w->ended = true;
}

static bool is_right_event(const struct watch *w, const json_t *event, int key)
{
	const json_t *value = history->entry[w->at].state->cell[key].value;
	const json_t *before = history->entry[w->at - 1].state->cell[key].value;

	if (number_in(event, "index") != visible(w->at))
		return false;
	if (field(w->call->request, "for") && number_in(event, "number") != w->events)
		return false;
	if (value ? !json_equal(value, field(event, "value")) : !json_is_true(field(event, "deleted")))
		return false;
	/* Two long values do not fit into one line. */
	return field(event, "before") ? json_equal(before, field(event, "before")) : !before || set.small;
}

static void take_event(struct watch *w, const json_t *event)
{
	int key = key_number(field(event, "key"));

	w->events++;
	if (key == NO_KEY || !(due_keys(w) >> key & 1) || !is_right_event(w, event, key))
		wrong(w, "wrong event", event);
	else
		w->told |= UINT64_C(1) << key;
}

/* One of the requests with this id has to ask for this start. */
static const struct call *asker_of(const struct node *n, const char *client, const json_t *reply, uint64_t *start)
{
	for (size_t i = call_count; i-- > 0;) {
		const struct call *c = calls[i];
		uint64_t from = number_in(c->request, "from");

		if (!belongs(c, n, client, field(reply, "in_reply_to")))
			continue;
		*start = field(reply, "start") ? number_in(reply, "start") : from ? from : number_in(reply, "index");
		if (from ? from == *start : *start > visible(c->low))
			return c;
	}
	return nullptr;
}

static struct watch *begin(const struct node *n, const char *client, const json_t *reply)
{
	struct watch *w = must_calloc(1, sizeof(*w));
	const struct state *state = history->entry[n->applied].state;

	w->call = asker_of(n, client, reply, &w->start);
	if (!w->call) {
		found("a watch begins at a wrong index", "%s at %s", shown(reply), n->name);
		return w;
	}
	w->at = 1;
	w->next = watches;
	watches = w;
	if (w->start > visible(n->applied) + 1 || w->start <= state->jumped || w->start <= history->floor)
		wrong(w, "a watch accepts an index of the future or of a former cluster", reply);
	return w;
}

/* A new start differs from a renewal by its count of events or by its index. */
static void take_ok(struct watch *w, const struct node *n, const char *client, const json_t *reply)
{
	if (w && (number_in(reply, "events") != w->events || number_in(reply, "start") != w->start))
		w->ended = true;
	if (!w || w->ended)
		w = begin(n, client, reply);
	if (!w->call || w->ended)
		return;
	if (number_in(reply, "events") != w->events ||
	    number_in(reply, "index") > (due_keys(w) ? visible(w->at) : visible(n->applied) + 1))
		wrong(w, "watch_ok passes a change", reply);
}

/* Without a limit of bytes, a node remembers all changes since the last snapshot that it loaded. */
static void judge_refusal(struct watch *w, const struct node *n, const json_t *reply)
{
	uint64_t first = number_in(reply, "index"), jumped = history->entry[n->applied].state->jumped;

	if (!plan_knob("KV_CHANGES_BYTES_MAX", 0) && first > visible(n->loaded) + 1 && first > jumped + 1)
		found("a node forgets changes too early", "%s at %s", shown(reply), n->name);
	if (w)
		w->ended = true;
}

void judge_watch(struct node *n, const char *client, json_t *body)
{
	const json_t *id = field(body, has_type(body, "event") ? "watch" : "in_reply_to");
	struct watch *w = watches;

	/* Lines that the node drops may include any of these. */
	if (plan_knob("NODE_OUTPUT_BYTES_MAX", 0))
		return;
	while (w && (w->ended || !belongs(w->call, n, client, id)))
		w = w->next;
	if (has_type(body, "watch_ok"))
		take_ok(w, n, client, body);
	else if (has_type(body, "event") && w)
		take_event(w, body);
	else if (has_type(body, "event"))
		found("an event has no watch", "%s at %s", shown(body), n->name);
	else if (code_of(body) == ABORT)
		judge_refusal(w, n, body);
	else if (w && strstr(string_of(field(body, "text")), "watches"))
		w->ended = true;
}

void judge_unwatch(const struct call *c)
{
	for (struct watch *w = watches; w; w = w->next)
		w->ended |= belongs(w->call, c->node, c->client, field(c->request, "watch"));
	for (size_t i = 0; calls[i] != c && !plan_knob("NODE_OUTPUT_BYTES_MAX", 0); i++)
		if (has_type(calls[i]->request, "watch") && call_is_open(calls[i]) &&
		    belongs(calls[i], c->node, c->client, field(c->request, "watch")))
			found("an unwatch overtakes its watch", "%s at %s", shown(calls[i]->request), c->node->name);
}

void watches_settle(void)
{
	for (struct watch *w = watches; w; w = w->next) {
		const struct node *n = w->call->node;

		if (!w->ended && n->pid && n->life == w->call->life && !n->gone && !field(w->call->request, "for") &&
		    due_keys(w))
			wrong(w, "a watch falls silent", nullptr);
	}
}
