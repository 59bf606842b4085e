/*
 * Explains a register's contradiction in one sentence, about one operation (the culprit) and those that it contradicts.
 *
 * The common shapes have their own wording, which relies on the contradiction being minimal.  For example, if one of
 * two members read what the other wrote, then no other operation writes that value or deletes the key.
 */
#include "lib/lincheck/why.h"
#include "lib/lincheck/kind.h"

struct explanation {
	const struct history *h;
	const struct judge_contradiction *c;
	const struct lin_op *op;        /* of the key */
	const struct lin_op *culprit;     /* see find_culprit */
	struct buf *out;
};

/* Returns the last line of a failed operation that wrote the value and started before the culprit ended; or 0. */
static uint64_t failed_line(const struct explanation *e, uint32_t value)
{
	struct history_failure f;

	if (history_find_failure(e->h, e->c->key, value, &f) && f.called < e->culprit->returned)
		return f.returned;
	return 0;
}

static const struct lin_op *member(const struct explanation *e, uint32_t i)
{
	return &e->op[e->c->member[i]];
}

/* Ranks how directly the operation observed the register. */
static int sight(const struct lin_op *op)
{
	if (op->outcome == LIN_UNKNOWN || op->kind == LIN_WRITE)
		return op->outcome == LIN_UNKNOWN ? 0 : 1;
	return op->kind == LIN_READ || op->outcome != LIN_OK ? 3 : 2;
}

/* The culprit is the last to end among the members of the highest rank. */
static void find_culprit(struct explanation *e)
{
	e->culprit = member(e, 0);
	for (uint32_t i = 1; i < e->c->members; i++) {
		const struct lin_op *op = member(e, i);

		if (sight(op) > sight(e->culprit) ||
		    (sight(op) == sight(e->culprit) && op->returned > e->culprit->returned))
			e->culprit = op;
	}
}

static const char *did_of(const struct lin_op *op)
{
	return op->kind == LIN_WRITE ? "written" : op->kind == LIN_CAS ? "set" : op->kind == LIN_DELETE ? "deleted" : "read";
}

/* The culprit is the only member: no operation wrote the value that it saw, or the writer failed. */
static bool explain_one(const struct explanation *e)
{
	const struct lin_op *op = e->culprit;
	uint64_t failed;
	uint32_t value;

	failed = operation_needs(op, &value) ? failed_line(e, value) : 0;
	if (failed) {
		buf_printf(e->out, ", which line %ju wrote, though its answer there was that it failed",
			   (uintmax_t)failed);
		return true;
	}
	buf_puts(e->out, op->kind == LIN_DELETE ? ", but nothing before it writes to it" :
		 op->outcome == LIN_OTHER_VALUE || op->outcome == LIN_NOT_FROM ? ", but nothing before it writes another value" : ", but nothing before it writes that value");
	return true;
}

/* Appends that no operation restored the value after `line`, or only one that failed. */
static void put_since(const struct explanation *e, uint32_t value, uint64_t line)
{
	const char *did = operation_is_missing(e->h, value) ? "deleted it" : "wrote that value";
	uint64_t failed = failed_line(e, value);

	if (failed > line)
		buf_printf(e->out, ", and only line %ju %s since, though its answer there was that it failed",
			   (uintmax_t)failed, did);
	else
		buf_printf(e->out, ", and nothing %s since", did);
}

/* True for two successful cas with the same arguments, as from two clients that take a lock. */
static bool is_same_change(const struct lin_op *a, const struct lin_op *b)
{
	return a->kind == LIN_CAS && b->kind == LIN_CAS && a->outcome == LIN_OK && b->outcome == LIN_OK && a->from == b->from &&
		a->value == b->value && a->from != a->value;
}

/* Explains the culprit and one other member. */
static bool explain_two(const struct explanation *e, uint32_t value)
{
	const struct lin_op *other = member(e, member(e, 0) == e->culprit);
	uintmax_t ended = (uintmax_t)other->returned, began = (uintmax_t)other->called;
	uint32_t found = LIN_MISSING;

	if (other->outcome != LIN_UNKNOWN && other->returned < e->culprit->called) {
		if (operation_is_missing(e->h, value)) {
			buf_printf(e->out, ", but it had been %s by line %ju", did_of(other), ended);
			put_since(e, value, ended);
			return true;
		}
		if ((operation_needs(other, &found) && found != value && other->kind == LIN_READ) ||
		    (other->outcome == LIN_OK && other->kind != LIN_READ && !operation_leaves(other, value))) {
			buf_printf(e->out, ", but line %ju had %s", ended,
				   is_same_change(other, e->culprit) ? "done the same" :
				   other->kind == LIN_DELETE	     ? "deleted the key" :
				   other->kind != LIN_READ	     ? "left another" :
				   operation_is_missing(e->h, found) ? "found no key" :
								       "found another");
			put_since(e, value, ended);
			return true;
		}
	}
	if (!operation_is_missing(e->h, value) && operation_leaves(other, value) &&
	    e->culprit->returned < other->called) {
		buf_printf(e->out, ", but nothing writes that value before line %ju", began);
		return true;
	}
	if (e->culprit->kind == LIN_READ && other->kind == LIN_READ && !operation_is_missing(e->h, value) &&
	    !operation_is_missing(e->h, other->value) && e->culprit->called < other->returned &&
	    other->called < e->culprit->returned) {
		buf_printf(e->out,
			   ", but line %ju read another value at the same time, and nothing wrote either of them then",
			   ended);
		return true;
	}
	return false;
}

