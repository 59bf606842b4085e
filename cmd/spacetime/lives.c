/*
 * lives: what becomes of the processes: they start, die, pause, are cut off, and lead.
 *
 * Who leads is seen from messages alone.  Raft: a node that sends append_entries or install_snapshot of a term as its
 * leader; Multi-Paxos: one that sends accept or chosen with a ballot of its own.  It leads until it sends a
 * message of a later term, or one as a follower, or is told of a later one, or dies; so two nodes lead at once
 * where one of them does not know better yet, which is what the picture is for.
 */
#include "lib/core/fault/inside.h"
#include "lib/format/plan/plan.h"
#include "cmd/spacetime/inside.h"

#include <sys/param.h>

enum { GROUPS_MAX = 6 };        /* of a partition; further ones look like the last */

static void open_span(struct spacetime *s, int *open, enum span_kind kind, const struct lane *lane, uint64_t at)
{
	if (*open >= 0)
		return;
	*open = (int)s->spans;
	spacetime_span(s, kind, lane, at);
}

void lives_close_span(struct spacetime *s, int *open, uint64_t at)
{
	if (*open >= 0)
		s->span[*open].to = at;
	*open = -1;
}

/* --- Who leads --- */

static bool leads_by(const struct message *m)
{
	const struct body *b = &m->body;

	if (!b->reign[0] || !wire_text_is(m->src, b->holder))
		return false;
	return !strcmp(b->type, "append_entries") || !strcmp(b->type, "install_snapshot") || !strcmp(b->type, "accept") ||
	       !strcmp(b->type, "chosen");
}

/* Follows, or wants to be elected anew. */
static bool follows_by(const struct message *m, const struct lane *lane)
{
	const struct body *b = &m->body;

	if (!strcmp(b->type, "append_entries_ok") || !strcmp(b->type, "install_snapshot_ok"))
		return b->term >= lane->lead_term;
	return b->reign[0] && b->term > lane->lead_term && !b->pre_vote;
}

void lives_sent(struct spacetime *s, const struct message *m)
{
	struct lane *lane = names_lane(s, m->src);

	if (!lane || lane->kind != LANE_NODE || m->body.is_register)
		return;
	if (lane->lead >= 0 && (leads_by(m) ? m->body.term != lane->lead_term : follows_by(m, lane)))
		lives_close_span(s, &lane->lead, m->sent);
	if (lane->lead >= 0 || !leads_by(m))
		return;
	lane->lead_term = m->body.term;
	open_span(s, &lane->lead, SPAN_LEAD, lane, m->sent);
	snprintf(s->span[lane->lead].label, SPAN_LABEL_BYTES, "%s", m->body.reign);
}

/* Raft 5.1: who hears of a later term is a follower.  A pre-vote tells of a term that nobody has yet. */
void lives_delivered(struct spacetime *s, const struct message *m, uint64_t at)
{
	struct lane *lane = names_lane(s, m->dest);

	if (m->body.is_register)
		return;
	if (lane && lane->lead >= 0 && m->body.reign[0] && m->body.term > lane->lead_term && !m->body.pre_vote)
		lives_close_span(s, &lane->lead, at);
}

/* --- Processes --- */

static void died(struct spacetime *s, const struct trace_event *e, struct lane *lane)
{
	if (!lane->ended)
		open_span(s, &lane->life, SPAN_LIFE, lane, 0);
	lives_close_span(s, &lane->life, e->at);
	lives_close_span(s, &lane->lead, e->at);
	fault_spans_end_on_lane(s, lane, SPAN_PAUSE, e->at);
	lane->ended = true;
	if (e->signal == 9 && e->asked)
		spacetime_mark(s, SPAN_DEATH, lane, e->at, s->kills ? "kill" : "crash");
	else if (e->signal)
		spacetime_mark(s, SPAN_DEATH, lane, e->at, "signal %d", e->signal);
	else
		spacetime_mark(s, SPAN_DEATH, lane, e->at, "exit %d", e->status);
}

static void started(struct spacetime *s, const struct trace_event *e, struct lane *lane)
{
	if (lane->life >= 0)
		return;
	open_span(s, &lane->life, SPAN_LIFE, lane, e->at);
	spacetime_mark(s, SPAN_START, lane, e->at, "%s", lane->ended ? "restart" : s->messages ? "start" : "");
	lane->ended = false;
}

/* --- Faults --- */

/* The next name of a list parted by commas, groups by '|'; moves *p; false at the end. */
static bool next_name(const char **p, unsigned *group, struct wire_text *name)
{
	while (**p == ',' || **p == '|') {
		*group += **p == '|';
		++*p;
	}
	*name = (struct wire_text){ *p, strcspn(*p, ",|") };
	*p += name->len;
	return name->len > 0;
}

static void span_of(struct spacetime *s, const struct fault_order *o, enum span_kind kind, const struct lane *lane,
		    unsigned group, uint64_t at)
{
	struct span *span = spacetime_span(s, kind, lane, at);

	span->id = o->id;
	span->group = group < GROUPS_MAX ? group : GROUPS_MAX - 1;
	if (!span_kind_in(kind, SPANS_OF_BAND))
		fault_label(span->label, SPAN_LABEL_BYTES, o);
	fault_spans_add(s);
}

