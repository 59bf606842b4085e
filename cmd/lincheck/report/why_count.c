/*
 * Explains a contradiction that counting found (struct lin_count): the register changed more often than its operations
 * allow, or several clients hold it as a lock at the same time.
 */
#include "cmd/lincheck/report/why.h"
#include "cmd/lincheck/report/kind.h"

const uint32_t *why_listed(const struct judge_contradiction *c, uint32_t *count)
{
	*count = c->count.held_count ? c->count.held_count : c->members;
	return c->count.held_count ? c->count.held : c->member;
}

static void put_values(struct buf *out, const struct history *h, const struct lin_count *c)
{
	if (c->values > WHY_NAMED) {
		buf_printf(out, "one of %ju values", (uintmax_t)c->values);
		return;
	}
	for (uint32_t i = 0; i < c->values; i++) {
		buf_puts(out, !i ? "" : i + 1 == c->values ? " or " : ", ");
		if (operation_is_missing(h, c->value[i]))
			buf_puts(out, "missing");
		else
			operation_put_value(out, history_value(h, c->value[i]));
	}
}

/* Names the last holder and the one before it. */
static void put_held(struct buf *out, const struct history *h, const struct judge_contradiction *c, const struct lin_op *op)
{
	const struct lin_count *n = &c->count;
	const struct lin_op *before = &op[n->held[n->held_count - 2]];

	kind_put_operation(out, h, c->key, c->culprit);
	operation_put_key(out, h, c->key, " in key ");
	buf_printf(out, ", as client %s did on line %ju", operation_client(history_process(h, before)),
		   (uintmax_t)before->returned);
	buf_printf(out, ": of %ju such changes since line %ju, ", (uintmax_t)n->shown_count,
		   (uintmax_t)op[n->shown[0]].called);
	if (n->able_count)
		buf_printf(out, "only %ju can have been undone", (uintmax_t)n->able_count);
	else
		buf_puts(out, "none can have been undone");
}

void why_by_count(struct buf *out, const struct history *h, struct judge_contradiction *c)
{
	const struct lin_count *n = &c->count;
	uint32_t count;
	const struct lin_op *op = history_ops(h, c->key, &count);

	if (n->held_count > 1) {
		c->anomaly = WHY_LOST_UPDATE;
		c->culprit = n->held[n->held_count - 1];
		put_held(out, h, c, op);
		return;
	}
	buf_puts(out, "the key");
	operation_put_key(out, h, c->key, " ");
	buf_puts(out, n->out ? " must have changed from " : " must have changed to ");
	put_values(out, h, n);
	buf_printf(out, " at least %ju times (line%s ", (uintmax_t)n->times, n->shown_count == 1 ? "" : "s");
	for (uint32_t i = 0; i < n->shown_count && i < WHY_NAMED; i++)
		buf_printf(out, "%s%ju", !i ? "" : i + 1 == n->shown_count ? " and " : ", ",
			   (uintmax_t)op[n->shown[i]].returned);
	if (n->shown_count > WHY_NAMED)
		buf_printf(out, " and %ju more", (uintmax_t)(n->shown_count - WHY_NAMED));
	buf_printf(out, "), but only %ju operation%s can have made that change", (uintmax_t)n->able_count,
		   n->able_count == 1 ? "" : "s");
}