/* Explains a value that was written, then overwritten or seen to have changed, and then read again. */
static bool explain_three(const struct explanation *e, uint32_t value)
{
	const struct lin_op *a = NULL, *b = NULL;
	uintmax_t wrote, other;
	uint32_t found;

	for (uint32_t i = 0; i < 3; i++) {
		if (member(e, i) != e->culprit && operation_leaves(member(e, i), value))
			a = member(e, i);
		else if (member(e, i) != e->culprit)
			b = member(e, i);
	}
	if (!a || !b || a->outcome == LIN_UNKNOWN || b->called < a->returned || e->culprit->called < b->returned)
		return false;
	wrote = (uintmax_t)a->returned;
	other = (uintmax_t)b->returned;
	if (b->outcome == LIN_OK && b->kind != LIN_READ)
		buf_printf(e->out, ", but what line %ju had left there was %s by line %ju", wrote,
			   b->kind == LIN_DELETE ? "deleted" : "written over", other);
	else if (operation_needs(b, &found) && found != value)
		buf_printf(e->out, ", but line %ju had already found %s, which came after what line %ju left there",
			   other, operation_is_missing(e->h, found) ? "no key" : "another value", wrote);
	else
		return false;
	return true;
}

/* Explains several identical cas that too few operations can have enabled. */
static bool explain_holders(const struct explanation *e, uint32_t value)
{
	uint32_t others = 0, left = 0, listed = 0;

	for (uint32_t i = 0; i < e->c->members; i++) {
		bool same = is_same_change(member(e, i), e->culprit);

		if (!same && !operation_leaves(member(e, i), value))
			return false;
		others += same && member(e, i) != e->culprit;
		left += !same;
	}
	if (!others || left > others || others > WHY_NAMED)
		return false;
	for (uint32_t i = 0; i < e->c->members; i++)
		if (is_same_change(member(e, i), e->culprit) && member(e, i) != e->culprit)
			buf_printf(e->out, "%s%ju",
				   !listed++ ? ", and so did line " : listed == others ? " and " : ", ",
				   (uintmax_t)member(e, i)->returned);
	buf_puts(e->out, ", but it became ");
	operation_put_value(e->out, history_value(e->h, value));
	listed = 0;
	for (uint32_t i = 0; i < e->c->members; i++)
		if (!is_same_change(member(e, i), e->culprit))
			buf_printf(e->out, "%s%ju", !listed++ ? " only by line " : listed == left ? " and " : ", ",
				   why_line(member(e, i)));
	buf_puts(e->out, listed ? "" : " only once");
	return true;
}

static bool explain_shape(const struct explanation *e)
{
	uint32_t value;

	if (e->c->members == 1)
		return explain_one(e);
	if (!operation_needs(e->culprit, &value))
		return false;
	return (e->c->members == 2 && explain_two(e, value)) || (e->c->members == 3 && explain_three(e, value)) ||
	       explain_holders(e, value);
}

uintmax_t why_line(const struct lin_op *op)
{
	return op->outcome == LIN_UNKNOWN ? op->called : op->returned;
}

const struct lin_op *why_culprit(const struct history *h, const struct judge_contradiction *c)
{
	struct explanation e = { .h = h, .c = c };
	uint32_t count;

	e.op = history_ops(h, c->key, &count);
	find_culprit(&e);
	return e.culprit;
}

void why_of_key(struct buf *out, const struct history *h, const struct judge_contradiction *c)
{
	struct explanation e = { .h = h, .c = c, .out = out, .culprit = why_culprit(h, c) };
	struct operation d;
	uint32_t count;

	if (c->count.values) {
		why_by_count(out, h, c);
		return;
	}
	e.op = history_ops(h, c->key, &count);
	operation_of_op(&d, h, e.culprit, c->key);
	buf_printf(out, "line %ju: process %s %s", (uintmax_t)operation_line(&d), d.process, d.words.at);
	operation_release(&d);
	if (explain_shape(&e))
		return;
	buf_puts(out, ", which no order fits with ");
	kind_put_others(out, h, c, (uint32_t)(e.culprit - e.op));
}
