/*
 * The fates of messages, out of a whole trace that somebody may have edited.
 *
 * Lines about a message come after the one that sends it; no other order is asked for.  What contradicts itself is an
 * error, for what was meant cannot be known.
 */
#include "lib/base/err.h"
#include "lib/base/stable_sort.h"
#include "lib/format/plan/plan.h"
#include "lib/format/trace/index.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

enum { WHYS_MAX = 64 };                 /* different ones in a trace */
enum { VERSION_BYTES_MAX = 64, OPTION_BYTES = 64 };

struct trace_replay {
	uint64_t seed;
	char version[VERSION_BYTES_MAX + 1];
	char start[OPTION_BYTES];
	bool chained, has_ready, has_stalls, has_short_delay;
	uint64_t ready_ns;
	struct trace_index messages;
	char why[WHYS_MAX][TRACE_WHY_BYTES_MAX + 1];
	size_t whys;
	struct fault_order *order;
	size_t orders, order_room;
};

/* What is being read. */
struct reading {
	struct trace_replay *replay;
	const struct trace_event *ev;
	uint64_t asleep;                /* copies so far that the end of the run left under way */
	const struct message *sending;  /* lines so far since its send are about it alone; or NULL */
	struct trace_reader *reader;
};

/* Refuses the line as `message 3 of 'n1' to 'n2' WHAT`. */
__attribute__((cold))
static int wrong_message(const struct reading *r, const char *what)
{
	const struct trace_event *ev = r->ev;

	return trace_refuse(r->reader, "message %ju of '%.*s' to '%.*s'%s %s", (uintmax_t)ev->seq, (int)ev->src.len,
			    ev->src.p, (int)ev->dest.len, ev->dest.p, ev->copy > 1 ? ", copy 2," : "", what);
}

/* --- Messages --- */

/* Which of the whys it is, or -1 where there are too many. */
static int take_why(struct trace_replay *replay, struct wire_text text)
{
	for (size_t i = 0; i < replay->whys; i++)
		if (wire_text_is(text, replay->why[i]))
			return (int)i;
	if (replay->whys == WHYS_MAX)
		return -1;
	memcpy(replay->why[replay->whys], text.p, text.len);
	return (int)replay->whys++;
}

/* A copy is delivered or dropped. */
static int read_ending(struct reading *r, const struct message *m, struct outcome *o)
{
	const struct trace_event *ev = r->ev;
	bool dropped = ev->kind == TRACE_DROP;
	int why = dropped ? take_why(r->replay, ev->why) : 0;

	if (o->ending != UNDER_WAY)
		return wrong_message(r, "is delivered or dropped for the second time");
	if (ev->at < m->sent)
		return wrong_message(r, dropped ? "is dropped before it is sent" : "is delivered before it is sent");
	if (why < 0)
		return trace_refuse(r->reader, "more than %d different whys", WHYS_MAX);
	o->ending = DELIVERED;
	o->delay = ev->at - m->sent;
	/* They come after that time, one behind the other, should there be somebody then. */
	if (wire_text_is(ev->why, "asleep")) {
		o->delay += ++r->asleep;
		return 0;
	}
	/* These are no fate of the message's own. */
	if (!dropped || wire_text_is(ev->why, "down") || wire_text_is(ev->why, "queue") ||
	    wire_text_is(ev->why, "nobody"))
		return 0;
	o->ending = DROPPED;
	o->why = (uint8_t)why;
	/* Of one time: was it lost at once, or when its turn came to arrive?  Others may have come in between. */
	o->when_sent = !o->delay && (r->sending == m || wire_text_is(ev->why, "loss") ||
				     wire_text_is(ev->why, "burst") || wire_text_is(ev->why, "rate"));
	return 0;
}

static int read_duplicate(const struct reading *r, struct extra *extra)
{
	if (extra->duplicated)
		return wrong_message(r, "is duplicated for the second time");
	extra->duplicated = true;
	return 0;
}

