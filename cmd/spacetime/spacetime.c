/*
 * spacetime: a trace, event by event, becomes what the picture shows.
 *
 * A message is kept from when it is sent, if that is shown, or else from when it arrives.  Who leads and which faults
 * are in force is followed from the trace's begin, so that a window of it shows them as they are.
 */
#include "cmd/spacetime/spacetime.h"

#include <stdarg.h>
#include <stdlib.h>

#include "lib/base/err.h"
#include "cmd/spacetime/inside.h"

enum { COMMAND_BYTES = 400, OPEN_SPANS_MAX = 4096, EVENT_PX = 20, SPOT_EVENTS = 120 };

struct spacetime *spacetime_new(const struct spacetime_options *o)
{
	struct spacetime *s = must_calloc(1, sizeof *s);
	struct wire_text item;

	s->o = *o;
	s->flights.filter = (struct key_filter){ .key = o->key, .keys = o->keys };
	if (!s->o.events_max)
		s->o.events_max = o->pixels ? o->pixels / EVENT_PX : o->spots ? SPOT_EVENTS : SPACETIME_EVENTS_DEFAULT;
	if (o->spots) {
		s->light = (struct spotlight){ .room = s->o.events_max / o->spots / 2 + 1, .from = UINT64_MAX };
		s->o.events_max = UINT64_MAX;
	}
	while (list_item(o->nodes, s->items, &item))
		s->items++;
	if (!MEMORY_NEW(&s->memory, s->item_found, s->items) || !MEMORY_NEW(&s->memory, s->light.ring, s->light.room))
		die_of_memory(s->items + s->light.room);
	return s;
}

void spacetime_free(struct spacetime *s)
{
	flights_release(&s->flights);
	flushes_release(&s->flushes);
	for (size_t i = 0; i < s->messages; i++)
		message_free(s->message[i]);
	free(s->message);
	free(s->span);
	memory_release(&s->memory);
	free(s);
}

/* --- What is kept --- */

char *spacetime_copy(struct spacetime *s, struct wire_text t)
{
	char *copy;

	if (!MEMORY_NEW(&s->memory, copy, t.len + 1))
		die_of_memory(t.len + 1);
	return memcpy(copy, t.p, t.len);
}

struct span *spacetime_span(struct spacetime *s, enum span_kind kind, const struct lane *lane, uint64_t from)
{
	MUST_RESERVE(s->span, s->span_room, s->spans + 1);
	s->span[s->spans] = (struct span){ .kind = kind, .lane = lane, .from = from, .to = UINT64_MAX };
	return &s->span[s->spans++];
}

void spacetime_mark(struct spacetime *s, enum span_kind kind, const struct lane *lane, uint64_t at,
		    const char *label, ...)
{
	struct span *span;
	va_list ap;

	if (at < s->o.from_ns || !spacetime_takes(s, at))
		return;
	span = spacetime_span(s, kind, lane, at);
	span->to = at;
	va_start(ap, label);
	vsnprintf(span->label, OPERATION_BYTES, label, ap);
	va_end(ap);
}

uint64_t spacetime_end(const struct spacetime *s)
{
	uint64_t end = s->full ? s->full_at : s->last_at;

	return s->o.to_ns < end ? s->o.to_ns : end;
}

bool spacetime_takes(struct spacetime *s, uint64_t at)
{
	if (at > s->o.to_ns)
		return false;
	if (!s->full && s->drawn < s->o.events_max) {
		s->drawn++;
		return true;
	}
	if (!s->full)
		s->full_at = at;
	s->full = true;
	s->excess++;
	return false;
}

/* --- Messages --- */

/* Types between nodes have a colour each, an answer its request's; the last is shared by all further ones. */
static uint8_t family_of(struct spacetime *s, const char *type)
{
	size_t len = strlen(type);

	if (len > 3 && !strcmp(type + len - 3, "_ok"))
		len -= 3;
	for (unsigned i = 0; i < s->families; i++)
		if (wire_text_is((struct wire_text){ type, len }, s->family[i]))
			return (uint8_t)i;
	if (s->families == FAMILIES)
		return FAMILIES - 1;
	memcpy(s->family[s->families], type, len);
	return (uint8_t)s->families++;
}

static const char *family_name(const struct body *b)
{
	if (*b->port)
		return b->port;
	return b->pre_vote ? "pre-vote" : b->type;
}

