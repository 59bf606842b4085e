/*
 * counter: g-counter and pn-counter: in the end each node has the sum of all that was added.
 *
 * What was added for sure is one number.  Each addition of unknown outcome is in it or not, whatever became of the others.  Until then a
 * node may have any part of what was asked to be added so far, and nothing else.
 */
#include "lib/netfault/maelstrom/inside.h"
#include "lib/base/err.h"

#include <stdlib.h>

enum { DELTA_MAX = 5, RANGES_TOLD = 4 };

struct counter {
	int64_t sum;                    /* of what is sure */
	int64_t up, down;               /* of what was asked for and not refused: all that adds, and all that takes away */
	uint64_t unknown[DELTA_MAX + 1];        /* so many additions, by their size */
	int64_t unknown_down;           /* those of them that take away, all together */
	int64_t *last;                  /* what each node had in the end */
};

static void *open_counter(struct maelstrom *m)
{
	struct counter *c = must_calloc(1, sizeof(*c));

	c->last = must_calloc(m->options.nodes, sizeof(*c->last));
	return c;
}

static void close_counter(void *self)
{
	struct counter *c = self;

	free(c->last);
	free(c);
}

/* Is asked for; or, with -1, was refused. */
static void count(struct counter *c, int64_t delta, int sign)
{
	*(delta < 0 ? &c->down : &c->up) += sign * delta;
}

static void draw(struct maelstrom *m, struct op *op)
{
	bool falls = m->workload == &maelstrom_pn_counter;

	op->f = op->last || maelstrom_draw(m, 2) ? "read" : "add";
	op->value = (int64_t)maelstrom_draw(m, falls ? 2 * DELTA_MAX : DELTA_MAX) - (falls ? DELTA_MAX : 0);
	if (is_read(op)) {
		buf_puts(&op->asked, "\"value\":null");
		return;
	}
	count(m->self, op->value, 1);
	buf_printf(&op->asked, "\"value\":%jd", (intmax_t)op->value);
}

static void ask(struct maelstrom *m, const struct op *op, struct buf *body)
{
	(void)m;
	buf_printf(body, "\"type\":\"%s\"", op->f);
	if (!is_read(op))
		buf_printf(body, ",\"delta\":%jd", (intmax_t)op->value);
}

static const char *take(struct maelstrom *m, struct op *op, const struct wire_line *line, struct buf *answered)
{
	struct counter *c = m->self;
	struct wire_value value;
	int64_t number;

	if (!is_read(op)) {
		c->sum += op->value;
		buf_add(answered, op->asked.at, op->asked.len);
		return NULL;
	}
	value = maelstrom_member(line, "value");
	if (!wire_i64(&value, &number))
		return "value has to be a whole number";
	if (number < c->down || number > c->up)
		maelstrom_wrong(m, "%s has %jd, and all that was ever to be added makes %jd", m->options.node[op->node], (intmax_t)number,
				(intmax_t)(number < c->down ? c->down : c->up));
	if (op->last)
		c->last[op->node] = number;
	buf_printf(answered, "\"value\":%jd", (intmax_t)number);
	return NULL;
}

static void lose(struct maelstrom *m, const struct op *op, bool unknown)
{
	struct counter *c = m->self;

	if (is_read(op))
		return;
	if (!unknown) {
		count(c, op->value, -1);
		return;
	}
	c->unknown[op->value < 0 ? -op->value : op->value]++;
	c->unknown_down += op->value < 0 ? op->value : 0;
}

/* --- The sums that are possible --- */

/*
 * Whether -3 was added or not is the same as whether 3 was, once -3 has been: so all can be taken to add something to the least sum.
 * sum[i]: can the least sum and i be it?
 */
struct sums { int64_t least; size_t count; bool *sum; };

static struct sums possible_sums(const struct counter *c)
{
	struct sums s = { .least = c->sum + c->unknown_down, .count = 1 };

	for (size_t by = 1; by <= DELTA_MAX; by++)
		s.count += by * c->unknown[by];
	s.sum = must_calloc(s.count, sizeof(*s.sum));
	*s.sum = true;
	for (size_t by = 1; by <= DELTA_MAX; by++) {
		for (size_t start = 0; start < by; start++) {
			uint64_t left = 0;      /* of those of this size, since a sum that is possible without more of them */

			for (size_t i = start; i < s.count; i += by) {
				if (s.sum[i])
					left = c->unknown[by] + 1;
				s.sum[i] = left;
				left -= left > 0;
			}
		}
	}
	return s;
}

static bool is_possible(const struct sums *s, int64_t sum)
{
	return sum >= s->least && (uint64_t)(sum - s->least) < s->count && s->sum[sum - s->least];
}

/* As `7 or 9 to 12`. */
static void put_sums(struct buf *b, const struct sums *s)
{
	int told = 0;

	for (size_t i = 0, end; i < s->count; i = end + 1) {
		for (end = i; end < s->count && s->sum[end]; end++)
			;
		if (end == i)
			continue;
		if (told++ == RANGES_TOLD) {
			buf_puts(b, " ...");
			return;
		}
		buf_printf(b, "%s%jd", told > 1 ? " or " : "", (intmax_t)(s->least + (int64_t)i));
		if (end > i + 1)
			buf_printf(b, " to %jd", (intmax_t)(s->least + (int64_t)end - 1));
	}
}

static enum maelstrom_verdict judge(struct maelstrom *m, struct buf *why)
{
	const struct counter *c = m->self;
	struct sums sums = possible_sums(c);
	size_t i = 0;

	while (i < m->options.nodes && c->last[i] == *c->last && is_possible(&sums, c->last[i]))
		i++;
	if (i == m->options.nodes) {
		buf_printf(why, "all nodes have the sum, %jd", (intmax_t)*c->last);
	} else {
		buf_printf(why, "%s has %jd in the end, and ", m->options.node[i], (intmax_t)c->last[i]);
		if (is_possible(&sums, c->last[i])) {
			buf_printf(why, "%s has %jd", *m->options.node, (intmax_t)*c->last);
		} else {
			buf_puts(why, "what was added makes ");
			put_sums(why, &sums);
		}
	}
	free(sums.sum);
	return i == m->options.nodes ? MAELSTROM_YES : MAELSTROM_NO;
}

const struct maelstrom_workload maelstrom_g_counter = {
	.name = "g-counter", .open = open_counter, .close = close_counter, .draw = draw, .ask = ask, .take = take, .lose = lose,
	.judge = judge, .last = true,
};
const struct maelstrom_workload maelstrom_pn_counter = {
	.name = "pn-counter", .open = open_counter, .close = close_counter, .draw = draw, .ask = ask, .take = take, .lose = lose,
	.judge = judge, .last = true,
};
