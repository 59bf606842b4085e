/*
 * Why a key cannot be, where counting tells it (struct lin_count): it must have changed more often than there are operations that can
 * have done it; or several hold it at once, as a lock.
 */
#include "lib/lincheck/why.h"

const uint32_t *why_told(const struct judge_contradiction *c, uint32_t *count)
{
	*count = c->count.held_count ? c->count.held_count : c->members;
	return c->count.held_count ? c->count.held : c->member;
}

/* --- In words --- */

static uintmax_t line_of(const struct lin_op *op)
{
	return (uintmax_t)(op->outcome == LIN_UNKNOWN ? op->called : op->returned);
}

static void put_values(struct buf *out, const struct history *h, const struct lin_count *c)
{
	if (c->values > WHY_NAMED) {
		buf_printf(out, "one of %ju values", (uintmax_t)c->values);
		return;
	}
	for (uint32_t i = 0; i < c->values; i++) {
		buf_puts(out, !i ? "" : i + 1 == c->values ? " or " : ", ");
		if (deed_is_missing(h, c->value[i]))
			buf_puts(out, "missing");
		else
			deed_put_value(out, history_value(h, c->value[i]));
	}
}

/* Who holds it: the last of them, as the others did before. */
static void put_held(struct buf *out, const struct history *h, const struct judge_contradiction *c, const struct lin_op *op)
{
	const struct lin_count *n = &c->count;
	const struct lin_op *last = &op[n->held[n->held_count - 1]];
	struct deed d;

	deed_of_op(&d, h, last, c->key);
	buf_printf(out, "line %ju: process %s %s, as ", line_of(last), d.process, d.words.at);
	deed_release(&d);
	for (uint32_t i = 0; i + 1 < n->held_count && i < WHY_NAMED; i++)
		buf_printf(out, "%sprocess %s did by line %ju", i ? ", " : "", history_process(h, &op[n->held[i]]),
			   line_of(&op[n->held[i]]));
	buf_printf(out, ": of %ju such changes since line %ju ", (uintmax_t)n->shown_count, (uintmax_t)op[n->shown[0]].called);
	if (n->able_count)
		buf_printf(out, "only %ju can have been undone", (uintmax_t)n->able_count);
	else
		buf_puts(out, "none can have been undone");
}

void why_by_count(struct buf *out, const struct history *h, const struct judge_contradiction *c)
{
	const struct lin_count *n = &c->count;
	uint32_t count;
	const struct lin_op *op = history_ops(h, c->key, &count);

	if (n->held_count > 1) {
		put_held(out, h, c, op);
		return;
	}
	buf_puts(out, "the key");
	deed_put_key(out, h, c->key, " ");
	buf_puts(out, n->out ? " must have stopped being " : " must have become ");
	put_values(out, h, n);
	buf_printf(out, " at least %ju times (line%s ", (uintmax_t)n->times, n->shown_count == 1 ? "" : "s");
	for (uint32_t i = 0; i < n->shown_count && i < WHY_NAMED; i++)
		buf_printf(out, "%s%ju", !i ? "" : i + 1 == n->shown_count ? " and " : ", ", line_of(&op[n->shown[i]]));
	if (n->shown_count > WHY_NAMED)
		buf_printf(out, " and %ju more", (uintmax_t)(n->shown_count - WHY_NAMED));
	buf_printf(out, "), but only %ju operation%s can have done that", (uintmax_t)n->able_count, n->able_count == 1 ? "" : "s");
}