/* Of a client's request that has no answer yet, among the latest spans other than marks; NULL: there is none. */
static struct span *operation(struct spacetime *s, const struct lane *lane, uint64_t msg_id)
{
	for (size_t i = s->spans, seen = 0; i && seen < OPEN_SPANS_MAX; i--) {
		struct span *span = &s->span[i - 1];

		if (span->kind == SPAN_OPERATION && span->lane == lane && span->id == msg_id && span->to == UINT64_MAX)
			return span;
		seen += !span_kind_in(span->kind, SPANS_OF_MARK);
	}
	return NULL;
}

/* A request that is sent once more is the same operation. */
static void open_operation(struct spacetime *s, const struct message *m)
{
	struct span *span;

	if (operation(s, m->from, m->body.msg_id))
		return;
	span = spacetime_span(s, SPAN_OPERATION, m->from, m->sent);
	span->id = m->body.msg_id;
	span->key = m->body.key;
	snprintf(span->label, sizeof span->label, "%s \xe2\x86\x92 ?", m->body.operation);
}

/* A reply ends its request's bracket, even if the reply itself is not drawn. */
static void close_operation(struct spacetime *s, const struct message *m, const struct copy *c)
{
	bool answers = m->body.is_reply && c->fate == DELIVERED && !c->corrupt;
	const struct lane *lane = answers ? names_lane(s, m->dest) : NULL;
	struct span *span = lane && lane->kind == LANE_CLIENT ? operation(s, lane, m->body.in_reply_to) : NULL;
	size_t len;

	if (!span)
		return;
	span->to = c->at;
	len = strlen(span->label) - 1;
	snprintf(span->label + len, sizeof span->label - len, "%s", m->body.result);
}

bool spacetime_selects(struct spacetime *s, const struct message *m)
{
	bool by_type = !m->is_off_key && types_show(s->o.types, &m->body, m->heartbeat);

	if (by_type && names_shown(s, m->src) && names_shown(s, m->dest))
		return true;
	if (by_type && (!strcmp(m->src.p, "net") || !strcmp(m->dest.p, "net")))
		s->of_net++;
	else if (m->body.is_bare && !by_type)
		s->bare++;
	else
		s->hidden++;
	return false;
}

void spacetime_keep(struct spacetime *s, struct message *m, uint64_t at)
{
	bool between_nodes;

	m->from = names_lane_made(s, m->src);
	m->to = names_lane_made(s, m->dest);
	if (!m->from || !m->to) {
		s->hidden++;
		return;
	}
	if (!spacetime_takes(s, at))
		return;
	MUST_RESERVE(s->message, s->message_room, s->messages + 1);
	s->message[s->messages++] = m;
	m->kept = true;
	m->plain = m->heartbeat && !types_want_heartbeats(s->o.types);
	between_nodes = m->from->kind == LANE_NODE && m->to->kind == LANE_NODE;
	m->family = between_nodes ? family_of(s, family_name(&m->body)) : FAMILIES;
	if (m->from->kind == LANE_CLIENT && m->body.has_msg_id && !m->body.is_reply)
		open_operation(s, m);
	close_operation(s, m, &m->copy[0]);
}

static char *hover_text(const struct trace_event *e)
{
	struct buf b = { NULL, 0, 0, 0 };

	if (e->message.len)
		body_pretty(&b, e->message);
	else
		buf_add(&b, e->text.p, e->text.len < HOVER_BYTES ? e->text.len : HOVER_BYTES);
	buf_putc(&b, '\0');
	return must_realloc(b.at, b.len);
}

static void sent(struct spacetime *s, const struct trace_event *e)
{
	struct message *m;

	s->all.sent++;
	names_note(s, e->src);
	names_note(s, e->dest);
	if (e->at > s->o.to_ns)
		return;
	if (s->full) {
		s->excess++;
		return;
	}
	m = flights_add(&s->flights, e);
	if (!m)
		return;
	m->hover = hover_text(e);
	if (s->o.spots)
		spotlight_sent(s, m);
	else if (e->at >= s->o.from_ns && spacetime_selects(s, m))
		spacetime_keep(s, m, e->at);
	lives_sent(s, m);
}

