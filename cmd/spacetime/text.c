/*
 * text: a trace as text, a line an event in columns that never move.
 *
 *         10.000  n1       -->  n2        append_entries       term=2 prev=4/2 entries=1
 *
 * Bytes may be anything: what a terminal must not have is escaped, what is too long for its column is cut.
 */
#include <stdlib.h>

#include "lib/base/err.h"
#include "lib/base/visible.h"
#include "lib/format/plan/plan.h"
#include "cmd/spacetime/inside.h"

enum { TIME_COLUMNS = 12, NAME_COLUMNS = 8, ARROW_COLUMNS = 3, WHAT_COLUMNS = 20 };

/* --- Columns --- */

/* How many columns a character takes that is shown. */
static unsigned wide(uint32_t c)
{
	if ((c >= 0x300 && c < 0x370) || (c >= 0x200b && c <= 0x200f) || (c >= 0xfe00 && c < 0xfe10))
		return 0;
	return c >= 0x1100 && !(c >= 0x2000 && c < 0x2e80) && !(c >= 0x1e00 && c < 0x2000) ? 2 : 1;
}

/* A text in so many columns, the last of them an ellipsis where it is longer; with blanks behind it where `fill`. */
static void put_cell(FILE *out, const char *s, size_t len, unsigned columns, bool fill)
{
	char *text = must_malloc(6 * len + 1);
	const char *end = text + visible_text(s, len, "", text), *next, *stop = text;
	unsigned at = 0, all = 0;

	/* `stop`: what fits with an ellipsis behind it. */
	for (next = text; next != end && all <= columns;) {
		all += wide(visible_next(&next, end));
		if (all < columns) {
			stop = next;
			at = all;
		}
	}
	if (all <= columns) {
		stop = end;
		at = all;
	}
	fwrite(text, 1, (size_t)(stop - text), out);
	if (all > columns) {
		fputs("\xe2\x80\xa6", out);
		at++;
	}
	if (fill)
		fprintf(out, "%*s", (int)(columns - at), "");
	free(text);
}

enum colour { PLAIN, GOOD, BAD, FAULTY, DIM, RESET };

static void put_colour(const struct spacetime *s, FILE *out, enum colour colour)
{
	static const char *const code[] = { [GOOD] = "32", [BAD] = "31", [FAULTY] = "33", [DIM] = "2", [RESET] = "0" };

	if (s->o.colour && colour != PLAIN)
		fprintf(out, "\x1b[%sm", code[colour]);
}

struct line {
	uint64_t at;
	struct wire_text src, dest;
	const char *arrow;
	struct wire_text what, more;
	enum colour colour;
};

/* Writes nothing if the line is outside the chosen time. */
static void put_line(const struct spacetime *s, FILE *out, const struct line *l)
{
	const unsigned before = TIME_COLUMNS + 2 + NAME_COLUMNS + 1 + ARROW_COLUMNS + 1 + NAME_COLUMNS + 2;
	unsigned rest = (s->o.columns ? s->o.columns : SPACETIME_COLUMNS) - before;

	if (l->at < s->o.from_ns || l->at > s->o.to_ns)
		return;
	put_colour(s, out, DIM);
	fprintf(out, "%*ju.%03ju", TIME_COLUMNS - 4, (uintmax_t)(l->at / 1000000), (uintmax_t)(l->at / 1000 % 1000));
	put_colour(s, out, RESET);
	fputs("  ", out);
	put_colour(s, out, l->colour);
	put_cell(out, l->src.p, l->src.len, NAME_COLUMNS, true);
	fprintf(out, " %s ", l->arrow);
	put_cell(out, l->dest.p, l->dest.len, NAME_COLUMNS, l->what.len > 0);
	if (l->what.len) {
		fputs("  ", out);
		put_cell(out, l->what.p, l->what.len, l->more.len ? WHAT_COLUMNS : rest, l->more.len > 0);
	}
	if (l->colour != PLAIN)
		put_colour(s, out, RESET);
	if (l->more.len && rest > WHAT_COLUMNS + 2) {
		fputs("  ", out);
		put_cell(out, l->more.p, l->more.len, rest - WHAT_COLUMNS - 2, false);
	}
	putc('\n', out);
}

/* --- Events --- */

