/*
 * set: the broadcast and g-set workloads. An element added on one node must be on all nodes in the end.
 *
 * The elements are 0, 1, 2 and so on. An element is known from its acknowledgment or its first read. Later reads may
 * miss it while it propagates, and the last read that misses it measures the delay.
 */
#include "lib/netfault/maelstrom/inside.h"
#include "lib/base/duration.h"
#include "lib/base/err.h"

#include <stdlib.h>

struct element {
	uint64_t known_ns;              /* NEVER: not yet */
	uint64_t missed_ns;             /* start of the last read that missed it once known; or 0 */
	uint32_t seen;                  /* the number of the last read that returned it */
	uint32_t known_by;              /* the node that acknowledged it or first returned it */
	uint32_t missing, missing_on;   /* how many final reads missed it; the node of the last one */
	bool acknowledged, failed;      /* acknowledged: it became known by its reply, not by a read */
};

struct set {
	struct element *element;
	size_t count, room;
	uint32_t reads;
};

static void *open_set(struct maelstrom *m)
{
	(void)m;
	return must_calloc(1, sizeof(struct set));
}

static void close_set(void *self)
{
	struct set *s = self;

	free(s->element);
	free(s);
}

static void draw(struct maelstrom *m, struct op *op)
{
	struct set *s = m->self;

	op->f = "read";
	if (op->last || maelstrom_draw(m, 2)) {
		buf_puts(&op->asked, "\"value\":null");
		return;
	}
	op->f = m->workload == &maelstrom_broadcast ? "broadcast" : "add";
	op->value = (int64_t)s->count;
	MUST_RESERVE(s->element, s->room, s->count + 1);
	s->element[s->count++] = (struct element){ .known_ns = NEVER };
	buf_printf(&op->asked, "\"value\":%jd", (intmax_t)op->value);
}

static void ask(struct maelstrom *m, const struct op *op, struct buf *body)
{
	(void)m;
	buf_printf(body, "\"type\":\"%s\"", op->f);
	if (!is_read(op))
		buf_printf(body, ",\"%s\":%jd", *op->f == 'a' ? "element" : "message", (intmax_t)op->value);
}

static void know(const struct maelstrom *m, const struct op *op, struct element *e)
{
	if (e->known_ns != NEVER)
		return;
	e->known_ns = m->now_ns;
	e->known_by = op->node;
	e->acknowledged = !is_read(op);
}

static void refuse_failed(struct maelstrom *m, uint32_t node, uint64_t number)
{
	maelstrom_wrong(m, "%s has %ju, though to add it had failed", m->options.node[node], (uintmax_t)number);
}

static void see(struct maelstrom *m, const struct op *op, const struct wire_value *value)
{
	struct set *s = m->self;
	struct element *e;
	uint64_t number;

	if (!wire_u64(value, &number) || number >= s->count) {
		maelstrom_wrong(m, "%s has %.*s, which nobody has added", m->options.node[op->node],
				(int)(value->json.len < 40 ? value->json.len : 40), value->json.p);
		return;
	}
	e = &s->element[number];
	if (e->seen == s->reads)
		maelstrom_wrong(m, "%s has %ju twice", m->options.node[op->node], (uintmax_t)number);
	if (e->failed)
		refuse_failed(m, op->node, number);
	e->seen = s->reads;
	know(m, op, e);
}

static void miss(const struct op *op, struct element *e)
{
	if (e->known_ns <= op->asked_ns && op->asked_ns > e->missed_ns)
		e->missed_ns = op->asked_ns;
	if (!op->last)
		return;
	e->missing++;
	e->missing_on = op->node;
}

static void take_read(struct maelstrom *m, const struct op *op, struct wire_walk *walk)
{
	struct set *s = m->self;
	struct wire_value value;

	s->reads++;
	while (wire_walk_next(walk, &value))
		see(m, op, &value);
	for (size_t i = 0; i < s->count; i++)
		if (s->element[i].seen != s->reads)
			miss(op, &s->element[i]);
}

static const char *take(struct maelstrom *m, struct op *op, const struct wire_line *line, struct buf *answered)
{
	bool broadcasts = m->workload == &maelstrom_broadcast;
	struct set *s = m->self;
	struct wire_walk walk;
	struct wire_value list;

	if (!is_read(op)) {
		know(m, op, &s->element[op->value]);
		buf_add(answered, op->asked.at, op->asked.len);
		return NULL;
	}
	list = maelstrom_member(line, broadcasts ? "messages" : "value");
	if (list.kind != WIRE_OTHER || !wire_walk_init(&walk, list.json))
		return broadcasts ? "messages has to be the list of all elements" : "value has to be the list of all elements";
	take_read(m, op, &walk);
	buf_puts(answered, "\"value\":");
	buf_add(answered, list.json.p, list.json.len);
	return NULL;
}