static int read_corrupt(const struct reading *r, struct extra *extra)
{
	struct wire_text text = r->ev->text;
	unsigned i = r->ev->copy - 1;

	if (extra->text[i])
		return wrong_message(r, "is corrupted for the second time");
	extra->text[i] = must_malloc(text.len);
	extra->len[i] = text.len;
	memcpy(extra->text[i], text.p, text.len);
	return 0;
}

static int read_about_message(struct reading *r)
{
	const struct trace_event *ev = r->ev;
	struct trace_index *messages = &r->replay->messages;
	struct message *m = trace_index_find(messages, (struct trace_link){ ev->src, ev->dest }, ev->seq);
	struct extra *extra = m ? index_extra(messages, m) : NULL;

	if (!m)
		return wrong_message(r, "was not sent before this line");
	if (r->sending != m || ev->kind == TRACE_DELIVER)
		r->sending = NULL;
	if (ev->copy > 1 && (!extra || !extra->duplicated))
		return wrong_message(r, "was not duplicated before this line");
	if (ev->kind == TRACE_DELIVER || ev->kind == TRACE_DROP)
		return read_ending(r, m, ev->copy > 1 ? &extra->second : &m->first);
	extra = index_add_extra(messages, m);
	return ev->kind == TRACE_DUPLICATE ? read_duplicate(r, extra) : read_corrupt(r, extra);
}

static int read_send(struct reading *r)
{
	const struct trace_event *ev = r->ev;
	struct message *m = trace_index_add(&r->replay->messages, (struct trace_link){ ev->src, ev->dest }, ev->seq);

	if (!m)
		return wrong_message(r, "is sent for the second time");
	m->sent = ev->at;
	r->sending = m;
	return 0;
}

/* --- Faults --- */

static int read_fault(const struct reading *r)
{
	struct trace_replay *replay = r->replay;
	struct plan_error error;
	struct fault_order order;

	if (r->ev->ends || r->ev->triggered)
		return 0;
	if (replay->orders == FAULT_ORDERS_MAX)
		return trace_refuse(r->reader, "more than %d faults", FAULT_ORDERS_MAX);
	if (trace_parse_order(&order, r->ev, replay->ready_ns, &error))
		return trace_refuse(r->reader, "%s", error.why);
	MUST_RESERVE(replay->order, replay->order_room, replay->orders + 1);
	replay->order[replay->orders++] = order;
	return 0;
}

/* Orders with the same time keep their order. */
static int compare_orders(const void *first, const void *second)
{
	const struct fault_order *a = first, *b = second;

	if (a->at_ns != b->at_ns)
		return a->at_ns < b->at_ns ? -1 : 1;
	return (a->line > b->line) - (a->line < b->line);
}

/* --- The whole --- */

/* Copies the argument of the option's last occurrence, if there is one. */
static void find_option(const struct trace_event *header, const char *option, char argument[static OPTION_BYTES])
{
	char word[OPTION_BYTES];
	bool follows = false;

	for (size_t i = 0; trace_header_string(header, "options", i, word, sizeof(word)); i++) {
		if (follows)
			memcpy(argument, word, sizeof(word));
		follows = !strcmp(word, option);
	}
}

static bool has_chain(const struct trace_event *header)
{
	char length[OPTION_BYTES] = "";

	find_option(header, "--fault-chain", length);
	return length[strspn(length, "0")] != '\0';
}

static bool has_flag(const struct trace_event *header, const char *name)
{
	struct wire_value field;

	wire_fields((const char *const[]){ name, NULL }, header->json, &field);
	return wire_true(&field);
}

static int read_event(struct reading *r)
{
	switch (r->ev->kind) {
	case TRACE_HEADER:
		r->replay->seed = r->ev->seed;
		if (!wire_string(&r->ev->version, r->replay->version, VERSION_BYTES_MAX))
			*r->replay->version = '\0';
		r->replay->chained = has_chain(r->ev);
		r->replay->has_stalls = has_flag(r->ev, "stalls");
		r->replay->has_short_delay = has_flag(r->ev, "short_delay");
		find_option(r->ev, "--start", r->replay->start);
		return 0;
	case TRACE_SEND:
		return read_send(r);
	case TRACE_DUPLICATE: case TRACE_CORRUPT: case TRACE_DELIVER: case TRACE_DROP:
		return read_about_message(r);
	case TRACE_READY:
		r->sending = NULL;
		r->replay->has_ready = true;
		r->replay->ready_ns = r->ev->at;
		return 0;
	case TRACE_FAULT: case TRACE_TRIGGER:
		r->sending = NULL;
		return read_fault(r);
	default:
		r->sending = NULL;
		return 0;
	}
}

