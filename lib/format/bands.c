/* bands: see bands.h */
#include "lib/format/bands.h"
#include "lib/base/err.h"
#include "lib/format/plan/plan.h"
#include "lib/format/trace/trace.h"

#include <math.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

const char *const band_kind_name[BAND_KINDS] = {
	[BAND_PARTITION] = "partition", [BAND_LINK] = "link", [BAND_DOWN] = "down", [BAND_PAUSE] = "paused", [BAND_SKEW] = "skew",
	[BAND_DISK] = "disk",
};

static double seconds(uint64_t ns)
{
	return (double)ns / 1e9;
}

/* --- Open and close --- */

static void open_band(struct bands *b, enum band_kind kind, uint64_t at, uint64_t id, const char *label, size_t len)
{
	struct band *band;

	b->cut |= b->count == BANDS_MAX;
	if (b->cut)
		return;
	MUST_RESERVE(b->band, b->room, b->count + 1);
	band = &b->band[b->count++];
	*band = (struct band){ .kind = kind, .from_s = seconds(at), .to_s = HUGE_VAL, .id = id };
	snprintf(band->label, sizeof(band->label), "%.*s", (int)len, label);
}

/* What is open of these kinds; id 0: whichever; label NULL: any. */
static void close_bands(struct bands *b, unsigned kinds, uint64_t at, uint64_t id, const char *label, size_t len)
{
	for (size_t i = 0; i < b->count; i++) {
		struct band *band = &b->band[i];

		if (!(kinds & 1U << band->kind) || band->to_s < HUGE_VAL || (id && band->id != id))
			continue;
		if (!label || wire_text_is((struct wire_text){ label, len }, band->label))
			band->to_s = seconds(at);
	}
}

/* One for each node that the order names. */
static void each_node(struct bands *b, const struct fault_order *o, enum band_kind kind, uint64_t at, bool opens)
{
	for (const char *p = o->nodes ? o->nodes : ""; *p; p += strcspn(p, ",|")) {
		p += strspn(p, ",|");
		close_bands(b, 1U << kind, at, 0, p, strcspn(p, ",|"));
		if (opens && *p)
			open_band(b, kind, at, o->id, p, strcspn(p, ",|"));
	}
}

/* --- What the trace tells --- */

static void take_order(struct bands *b, const struct fault_order *o, uint64_t at, bool ends)
{
	const unsigned network = 1U << BAND_PARTITION | 1U << BAND_LINK;
	const char *nodes = o->nodes ? o->nodes : "";
	bool skews = o->offset_ns || o->drift < 1 || o->drift > 1;

	b->calm = o->kind == FAULT_ORDER_CALM;
	b->kills = o->kills || o->kind == FAULT_ORDER_DAMAGE;
	switch (o->kind) {
	case FAULT_ORDER_PARTITION:
	case FAULT_ORDER_ISOLATE: open_band(b, BAND_PARTITION, at, o->id, nodes, strlen(nodes)); break;
	case FAULT_ORDER_LINK: open_band(b, BAND_LINK, at, o->id, nodes, strlen(nodes)); break;
	case FAULT_ORDER_HEAL: close_bands(b, network, at, o->id, NULL, 0); break;
	case FAULT_ORDER_PAUSE: each_node(b, o, BAND_PAUSE, at, true); break;
	case FAULT_ORDER_RESUME: each_node(b, o, BAND_PAUSE, at, false); break;
	case FAULT_ORDER_SKEW: each_node(b, o, BAND_SKEW, at, skews && !ends); break;
	case FAULT_ORDER_DISK: each_node(b, o, BAND_DISK, at, o->disk.error || o->disk.delay_ns); break;
	case FAULT_ORDER_CALM: close_bands(b, ~(1U << BAND_DOWN), at, 0, NULL, 0); break;
	default: break;                 /* a crash or a restart shows as a death or a start */
	}
}

/* Takes the options that set faults of links. */
static void take_options(struct bands *b, const struct trace_event *header)
{
	static const char *const names[] = {
		"--loss", "--delay", "--duplicate", "--reorder", "--corrupt", "--truncate", "--rate", "--link",
	};
	char word[BAND_LABEL_BYTES], value[BAND_LABEL_BYTES], *end = b->options;

	for (size_t i = 0; trace_header_string(header, "options", i, word, sizeof(word)); i++) {
		for (size_t k = 0; k < sizeof(names) / sizeof(*names); k++)
			if (!strcmp(word, names[k]) && trace_header_string(header, "options", ++i, value, sizeof(value)))
				snprintf(end, sizeof(b->options) - (size_t)(end - b->options), " %s %s", word, value);
		end += strlen(end);
	}
}

void band_put_settings(struct buf *b, struct wire_text fault, const char *skipped)
{
	struct wire_value value;
	struct wire_text name;
	struct wire_walk walk;

	for (bool more = wire_walk_object(&walk, fault); more && wire_walk_member(&walk, &name, &value);) {
		int quote = value.kind == WIRE_STRING, len = (int)value.json.len - 2 * quote;

		if (!memmem(skipped, strlen(skipped), name.p - 1, name.len + 2))
			buf_printf(b, " %.*s=%.*s", (int)name.len, name.p, len, value.json.p + quote);
	}
}

