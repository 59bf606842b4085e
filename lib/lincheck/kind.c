/* kind: see kind.h */
#include "lib/lincheck/kind.h"

#include "lib/base/err.h"
#include "lib/lincheck/inside.h"
#include "lib/lincheck/objects.h"
#include "lib/lincheck/why.h"

#include <string.h>

static const struct kind of_keys = {
	.noun = "operation", .property = { "linearizable" }, .by_key = true,
	.operation = operation_of_key, .put_json = judge_put_operation, .why = why_of_key, .draw = scene_of_key,
};
static const struct kind of_transactions = {
	.noun = "transaction",
	.property = { "strictly serializable", "serializable", "snapshot isolated", "read committed", "read uncommitted" },
	.operation = operation_of_transaction, .put_json = judge_put_transaction, .why = why_of_transactions,
	.draw = scene_of_transactions,
};
static const struct kind of_objects = {
	.noun = "operation", .property = { "linearizable" }, .by_key = true,
	.operation = objects_operation, .put_json = objects_put_json, .why = objects_why, .draw = scene_of_object,
};

const struct kind *kind_of(const struct history *h)
{
	return history_has_transactions(h) ? &of_transactions : history_has_calls(h) ? &of_objects : &of_keys;
}

void kind_put_why(struct buf *out, const struct history *h, const struct judge_contradiction *c)
{
	if (c->members)
		kind_of(h)->why(out, h, c);
	else
		buf_puts(out, "there was not enough time or memory to say which of them contradict each other");
}

void kind_put_others(struct buf *out, const struct history *h, const struct judge_contradiction *c, uint32_t culprit)
{
	uint32_t put = 0, others = c->members - 1;

	for (uint32_t i = 0; i < c->members && put < WHY_NAMED; i++) {
		struct operation d;

		if (c->member[i] == culprit)
			continue;
		kind_of(h)->operation(&d, h, c->key, c->member[i]);
		buf_puts(out, !put ? "" : put + 1 == others ? " and " : ", ");
		buf_printf(out, "line %ju (process %s %s)", (uintmax_t)operation_line(&d), d.process, d.words.at);
		operation_release(&d);
		put++;
	}
	if (put < others)
		buf_printf(out, " and %ju more", (uintmax_t)(others - put));
}

char *judge_why(const struct history *h, const struct judge_contradiction *c)
{
	struct buf out = { 0 };
	char *text;

	kind_put_why(&out, h, c);
	buf_putc(&out, '\0');
	text = must_strdup(out.at);
	for (char *line = strchr(text, '\n'); line; line = strchr(line, '\n'))
		*line = ' ';
	buf_release(&out);
	return text;
}