static bool node_shown(const struct spacetime *s, struct wire_text name)
{
	if (s->o.no_clients && !names_known(s, name))
		return false;
	return !s->o.nodes || list_find(s->o.nodes, name.p, name.len) >= 0;
}

static bool message_shown(const struct spacetime *s, const struct trace_event *e, const struct body *b,
			  const struct message *m)
{
	if (m ? m->is_off_key : s->o.keys > 0)
		return false;
	return node_shown(s, e->src) && node_shown(s, e->dest) &&
	       types_show(s->o.types, b, m && m->heartbeat);
}

static void put_sent(struct spacetime *s, const struct trace_event *e, FILE *out)
{
	struct message *m = flights_add(&s->flights, e);
	struct line l = { .at = e->at, .src = e->src, .dest = e->dest, .arrow = ">--" };
	struct body body;

	if (!m)
		body_read(&body, &s->flights.labels, e->message);
	const struct body *b = m ? &m->body : &body;

	l.what = wire_text_of(b->type);
	l.more = e->message.len ? wire_text_of(b->brief) : e->text;
	if (message_shown(s, e, b, m))
		put_line(s, out, &l);
}

static void put_fate(struct spacetime *s, const struct trace_event *e, FILE *out)
{
	struct message *m = flights_find(&s->flights, e);
	const struct copy *c = m ? message_fate(m, e) : NULL;
	struct line l = { .at = e->at, .src = e->src, .dest = e->dest };
	uint64_t way_ns = m && e->at > m->sent ? e->at - m->sent : 0;
	char way[48] = "";

	l.what = wire_text_of(m ? m->body.type : "?");
	switch (e->kind) {
	case TRACE_DUPLICATE:
		l.arrow = ">==";
		l.more = wire_text_of("a second one is under way");
		break;
	case TRACE_CORRUPT:
		l.arrow = ">~~";
		l.more = e->text;
		break;
	case TRACE_DROP:
		l.arrow = "--x";
		l.more = e->why;
		l.colour = BAD;
		break;
	default:
		l.arrow = c && c->corrupt ? "~~>" : e->copy > 1 ? "==>" : "-->";
		l.colour = c && c->corrupt ? BAD : GOOD;
		if (m)
			snprintf(way, sizeof way, "after %ju.%03ju", (uintmax_t)(way_ns / 1000000),
				 (uintmax_t)(way_ns / 1000 % 1000));
		l.more = wire_text_of(way);
		break;
	}
	if (message_shown(s, e, m ? &m->body : &(struct body){ .type = "?" }, m))
		put_line(s, out, &l);
	if (m)
		flights_settle(&s->flights, m);
}

static void put_fault(const struct spacetime *s, const struct trace_event *e, FILE *out)
{
	struct line l = { e->at, wire_text_of("net"), wire_text_of("all"), "***", wire_text_of("?"), e->fault, FAULTY };
	struct fault_order o;
	struct plan_error error;
	char label[256];

	if (!plan_parse(&o, e->fault.p, e->fault.len, true, &error)) {
		fault_words(label, sizeof label, &o);
		fault_order_release(&o);
		l.dest = wire_text_of(e->ends ? "ends" : "fault");
		l.what = wire_text_of(label);
		l.more = wire_text_of("");
	}
	put_line(s, out, &l);
}

static void put_process(const struct spacetime *s, const struct trace_event *e, FILE *out)
{
	struct line l = { .at = e->at, .src = e->node, .arrow = e->kind == TRACE_START ? "+++" : "xxx", .colour = FAULTY };
	char how[64];

	if (e->kind == TRACE_START)
		snprintf(how, sizeof how, "starts");
	else if (e->signal)
		snprintf(how, sizeof how, "%s by signal %d", e->asked ? "is ended" : "dies", e->signal);
	else
		snprintf(how, sizeof how, "%s with status %d", e->asked ? "is ended" : "ends", e->status);
	l.what = wire_text_of(how);
	if (node_shown(s, e->node))
		put_line(s, out, &l);
}

