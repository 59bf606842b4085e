/* streams: see streams.h */
#include "cmd/lincheck/report/streams.h"
#include "lib/core/kit/sort.h"
#include "cmd/lincheck/history/events.h"

#include <stdlib.h>

enum { EVENTS_LISTED = 3 };

static const struct history_call *call_of(const struct history *h, uint32_t key, uint64_t index)
{
	uint32_t count;

	return &history_calls(h, key, &count)[index];
}

/* --- Operations --- */

static void put_publish(struct buf *b, const struct history *h, const struct history_call *call)
{
	static const char *const verb[] = {
		[HISTORY_OK] = "published ", [HISTORY_FAIL] = "failed to publish ", [HISTORY_UNKNOWN] = "possibly published ",
	};

	operation_put_text(b, verb[call->outcome], history_text(h, call->argument));
	if (call->outcome == HISTORY_OK)
		buf_printf(b, " at position %s", history_value(h, call->answer));
}

static void put_poll(struct buf *b, const struct history *h, const struct history_call *call)
{
	struct wire_walk walk;
	struct event event;
	uintmax_t count = 0;

	buf_printf(b, "polled from position %s", history_value(h, call->argument));
	if (!events_walk(&walk, h, call))
		return;
	while (events_next(&walk, &event)) {
		if (++count > EVENTS_LISTED)
			continue;
		operation_put_text(b, count == 1 ? "\ngot " : ", ", event.value);
		buf_printf(b, " at %ju", (uintmax_t)event.position);
	}
	if (!count)
		buf_puts(b, "\ngot nothing");
	if (count > EVENTS_LISTED)
		buf_printf(b, " and %ju more", count - EVENTS_LISTED);
}

void streams_operation(struct operation *d, const struct history *h, uint32_t key, uint32_t call)
{
	const struct history_call *c = call_of(h, key, call);

	*d = (struct operation){ .process = operation_client(history_call_process(h, c)), .called = c->called,
				 .returned = c->returned, .certain = c->outcome != HISTORY_UNKNOWN };
	if (history_call_is(h, c, "publish"))
		put_publish(&d->words, h, c);
	else
		put_poll(&d->words, h, c);
	buf_putc(&d->words, '\0');
}

void streams_draw(struct scene *s)
{
	for (uint32_t i = 0; i < s->members; i++) {
		const struct history_call *call = call_of(s->h, s->c->key, s->index[i]);

		if (history_call_is(s->h, call, "publish"))
			s->picture.bar[i].colour = scene_colour(s, call->argument);
	}
	scene_mark_culprit(s, s->c->culprit);
	scene_add_times(s);
}

/* --- Anomalies --- */

static void put_message(struct buf *b, const char *before, const struct history *h, const struct stream_message *m)
{
	operation_put_text(b, before, history_text(h, (uint32_t)m->value));
	buf_printf(b, " at position %ju", (uintmax_t)m->position);
}

/* Continues a sentence whose subject is the culprit's client. */
static void put_broken_rule(struct buf *b, const struct history *h, const struct streams_finding *f)
{
	switch (f->rule) {
	case STREAM_WENT_BACK:
		buf_printf(b, "got position %ju when the next position had to be at least %ju", (uintmax_t)f->move.to,
			   (uintmax_t)f->move.from);
		break;
	case STREAM_DUPLICATE:
		operation_put_text(b, "got ", history_text(h, (uint32_t)f->message->value));
		buf_printf(b, " at position %ju, but that value is also at position %ju", (uintmax_t)f->move.to,
			   (uintmax_t)f->message->position);
		break;
	case STREAM_SHARED_POSITION:
		put_message(b, f->message->placed == f->message->sent ? "published " : "got ", h, f->message);
		operation_put_text(b, ", which also holds ", history_text(h, (uint32_t)f->earlier->value));
		break;
	case STREAM_REORDERED:
		put_message(b, "published ", h, f->earlier);
		put_message(b, ", and then ", h, f->message);
		break;
	case STREAM_ABORTED_READ:
		put_message(b, "got ", h, f->message);
		buf_puts(b, ", but its publish had failed");
		break;
	default:
		put_message(b, "missed the value ", h, f->message);
		buf_printf(b, ": its poll continued at position %ju", (uintmax_t)f->move.to);
	}
}

static void add_member(struct judge_contradiction *c, uint64_t operation)
{
	for (uint32_t i = 0; i < c->members; i++)
		if (c->member[i] == operation - 1)
			return;
	if (operation)
		c->member[c->members++] = (uint32_t)operation - 1;
}

static void add_message(struct judge_contradiction *c, const struct stream_message *m)
{
	if (!m)
		return;
	add_member(c, m->sent);
	add_member(c, m->placed);
}

void streams_explain(struct buf *b, const struct history *h, const struct streams_finding *f, struct judge_contradiction *c)
{
	c->culprit = (uint32_t)f->move.operation - 1;
	c->least = c->any_time = true;
	add_member(c, f->move.operation);
	add_message(c, f->message);
	add_message(c, f->earlier);
	qsort(c->member, c->members, sizeof(*c->member), sort_compare_u32);

	buf_printf(b, "client %s ", operation_client(history_call_process(h, call_of(h, c->key, c->culprit))));
	if (f->kind == STREAMS_GARBAGE) {
		c->anomaly = "garbage read";
		operation_put_text(b, "got ", f->value);
		buf_printf(b, " at position %ju, but no client had published that value", (uintmax_t)f->move.to);
	} else if (f->kind == STREAMS_STALLED) {
		c->anomaly = f->message->seen ? "stalled reader" : stream_anomaly(STREAM_LOST);
		put_message(b, "did not reach the value ", h, f->message);
		buf_puts(b, ": its final poll returned nothing");
	} else {
		c->anomaly = stream_anomaly(f->rule);
		put_broken_rule(b, h, f);
	}
}
