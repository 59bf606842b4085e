/* initial_members: see initial_members.h. */
#include "lib/base/err.h"
#include "lib/node/consensus/state.h"

#include <stdio.h>

void initial_members_open(struct consensus *c, const struct members *initial)
{
	if (!c->env->options->is_volatile)
		c->initial.own = *initial;
}

void initial_members_put(const struct consensus *c, struct buf *message)
{
	const struct members *own = &c->initial.own;

	for (uint32_t i = 0; i < own->count; i++) {
		buf_puts(message, i ? "," : ",\"initial\":[");
		wire_put_string(message, own->member[i].name, strlen(own->member[i].name));
	}
	if (own->count)
		buf_putc(message, ']');
}

/* A node without an id has the list among the fields of every message. */
void consensus_put_greeting(const struct consensus *c, struct buf *message)
{
	buf_printf(message, ",\"understands\":%d", NODE_VERSION);
	if (!view_is_founding(&c->view))
		initial_members_put(c, message);
}

/* --- Explanations --- */

void initial_members_explain(const struct consensus *c, struct buf *text)
{
	const struct initial_members *initial = &c->initial;

	buf_printf(text, "'%s' was started with other initial members: it lists", initial->peer);
	members_put_list(text, &initial->theirs);
	buf_printf(text, ", and '%s' lists", c->env->id);
	members_put_list(text, &initial->own);
}

bool consensus_has_other_initial_members(const struct consensus *c)
{
	return view_is_founding(&c->view) && *c->initial.peer && !c->initial.peer_has_cluster;
}

/* --- Messages --- */

static bool is_same_list(const struct members *a, const struct members *b)
{
	for (uint32_t i = 0; i < a->count; i++)
		if (!members_find(b, a->member[i].name))
			return false;
	return a->count == b->count;
}

bool initial_members_differ(struct consensus *c, const struct wire_line *line)
{
	struct initial_members *initial = &c->initial;
	struct wire_value field;
	struct members theirs;

	wire_line_body(WIRE_NAMES("initial"), line, &field);
	members_parse_names(&theirs, &field);
	if (!theirs.count || !initial->own.count)
		return false;
	if (is_same_list(&initial->own, &theirs)) {
		if (wire_text_is(line->src, initial->peer))
			*initial->peer = '\0';
		return false;
	}
	snprintf(initial->peer, sizeof(initial->peer), "%.*s", (int)line->src.len, line->src.p);
	initial->theirs = theirs;
	initial->peer_has_cluster = node_sender(line) != IDENTITY_FOUNDING;
	return true;
}

static void log_running_cluster(struct consensus *c)
{
	struct buf text = {};

	if (c->initial.has_met_cluster || consensus_is_outsider(c))
		return;
	c->initial.has_met_cluster = true;
	initial_members_explain(c, &text);
	warn("node '%s' takes its members from the running cluster; %.*s", c->env->id, (int)text.len, text.at);
	buf_release(&text);
}

bool initial_members_admit(struct consensus *c, const struct wire_line *line)
{
	struct wire_value known;
	/* An empty node can adopt the cluster's id before it has all replies. */
	bool is_undecided = view_is_founding(&c->view) || (wire_text_is(line->type, "hello_ok") && c->protocol->unheard(c->driver, 0));

	if (!is_undecided || !initial_members_differ(c, line))
		return true;
	if (c->initial.peer_has_cluster) {
		log_running_cluster(c);
		wire_line_body(WIRE_NAMES("known"), line, &known);
		return !wire_text_is(line->type, "hello_ok") || wire_true(&known);
	}
	if (wire_text_is(line->type, "hello"))
		outbox_send(c->outbox, c->initial.peer, "\"type\":\"other_members\"");
	return false;
}

/* True if this node has not received any configuration, or if it still has its own list although the leader is not in it. */
static bool lacks_members(const struct consensus *c)
{
	const struct initial_members *initial = &c->initial;
	struct standing standing;

	if (initial->own.count && (!initial->has_met_cluster || members_find(&initial->own, c->view.leader)))
		return false;
	consensus_standing(c, &standing);
	return is_same_list(&initial->own, &standing.members);
}

/*
 * The protocol requests a re-admission only from the nodes of its configuration.  An initial member that rejoins, or has returned with
 * --join, has none, and the log may contain none.  A new member gets one without a request, so the first request is delayed.
 */
void initial_members_turn(struct consensus *c)
{
	struct initial_members *initial = &c->initial;
	bool is_first = !initial->request_ns && !c->env->is_rejoining;

	if (c->env->now_ns < initial->request_ns || !*c->view.leader || c->env->options->is_volatile)
		return;
	initial->request_ns = c->env->now_ns + c->env->options->election_max_ns;
	if (!is_first && !view_is_founding(&c->view) && lacks_members(c))
		c->protocol->request_readmission(c->driver, c->view.leader);
}