static void put_connection(const struct spacetime *s, const struct trace_event *e, FILE *out)
{
	struct line l = { .at = e->at, .src = e->src, .dest = e->dest, .colour = FAULTY, .more = e->why };

	l.arrow = e->kind == TRACE_CONNECT ? "+++" : "xxx";
	l.what = wire_text_of(e->kind == TRACE_CONNECT ? "connects" : e->kind == TRACE_CLOSE ? "closes" : "resets");
	if (node_shown(s, e->src) && node_shown(s, e->dest))
		put_line(s, out, &l);
}

/* The command of netfault --ready runs on the host "ready". */
static void put_ready(const struct spacetime *s, const struct trace_event *e, FILE *out)
{
	struct line l = { .at = e->at, .src = wire_text_of("ready"), .arrow = "+++", .colour = FAULTY };

	l.what = wire_text_of("succeeds");
	put_line(s, out, &l);
}

/* The reader returns the event "lost" as TRACE_OTHER. */
static void put_loss(const struct spacetime *s, const struct trace_event *e, FILE *out)
{
	enum { EVENT, NODE, NAME, CHANGE, FIELDS };
	struct line l = { .at = e->at, .arrow = "xxx", .colour = BAD };
	struct wire_value field[FIELDS];
	char node[WIRE_NAME_BYTES_MAX + 1] = "", change[16] = "", what[32];

	wire_body(WIRE_NAMES("event", "node", "file", "change"), e->json, field);
	if (!wire_is(&field[EVENT], "lost") || field[NODE].kind != WIRE_STRING || field[CHANGE].kind != WIRE_STRING)
		return;
	(void)wire_string(&field[NODE], node, sizeof node - 1);
	(void)wire_string(&field[CHANGE], change, sizeof change - 1);
	snprintf(what, sizeof what, "loses a %s", change);
	l.src = wire_text_of(node);
	l.what = wire_text_of(what);
	l.more = field[NAME].kind == WIRE_STRING ? field[NAME].json : wire_text_of("");
	if (node_shown(s, l.src))
		put_line(s, out, &l);
}

/* Prints a trigger or a damaged file. */
static void put_file_fault(const struct spacetime *s, const struct trace_event *e, FILE *out)
{
	struct line l = { .at = e->at, .src = e->node, .arrow = "***", .dest = wire_text_of("trigger"), .colour = FAULTY };
	struct buf sentence = { 0 };

	if (e->kind == TRACE_DAMAGE) {
		l.dest = wire_text_of("damage");
		trace_describe_damage(&sentence, e);
	} else {
		trace_describe_trigger(&sentence, e);
	}
	l.what = (struct wire_text){ sentence.at, sentence.len };
	if (node_shown(s, e->node))
		put_line(s, out, &l);
	buf_release(&sentence);
}

static void put_flush(const struct spacetime *s, const struct trace_event *e, FILE *out)
{
	struct line l = { .at = e->at, .src = e->node, .arrow = "===", .colour = e->result == TRACE_FLUSH_OK ? PLAIN : BAD };
	struct wire_text file = flush_file(e);
	struct buf more = { 0 };

	buf_printf(&more, "%s, ", time_span_text(e->end - e->start).s);
	buf_add(&more, file.p, file.len);
	l.what = wire_text_of(flush_name(e->result));
	l.more = (struct wire_text){ more.at, more.len };
	if (node_shown(s, e->node))
		put_line(s, out, &l);
	buf_release(&more);
}

void spacetime_text_add(struct spacetime *s, const struct trace_event *e, FILE *out)
{
	switch (e->kind) {
	case TRACE_SEND: put_sent(s, e, out); break;
	case TRACE_DUPLICATE: case TRACE_CORRUPT: case TRACE_DELIVER: case TRACE_DROP: put_fate(s, e, out); break;
	case TRACE_FAULT: put_fault(s, e, out); break;
	case TRACE_START: case TRACE_DEATH: put_process(s, e, out); break;
	case TRACE_CONNECT: case TRACE_CLOSE: case TRACE_RESET: put_connection(s, e, out); break;
	case TRACE_READY: put_ready(s, e, out); break;
	case TRACE_HEADER: case TRACE_PEER: spacetime_add(s, e); break;
	case TRACE_TRIGGER: case TRACE_DAMAGE: put_file_fault(s, e, out); break;
	case TRACE_FLUSH: put_flush(s, e, out); break;
	case TRACE_OTHER: put_loss(s, e, out); break;
	case TRACE_END: break;
	}
}