/* Describes the band that the event has opened: the fault's type, its nodes, and its settings. */
static void describe(struct band *band, const struct trace_event *e, const char *type)
{
	struct buf b = { 0 };

	band->unasked = e->kind == TRACE_DEATH && !e->asked;
	buf_printf(&b, "%s %s", type, band->label);
	if (e->kind == TRACE_FAULT)
		band_put_settings(&b, e->fault, "\"type\"id\"node\"groups\"link\"for\"");
	snprintf(band->text, sizeof(band->text), "%.*s", (int)b.len, b.at);
	buf_release(&b);
}

/* Returns the band of a node that is down, or NULL. */
static struct band *find_down(struct bands *b, const char *node, size_t len)
{
	for (size_t i = b->count; i--;)
		if (b->band[i].kind == BAND_DOWN && wire_text_is((struct wire_text){ node, len }, b->band[i].label))
			return b->band[i].to_s < HUGE_VAL ? NULL : &b->band[i];
	return NULL;
}

/* A node that was killed or has exited does not die again at a crash, but it loses its unflushed writes. */
static void crash_down_nodes(struct bands *b, const struct fault_order *o, uint64_t at)
{
	for (const char *p = o->nodes ? o->nodes : ""; *p; p += strspn(p, ",")) {
		const size_t len = strcspn(p, ",");
		struct band *down = find_down(b, p, len);

		if (down && strncmp(down->text, "crash ", strlen("crash ")) != 0) {
			down->to_s = seconds(at);
			open_band(b, BAND_DOWN, at, 0, p, len);
		}
		p += len;
	}
}

static void mark_loss(struct bands *b, const struct trace_event *e)
{
	enum { EVENT, NODE, FIELDS };
	struct wire_value field[FIELDS];
	struct band *down;

	wire_body(WIRE_NAMES("event", "node"), e->json, field);
	if (!wire_is(&field[EVENT], "lost") || field[NODE].kind != WIRE_STRING)
		return;
	down = find_down(b, field[NODE].json.p + 1, field[NODE].json.len - 2);
	if (down)
		down->lost_files = true;
}

static void take_event(struct bands *b, const struct trace_event *e)
{
	const char *type = !e->asked ? "exit" : b->kills ? "kill" : "crash";
	struct fault_order order;
	struct plan_error error;
	size_t opened = b->count;

	if (e->kind == TRACE_HEADER) {
		take_options(b, e);
	} else if (e->kind == TRACE_DEATH && (!e->asked || (!b->calm && e->signal == SIGKILL))) {
		close_bands(b, 1U << BAND_PAUSE, e->at, 0, e->node.p, e->node.len);
		open_band(b, BAND_DOWN, e->at, 0, e->node.p, e->node.len);
	} else if (e->kind == TRACE_START) {
		close_bands(b, 1U << BAND_DOWN, e->at, 0, e->node.p, e->node.len);
	} else if (e->kind == TRACE_OTHER) {
		mark_loss(b, e);
	} else if (e->kind == TRACE_FAULT && !plan_parse(&order, e->fault.p, e->fault.len, true, &error)) {
		take_order(b, &order, e->at, e->ends);
		if (order.kind == FAULT_ORDER_CRASH && !order.kills)
			crash_down_nodes(b, &order, e->at);
		b->calm_s = order.kind == FAULT_ORDER_CALM ? fmin(b->calm_s, seconds(e->at)) : b->calm_s;
		type = plan_type_of(&order);
		fault_order_release(&order);
	}
	while (opened < b->count)
		describe(&b->band[opened++], e, type);
	b->end_ns = e->at;
	b->until_s = e->kind == TRACE_END ? HUGE_VAL : seconds(e->at);
}

static bool is_first(const struct trace_event *e, const char *src)
{
	struct wire_line line;
	uint64_t msg_id;

	return e->kind == TRACE_SEND && wire_text_is(e->src, src) && e->message.p &&
	       !wire_parse(&line, e->message.p, e->message.len) && wire_u64(&line.msg_id, &msg_id) && msg_id == 1;
}

int bands_read(struct bands *b, const char *path, const char *src, double first_s, char why[static BANDS_WHY_BYTES],
	       bool *data)
{
	struct trace_reader *r = trace_reader_open(path);
	uint64_t first = src ? UINT64_MAX : 0;
	struct trace_event e;
	int rc = -1;

	*b = (struct bands){ .calm_s = HUGE_VAL };
	while (r && (rc = trace_next(r, &e)) > 0) {
		take_event(b, &e);
		/* Who called himself so before us is forgotten. */
		if (src && is_first(&e, src))
			first = e.at;
	}
	if (r && trace_reader_torn(r))
		rc = 0;
	*data = !rc || !trace_reader_why(r, why, BANDS_WHY_BYTES);
	trace_reader_free(r);
	if (!rc && first == UINT64_MAX) {
		snprintf(why, BANDS_WHY_BYTES, "it contains no request from '%s'", src);
		rc = -1;
	}
	b->until_s += first_s - seconds(first);
	for (size_t i = 0; i < b->count; i++) {
		b->band[i].from_s += first_s - seconds(first);
		b->band[i].to_s += first_s - seconds(first);
	}
	return rc;
}

void bands_release(struct bands *b)
{
	free(b->band);
	*b = (struct bands){ .count = 0 };
}