/* A span on the line of every node of the order; "client" is all who are connected to servers. */
static void spans_of_nodes(struct spacetime *s, const struct fault_order *o, enum span_kind kind, uint64_t at)
{
	const char *rest = o->nodes ? o->nodes : "";
	struct wire_text name;
	unsigned group = 0;

	while (next_name(&rest, &group, &name)) {
		bool clients = wire_text_is(name, "client");
		const struct lane *lane = clients ? NULL : names_lane_made(s, name);

		if (lane)
			span_of(s, o, kind, lane, group, at);
		for (int i = 0; i < s->lanes && clients; i++)
			if (s->lane[i].kind == LANE_CLIENT && s->lane[i].life >= 0)
				span_of(s, o, kind, &s->lane[i], group, at);
	}
}

/* Is the name one of this side of FROM>TO? */
static bool side_has(const struct fault_side *side, const struct lane *lane)
{
	if (lane->kind != LANE_NODE)
		return side->kind == FAULT_SIDE_CLIENT;
	return fault_glob(side->at, side->len, lane->name, lane->name_len);
}

static void spans_of_link(struct spacetime *s, const struct fault_order *o, uint64_t at)
{
	struct fault_pattern link;

	if (!fault_pattern_read(&link, o->nodes))
		return;
	for (int i = 0; i < s->lanes; i++)
		if (side_has(&link.from, &s->lane[i]) || side_has(&link.to, &s->lane[i]))
			span_of(s, o, SPAN_LINK, &s->lane[i], 0, at);
}

static void begun(struct spacetime *s, const struct trace_event *e, const struct fault_order *o, enum span_kind kind)
{
	if (e->ends || (e->at >= s->o.from_ns && !spacetime_takes(s, e->at)))
		return;
	if (span_kind_in(kind, SPANS_OF_BAND))
		span_of(s, o, SPAN_FAULT, NULL, 0, e->at);
	if (kind == SPAN_LINK)
		spans_of_link(s, o, e->at);
	else
		spans_of_nodes(s, o, kind, e->at);
}

/* Ends the spans of a kind on each node that the order names. */
static void ended(struct spacetime *s, const struct trace_event *e, const struct fault_order *o, enum span_kind kind)
{
	struct wire_text name;
	unsigned group = 0;

	for (const char *rest = o->nodes; next_name(&rest, &group, &name);) {
		const struct lane *lane = names_lane(s, name);

		if (lane)
			fault_spans_end_on_lane(s, lane, kind, e->at);
	}
}

static void fault(struct spacetime *s, const struct trace_event *e)
{
	struct fault_order o;
	struct plan_error error;

	if (plan_parse(&o, e->fault.p, e->fault.len, true, &error))
		return;
	s->kills = o.kills || o.kind == FAULT_ORDER_DAMAGE;
	switch (o.kind) {
	case FAULT_ORDER_SKEW:
		ended(s, e, &o, SPAN_SKEW);
		if (o.offset_ns || o.drift < 1 || o.drift > 1)
			begun(s, e, &o, SPAN_SKEW);
		break;
	case FAULT_ORDER_DISK:
		ended(s, e, &o, SPAN_DISK);
		if (o.disk.error || o.disk.delay_ns)
			begun(s, e, &o, SPAN_DISK);
		break;
	case FAULT_ORDER_PARTITION: begun(s, e, &o, SPAN_CUT); break;
	case FAULT_ORDER_ISOLATE: begun(s, e, &o, SPAN_ALONE); break;
	case FAULT_ORDER_LINK: begun(s, e, &o, SPAN_LINK); break;
	case FAULT_ORDER_PAUSE: begun(s, e, &o, SPAN_PAUSE); break;
	case FAULT_ORDER_RESUME: ended(s, e, &o, SPAN_PAUSE); break;
	case FAULT_ORDER_HEAL: fault_spans_heal(s, o.id, e->at); break;
	case FAULT_ORDER_CALM: fault_spans_end_all(s, e->at); break;
	default: break;                 /* a crash or a restart shows as a death or a start */
	}
	fault_order_release(&o);
}

static void triggered(struct spacetime *s, const struct trace_event *e)
{
	const struct lane *lane = names_lane(s, e->node);
	struct buf sentence = { 0 };
	struct span *span;

	if (!lane || e->at < s->o.from_ns || !spacetime_takes(s, e->at))
		return;
	trace_describe_trigger(&sentence, e);
	span = spacetime_span(s, SPAN_TRIGGER, lane, e->at);
	span->to = e->at;
	span->sentence = spacetime_copy(s, (struct wire_text){ sentence.at, MIN(sentence.len, HOVER_BYTES) });
	buf_release(&sentence);
}

void lives_event(struct spacetime *s, const struct trace_event *e)
{
	struct lane *lane = e->kind == TRACE_START || e->kind == TRACE_DEATH ? names_lane(s, e->node) : NULL;

	if (e->kind == TRACE_FAULT)
		fault(s, e);
	else if (e->kind == TRACE_TRIGGER)
		triggered(s, e);
	else if (e->kind == TRACE_CONNECT || e->kind == TRACE_CLOSE || e->kind == TRACE_RESET)
		connection_event(s, e);
	else if (lane && e->kind == TRACE_DEATH)
		died(s, e, lane);
	else if (lane)
		started(s, e, lane);
}

void lives_close(struct spacetime *s)
{
	for (int i = 0; i < s->lanes; i++)
		if (!s->lane[i].ended)
			open_span(s, &s->lane[i].life, SPAN_LIFE, &s->lane[i], 0);
}
