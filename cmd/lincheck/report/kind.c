/* kind: see kind.h */
#include "cmd/lincheck/report/kind.h"

#include "lib/base/err.h"
#include "cmd/lincheck/report/objects.h"
#include "cmd/lincheck/report/streams.h"
#include "cmd/lincheck/report/why.h"

#include <string.h>

static const struct kind of_keys = {
	.noun = "operation", .property = { "linearizable" }, .by_key = true,
	.operation = operation_of_key, .put_json = judge_put_operation, .draw = scene_of_key,
};
static const struct kind of_transactions = {
	.noun = "transaction",
	.property = { "strictly serializable", "serializable", "snapshot isolated", "read committed", "read uncommitted" },
	.operation = operation_of_transaction, .put_json = judge_put_transaction, .draw = scene_of_transactions,
};
static const struct kind of_objects = {
	.noun = "operation", .property = { "linearizable" }, .by_key = true,
	.operation = objects_operation, .put_json = objects_put_json, .draw = scene_of_object,
};
static const struct kind of_streams = {
	.noun = "operation", .property = { "ordered" }, .by_key = true,
	.operation = streams_operation, .put_json = objects_put_json, .draw = streams_draw,
};

const struct kind *kind_of(const struct history *h)
{
	if (history_has_streams(h))
		return &of_streams;
	return history_has_transactions(h) ? &of_transactions : history_has_calls(h) ? &of_objects : &of_keys;
}

void kind_cite(struct judge_contradiction *c, uint64_t called, uint64_t returned)
{
	uint64_t last = returned == LIN_NEVER ? called : returned;

	if (!c->first_line || called < c->first_line)
		c->first_line = called;
	if (last > c->last_line)
		c->last_line = last;
}

void kind_put_name(struct buf *out, const struct history *h, const struct judge_contradiction *c)
{
	if (c->anomaly)
		buf_puts(out, c->anomaly);
	else if (c->members > 1)
		buf_printf(out, "no valid order exists for these %ju %ss", (uintmax_t)c->members, kind_of(h)->noun);
	else
		buf_printf(out, "no valid order exists for %s %s%s", c->members ? "this" : "the", kind_of(h)->noun,
			   c->members ? "" : "s");
}

/* False for a member whose effect the others prove, so that the contradiction need not wait for its completion. */
static bool must_complete(const struct history *h, const struct judge_contradiction *c, uint32_t member)
{
	const struct serial_txn *t = history_has_transactions(h) ? history_transaction(h, member) : nullptr;

	for (uint32_t i = 0; t && i < t->count; i++)
		if (!serial_is_write(&t->micro[i]))
			return true;
	return member == c->culprit || history_has_calls(h) || c->count.values;
}

static void cite_members(const struct history *h, struct judge_contradiction *c)
{
	for (uint32_t i = 0; i < c->members; i++) {
		struct operation d;

		kind_of(h)->operation(&d, h, c->key, c->member[i]);
		kind_cite(c, d.called, must_complete(h, c, c->member[i]) ? d.returned : d.called);
		if (c->member[i] == c->culprit)
			c->culprit_line = d.called;
		operation_release(&d);
	}
}

/* The count is near the start of the explanation, because netfault's verdict quotes only that part. */
static void put_lost_count(struct buf *out, const struct lost_writes *lost)
{
	if (!lost->count)
		return;
	lost_writes_put_count(out, lost);
	buf_puts(out, ";\n");
}

/* The name comes first in the sentence, but is a result of the explanation. */
static void explain_key(struct buf *out, const struct history *h, struct judge_contradiction *c,
			const struct lost_writes *lost)
{
	struct buf text = {};

	c->context = UINT32_MAX;
	put_lost_count(&text, lost);
	if (history_has_calls(h))
		buf_puts(&text, c->why);
	else
		why_of_key(&text, h, c);
	cite_members(h, c);
	kind_put_name(out, h, c);
	buf_printf(out, ": %.*s (history lines %ju-%ju)", (int)text.len, text.at, (uintmax_t)c->first_line,
		   (uintmax_t)c->last_line);
	buf_release(&text);
}

void kind_explain(const struct history *h, struct judge_contradiction *c, const struct lost_writes *lost)
{
	struct history_failure f;
	struct buf out = {};

	if (!c->members) {
		buf_puts(&out, "no valid order exists; time or memory ran out before the cause was found");
	} else if (kind_of(h)->by_key) {
		explain_key(&out, h, c, lost);
	} else {
		c->anomaly = why_anomaly(h, c);
		c->culprit = c->steps ? c->step->txn : c->member[c->members - 1];
		for (uint32_t i = 0; i < c->steps; i++)
			c->culprit = c->step[i].why == SERIAL_RW ? c->step[i].txn : c->culprit;
		cite_members(h, c);
		put_lost_count(&out, lost);
		why_of_transactions(&out, h, c);
		if (c->steps && c->step->why == SERIAL_SAW_NOTHING_WRITTEN &&
		    history_find_failure(h, c->step->key, c->step->value, &f))
			kind_cite(c, f.called, f.returned);
	}
	buf_putc(&out, '\0');
	c->why = out.at;
}

void kind_put_operation(struct buf *out, const struct history *h, uint32_t key, uint32_t member)
{
	struct operation d;

	kind_of(h)->operation(&d, h, key, member);
	buf_printf(out, "client %s %s", d.process, d.words.at);
	operation_release(&d);
}

void kind_put_others(struct buf *out, const struct history *h, const struct judge_contradiction *c, uint32_t culprit)
{
	uint32_t put = 0, others = c->members - 1;

	for (uint32_t i = 0; i < c->members && put < WHY_NAMED; i++) {
		struct operation d;

		if (c->member[i] == culprit)
			continue;
		kind_of(h)->operation(&d, h, c->key, c->member[i]);
		buf_puts(out, !put ? ", which contradicts " : put + 1 == others ? " and " : ", ");
		buf_printf(out, "line %ju (client %s %s)", (uintmax_t)operation_line(&d), d.process, d.words.at);
		operation_release(&d);
		put++;
	}
	if (put < others)
		buf_printf(out, " and %ju more", (uintmax_t)(others - put));
}

char *judge_why(const struct judge_contradiction *c)
{
	char *text = must_strdup(c->why);

	for (char *line = strchr(text, '\n'); line; line = strchr(line, '\n'))
		*line = ' ';
	return text;
}