/* The first heartbeat that does not come through a partition is news; one of those that any link loses is not. */
static bool cut_off(const struct copy *c)
{
	return c->fate == LOST && (!strcmp(c->why, "partition") || !strcmp(c->why, "down"));
}

static void fate(struct spacetime *s, const struct trace_event *e)
{
	struct message *m = flights_find(&s->flights, e);
	const struct copy *c;

	/* The run has ended, and the message is still in flight. */
	if (e->kind == TRACE_DROP && wire_text_is(e->why, "asleep"))
		return;
	s->all.duplicated += e->kind == TRACE_DUPLICATE;
	s->all.corrupted += e->kind == TRACE_CORRUPT;
	s->all.delivered += e->kind == TRACE_DELIVER;
	s->all.lost += e->kind == TRACE_DROP;
	if (!m)
		return;
	c = message_fate(m, e);
	if (c && e->kind == TRACE_CORRUPT && !m->damage)
		m->damage = memcpy(must_calloc(e->text.len + 1, 1), e->text.p, e->text.len);
	if (c && c->fate != UNDER_WAY) {
		if (flights_first_loss(&s->flights, m, cut_off(c)))
			m->plain = false;
		if (!m->kept && e->at >= s->o.from_ns && m->sent < s->o.from_ns && !s->full && spacetime_selects(s, m))
			spacetime_keep(s, m, e->at);
		if (c->fate == DELIVERED && !c->corrupt && e->at <= spacetime_end(s))
			lives_delivered(s, m, e->at);
		if (e->at <= spacetime_end(s))
			close_operation(s, m, c);
		if (m->lit)
			spotlight_arrived(s, m, c);
	}
	flights_settle(&s->flights, m);
}

/* --- The trace --- */

static void header(struct spacetime *s, const struct trace_event *e)
{
	struct buf b = { NULL, 0, 0, 0 };
	char text[COMMAND_BYTES];

	s->seed = e->seed;
	s->lockstep = e->lockstep;
	for (size_t i = 0; trace_header_string(e, "options", i, text, sizeof text); i++)
		s->flights.packets |= !strcmp(text, "--hosts");
	for (size_t i = 0; trace_header_string(e, "nodes", i, text, sizeof text); i++)
		names_node(s, (struct wire_text){ text, strlen(text) });
	names_spots(s);
	buf_puts(&b, "netfault");
	for (size_t i = 0; b.len < COMMAND_BYTES && trace_header_string(e, "options", i, text, sizeof text); i++)
		buf_printf(&b, " %s", text);
	for (size_t i = 0; b.len < COMMAND_BYTES && trace_header_string(e, "command", i, text, sizeof text); i++)
		buf_printf(&b, i ? " %s" : " -- %s", text);
	s->command = spacetime_copy(s, (struct wire_text){ b.at, b.len });
	buf_release(&b);
}

void spacetime_add(struct spacetime *s, const struct trace_event *e)
{
	if (e->kind != TRACE_HEADER && e->at > s->last_at)
		s->last_at = e->at;
	spotlight_time(s, e->at);
	switch (e->kind) {
	case TRACE_HEADER: header(s, e); break;
	case TRACE_SEND: sent(s, e); break;
	case TRACE_DUPLICATE: case TRACE_CORRUPT: case TRACE_DELIVER: case TRACE_DROP: fate(s, e); break;
	case TRACE_FAULT: case TRACE_START: case TRACE_DEATH: case TRACE_CONNECT: case TRACE_CLOSE: case TRACE_RESET:
	case TRACE_TRIGGER:
		if (e->at <= s->o.to_ns && !s->full)
			lives_event(s, e);
		break;
	case TRACE_PEER: names_node(s, e->node); break;
	case TRACE_END: s->has_end = true; break;
	case TRACE_FLUSH: flushes_add(s, e); break;
	case TRACE_READY: case TRACE_DAMAGE: case TRACE_OTHER: break;
	}
}

void spacetime_torn(struct spacetime *s, uint64_t line)
{
	s->torn_line = line;
}

bool spacetime_has_key(const struct spacetime *s)
{
	return s->flights.filter.has_matched;
}

bool spacetime_excess(const struct spacetime *s, char *out, size_t room)
{
	if (!s->excess)
		return false;
	snprintf(out, room, "only the first %ju events are drawn; %ju are left out", (uintmax_t)s->drawn,
		 (uintmax_t)s->excess);
	return true;
}