struct trace_replay *trace_replay_read(const char *path, char *why, size_t why_bytes)
{
	struct trace_replay *replay = must_calloc(1, sizeof(*replay));
	struct trace_event ev;
	struct reading r = { .replay = replay, .ev = &ev, .reader = trace_reader_open(path) };
	int rc = -1, error;

	while (r.reader && (rc = trace_next(r.reader, &ev)) > 0 && !read_event(&r))
		;
	error = rc ? trace_reader_why(r.reader, why, why_bytes) : 0;
	trace_reader_free(r.reader);
	if (rc) {
		trace_replay_free(replay);
		errno = error;
		return NULL;
	}
	if (replay->orders)
		stable_sort(replay->order, replay->orders, sizeof(*replay->order), compare_orders);
	for (size_t i = 0; i < replay->orders; i++) {
		uint64_t *at_ns = &replay->order[i].at_ns;

		*at_ns = *at_ns > replay->ready_ns ? *at_ns - replay->ready_ns : 0;
	}
	return replay;
}

void trace_replay_free(struct trace_replay *replay)
{
	if (!replay)
		return;
	for (size_t i = 0; i < replay->orders; i++)
		fault_order_release(&replay->order[i]);
	trace_index_release(&replay->messages);
	free(replay->order);
	free(replay);
}

uint64_t trace_replay_seed(const struct trace_replay *replay)
{
	return replay->seed;
}

const char *trace_replay_version(const struct trace_replay *replay)
{
	return replay->version;
}

const char *trace_replay_start(const struct trace_replay *replay)
{
	return replay->start;
}

bool trace_replay_has_stalls(const struct trace_replay *replay)
{
	return replay->has_stalls;
}

bool trace_replay_has_short_delay(const struct trace_replay *replay)
{
	return replay->has_short_delay;
}

bool trace_replay_has_ready(const struct trace_replay *replay)
{
	return replay->has_ready;
}

bool trace_replay_chained(const struct trace_replay *replay)
{
	for (size_t i = 0; i < replay->orders; i++)
		if (replay->order[i].kind == FAULT_ORDER_CALM)
			return replay->chained;
	return false;
}

const struct fault_order *trace_replay_orders(const struct trace_replay *replay, size_t *count)
{
	*count = replay->orders;
	return replay->order;
}

/* --- Fates --- */

static void tell_copy(const struct trace_replay *replay, const struct outcome *o, struct trace_fate *fate, unsigned copy)
{
	fate->copy[copy].delay_ns = o->delay;
	fate->copy[copy].why = o->ending == DROPPED ? replay->why[o->why] : NULL;
	fate->copy[copy].when_sent = o->when_sent;
}

bool trace_replay_fate(const struct trace_replay *replay, struct trace_link names, uint64_t seq, struct trace_fate *fate)
{
	const struct message *m = seq ? trace_index_find(&replay->messages, names, seq) : NULL;
	const struct extra *extra;

	*fate = (struct trace_fate){ .copies = 1 };
	if (!m)
		return false;
	tell_copy(replay, &m->first, fate, 0);
	extra = index_extra(&replay->messages, m);
	if (extra && extra->duplicated) {
		fate->copies = 2;
		tell_copy(replay, &extra->second, fate, 1);
	} else if (fate->copy[0].when_sent) {
		fate->why = fate->copy[0].why;
	}
	for (unsigned i = 0; extra && i < fate->copies; i++) {
		fate->copy[i].text = extra->text[i];
		fate->copy[i].text_len = extra->len[i];
	}
	return true;
}