static void lose(struct maelstrom *m, const struct op *op, bool unknown)
{
	struct set *s = m->self;
	struct element *e = &s->element[op->value];

	if (is_read(op) || unknown)
		return;
	e->failed = true;
	if (e->known_ns != NEVER)
		refuse_failed(m, e->known_by, (uint64_t)op->value);
}

static void tell_lost(const struct maelstrom *m, size_t number, struct buf *why)
{
	const struct set *s = m->self;
	const struct element *e = &s->element[number];
	char when[DURATION_BYTES];

	duration_write(when, e->known_ns / 1000000 * 1000000);
	buf_printf(why, "%zu, which %s %s at %s, is missing in the end on %s", number, m->options.node[e->known_by],
		   e->acknowledged ? "acknowledged" : "had", when,
		   e->missing == m->options.nodes && e->missing > 1 ? "all nodes" : m->options.node[e->missing_on]);
	if (e->missing > 1 && e->missing < m->options.nodes)
		buf_printf(why, " and %u more", e->missing - 1);
}

static enum maelstrom_verdict judge(struct maelstrom *m, struct buf *why)
{
	struct set *s = m->self;
	size_t lost = 0, known = 0, first = 0;

	for (size_t i = s->count; i--;) {
		const struct element *e = &s->element[i];

		known += e->known_ns != NEVER;
		if (e->known_ns == NEVER || !e->missing)
			continue;
		lost++;
		first = i;
	}
	if (!lost) {
		buf_printf(why, "%zu elements are on all nodes", known);
		return MAELSTROM_YES;
	}
	tell_lost(m, first, why);
	m->wrong_ns = s->element[first].known_ns;
	if (lost > 1)
		buf_printf(why, "; so are %zu more of %zu elements", lost - 1, known);
	return MAELSTROM_NO;
}

static bool delay(const struct maelstrom *m, uint32_t millionths, uint64_t *ns)
{
	const struct set *s = m->self;
	struct histogram *all = must_calloc(1, sizeof(*all));

	for (size_t i = 0; i < s->count; i++)
		if (s->element[i].known_ns != NEVER)
			histogram_add(all, s->element[i].missed_ns ? s->element[i].missed_ns - s->element[i].known_ns : 0);
	*ns = histogram_quantile(all, millionths);
	free(all);
	return true;
}

/* --- The broadcast topology --- */

/* True if the nodes are neighbours. A tree is numbered like a heap, and a grid is as square as possible. */
static bool near(const struct maelstrom *m, size_t a, size_t b)
{
	size_t side = 1, low = a < b ? a : b, high = a < b ? b : a, branches;

	switch (m->options.topology) {
	case TOPOLOGY_TOTAL:
		return a != b;
	case TOPOLOGY_LINE:
		return high - low == 1;
	case TOPOLOGY_GRID:
		while (side * side < m->options.nodes)
			side++;
		return high - low == side || (high - low == 1 && high % side);
	default:
		branches = 2 + (size_t)(m->options.topology - TOPOLOGY_TREE2);
		return high && (high - 1) / branches == low && high != low;
	}
}

static void tell(struct maelstrom *m, struct buf *body)
{
	buf_puts(body, "\"type\":\"topology\",\"topology\":{");
	for (size_t i = 0; i < m->options.nodes; i++) {
		const char *comma = "";

		buf_puts(body, i ? "," : "");
		wire_put_string(body, m->options.node[i], strlen(m->options.node[i]));
		buf_puts(body, ":[");
		for (size_t k = 0; k < m->options.nodes; k++) {
			if (!near(m, i, k))
				continue;
			buf_puts(body, comma);
			wire_put_string(body, m->options.node[k], strlen(m->options.node[k]));
			comma = ",";
		}
		buf_putc(body, ']');
	}
	buf_putc(body, '}');
}

const struct maelstrom_workload maelstrom_g_set = {
	.name = "g-set", .open = open_set, .close = close_set, .draw = draw, .ask = ask, .take = take, .lose = lose, .judge = judge,
	.delay = delay, .last = true,
};
const struct maelstrom_workload maelstrom_broadcast = {
	.name = "broadcast", .open = open_set, .close = close_set, .tell = tell, .draw = draw, .ask = ask, .take = take, .lose = lose,
	.judge = judge, .delay = delay, .last = true,
};
