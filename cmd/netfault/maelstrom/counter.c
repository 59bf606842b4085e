/*
 * counter: the g-counter and pn-counter workloads. In the end, each node must have a sum of the additions.
 *
 * Acknowledged additions must be in the sum. Each addition with an unknown outcome may be in it, independently of the
 * others. An earlier read need only lie within the range that the requested additions allow.
 */
#include "cmd/netfault/maelstrom/inside.h"
#include "lib/base/err.h"

#include <stdlib.h>

enum { DELTA_MAX = 5, RANGES_SHOWN = 4 };

struct counter {
	int64_t sum;                    /* of the acknowledged additions */
	int64_t up, down;               /* sums of the positive and the negative deltas not known to have failed */
	uint64_t unknown[DELTA_MAX + 1];        /* additions with an unknown outcome, by absolute value */
	int64_t unknown_down;           /* the sum of the negative ones among them */
};

/* `sign` is 1 when the addition is requested, and -1 when it fails. */
static void count(struct counter *c, int64_t delta, int sign)
{
	*(delta < 0 ? &c->down : &c->up) += sign * delta;
}

static void generate(struct maelstrom *m, struct op *op)
{
	bool falls = m->workload == &maelstrom_pn_counter;

	op->f = op->last || maelstrom_random(m, 2) ? "read" : "add";
	op->value = (int64_t)maelstrom_random(m, falls ? 2 * DELTA_MAX : DELTA_MAX) - (falls ? DELTA_MAX : 0);
	if (is_read(op))
		return;
	count(m->self, op->value, 1);
	buf_printf(&op->invoke, "\"value\":%jd", (intmax_t)op->value);
	buf_printf(&m->request, ",\"delta\":%jd", (intmax_t)op->value);
}

static const char *handle_reply(struct maelstrom *m, struct op *op, const struct wire_line *line,
				struct buf *completion)
{
	struct counter *c = m->self;
	struct wire_value value;
	int64_t number;

	if (!is_read(op)) {
		c->sum += op->value;
		return nullptr;
	}
	value = maelstrom_result(op, line, "value");
	if (!wire_i64(&value, &number))
		return "value must be an integer";
	if (number < c->down || number > c->up)
		maelstrom_violation(m, "garbage read", LINES(op->line),
				    "%s returned %jd, but the additions so far allow only %jd to %jd", node_of(m, op),
				    (intmax_t)number, (intmax_t)c->down, (intmax_t)c->up);
	op->value = number;
	buf_printf(completion, "\"value\":%jd", (intmax_t)number);
	return nullptr;
}

static void handle_failure(struct maelstrom *m, const struct op *op, bool unknown)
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
 * `least` includes all negative unknown additions. Leaving out -3 is then the same as adding 3, so every unknown
 * addition can be treated as positive. sum[i] is true if least + i is a possible sum.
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
			uint64_t left = 0;      /* additions of this size left since the last reachable sum */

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

/* Appends the sums in the form `7 or 9 to 12`. */
static void put_sums(struct buf *b, const struct sums *s)
{
	int shown = 0;

	for (size_t i = 0, end; i < s->count; i = end + 1) {
		for (end = i; end < s->count && s->sum[end]; end++)
			;
		if (end == i)
			continue;
		if (shown++ == RANGES_SHOWN) {
			buf_puts(b, " ...");
			return;
		}
		buf_printf(b, "%s%jd", shown > 1 ? " or " : "", (intmax_t)(s->least + (int64_t)i));
		if (end > i + 1)
			buf_printf(b, " to %jd", (intmax_t)(s->least + (int64_t)end - 1));
	}
}

/*
 * The last operation of each node's first client is the final read. As in Maelstrom, nodes may differ in which
 * additions with an unknown outcome they count.
 */
static void check(struct maelstrom *m, struct buf *why)
{
	struct sums sums = possible_sums(m->self);
	const struct op *first = m->client;
	struct buf possible = {};
	bool agree = true;

	put_sums(&possible, &sums);
	for (const struct op *op = first; op < first + m->options.nodes; op++) {
		bool lost = m->workload == &maelstrom_g_counter && op->value < sums.least;

		if (!is_possible(&sums, op->value))
			maelstrom_violation(m, lost ? "lost update" : "wrong sum", LINES(op->line),
					    "the final read of %s returned %jd, but the sum of the additions is %.*s",
					    node_of(m, op), (intmax_t)op->value, (int)possible.len, possible.at);
		agree &= op->value == first->value;
		if (!agree)
			maelstrom_warn(m, WARN_GAP, "no convergence", "the final reads returned %jd on %s and %jd on %s",
				       (intmax_t)first->value, node_of(m, first), (intmax_t)op->value, node_of(m, op));
	}
	buf_printf(why, agree ? "all nodes have the sum %jd" : "each node has a possible sum", (intmax_t)first->value);
	buf_release(&possible);
	free(sums.sum);
}

const struct maelstrom_workload maelstrom_g_counter = {
	.name = "g-counter", .self_bytes = sizeof(struct counter), .generate = generate, .handle_reply = handle_reply,
	.handle_failure = handle_failure, .check = check, .last = true,
};
const struct maelstrom_workload maelstrom_pn_counter = {
	.name = "pn-counter", .self_bytes = sizeof(struct counter), .generate = generate, .handle_reply = handle_reply,
	.handle_failure = handle_failure, .check = check, .last = true,
};
