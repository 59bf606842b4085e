/*
 * set: the broadcast and g-set workloads. An element added on one node must be on all nodes in the end.
 *
 * The elements are 0, 1, 2 and so on. An element is known from its acknowledgment or its first read. Later reads may
 * miss it while it propagates, and the last read that misses it measures the delay.
 */
#include "cmd/netfault/maelstrom/inside.h"
#include "lib/base/cli/duration.h"
#include "lib/base/err.h"

#include <stdlib.h>

struct element {
	uint64_t known_ns;              /* NEVER: not yet */
	uint64_t missed_ns;             /* start of the last read that missed it once known; or 0 */
	uint64_t added, shown;          /* invoke lines: of its addition; of the operation that made it known */
	uint64_t known_lines;           /* the length of the history when it became known */
	uint32_t seen;                  /* the number of the last read that returned it */
	uint32_t known_by;              /* the node that acknowledged it or first returned it */
	uint32_t missing, missing_on;   /* how many final reads missed it; the node of the last one */
	bool failed;
};

struct set {
	struct element *element;
	size_t count, room;
	uint32_t reads;
};

static void close_set(struct maelstrom *m)
{
	free(((struct set *)m->self)->element);
}

static void generate(struct maelstrom *m, struct op *op)
{
	struct set *s = m->self;

	op->f = "read";
	if (op->last || maelstrom_random(m, 2))
		return;
	op->f = m->workload == &maelstrom_broadcast ? "broadcast" : "add";
	op->value = (int64_t)s->count;
	MUST_RESERVE(s->element, s->room, s->count + 1);
	s->element[s->count++] = (struct element){ .known_ns = NEVER, .added = m->lines + 1 };
	buf_printf(&op->invoke, "\"value\":%jd", (intmax_t)op->value);
	buf_printf(&m->request, ",\"%s\":%jd", *op->f == 'a' ? "element" : "message", (intmax_t)op->value);
}

static void mark_known(const struct maelstrom *m, const struct op *op, struct element *e)
{
	if (e->known_ns != NEVER)
		return;
	e->known_ns = m->now_ns;
	e->known_by = op->node;
	e->known_lines = m->lines;
	e->shown = op->line;
}

/* Call for an element that a read has returned, and whose addition has failed. */
static void report_aborted(struct maelstrom *m, const struct element *e, uint64_t number)
{
	maelstrom_violation(m, "aborted read", LINES(e->added, e->shown),
			    "%s returned %ju, whose addition failed with a definite error",
			    m->options.node[e->known_by], (uintmax_t)number);
}

static void mark_seen(struct maelstrom *m, const struct op *op, const struct wire_value *value)
{
	struct set *s = m->self;
	struct element *e;
	uint64_t number;

	if (!wire_u64(value, &number) || number >= s->count) {
		maelstrom_violation(m, "garbage read", LINES(op->line),
				    "%s returned %s, which is not an integer that a client added", node_of(m, op),
				    SHOWN(value->json));
		return;
	}
	e = &s->element[number];
	if (e->seen == s->reads)
		maelstrom_warn(m, WARN_ODDITY, "duplicate element", "%s returned %ju twice in one read", node_of(m, op),
			       (uintmax_t)number);
	e->seen = s->reads;
	mark_known(m, op, e);
	if (e->failed)
		report_aborted(m, e, number);
}

static void mark_missed(const struct op *op, struct element *e)
{
	if (e->known_ns <= op->sent_ns && op->sent_ns > e->missed_ns)
		e->missed_ns = op->sent_ns;
	/* A read need not return an element that became known only while the read was in flight. */
	if (!op->last || e->known_ns == NEVER || e->known_lines >= op->line)
		return;
	e->missing++;
	e->missing_on = op->node;
}

static void record_read(struct maelstrom *m, const struct op *op, struct wire_text list)
{
	struct set *s = m->self;
	struct wire_value value;
	struct wire_walk walk;

	s->reads++;
	for (bool more = wire_walk_init(&walk, list); more && wire_walk_next(&walk, &value);)
		mark_seen(m, op, &value);
	for (size_t i = 0; i < s->count; i++)
		if (s->element[i].seen != s->reads)
			mark_missed(op, &s->element[i]);
}

static const char *handle_reply(struct maelstrom *m, struct op *op, const struct wire_line *line,
				struct buf *completion)
{
	bool broadcasts = m->workload == &maelstrom_broadcast;
	struct set *s = m->self;
	struct wire_value list;

	if (!is_read(op)) {
		mark_known(m, op, &s->element[op->value]);
		return nullptr;
	}
	list = maelstrom_result(op, line, broadcasts ? "messages" : "value");
	if (wire_null(&list))
		list.json = (struct wire_text){ "[]", 2 };      /* Go writes an empty slice as null */
	if (list.kind != WIRE_OTHER || *list.json.p != '[')
		return broadcasts ? "messages must be a list" : "value must be a list";
	record_read(m, op, list.json);
	buf_printf(completion, "\"value\":%.*s", WHOLE(list.json));
	return nullptr;
}

static void handle_failure(struct maelstrom *m, const struct op *op, bool unknown)
{
	struct set *s = m->self;
	struct element *e;

	if (is_read(op) || unknown)
		return;
	e = &s->element[op->value];
	e->failed = true;
	if (e->known_ns != NEVER)
		report_aborted(m, e, (uint64_t)op->value);
}

static void report_lost(struct maelstrom *m, size_t number, size_t lost, size_t known)
{
	const struct set *s = m->self;
	const struct element *e = &s->element[number];
	char when[DURATION_BYTES];

	duration_write(when, e->known_ns / 1000000 * 1000000);
	maelstrom_violation(m, m->workload == &maelstrom_broadcast ? "lost message" : "lost element",
			    LINES(e->added, e->shown, m->client[e->missing_on].line),
			    "%s %s %zu at %s, but the final read of %s lacks it (missing on %u of %zu nodes; "
			    "%zu of %zu lost)", m->options.node[e->known_by],
			    e->shown == e->added ? "acknowledged" : "returned", number, when,
			    m->options.node[e->missing_on], e->missing, m->options.nodes, lost, known);
}

static void check(struct maelstrom *m, struct buf *why)
{
	struct set *s = m->self;
	size_t lost = 0, known = 0, first = 0;

	for (size_t i = s->count; i--;) {
		const struct element *e = &s->element[i];

		known += e->known_ns != NEVER;
		if (!e->missing)
			continue;
		lost++;
		first = i;
	}
	if (lost)
		report_lost(m, first, lost, known);
	buf_printf(why, "%zu elements are on all nodes", known);
}

static const struct histogram *measure_delay(struct maelstrom *m)
{
	const struct set *s = m->self;

	for (size_t i = 0; i < s->count; i++) {
		const struct element *e = &s->element[i];

		if (e->known_ns != NEVER)
			histogram_add(&m->delay, e->missed_ns ? e->missed_ns - e->known_ns : 0);
	}
	return &m->delay;
}

/* --- The broadcast topology --- */

/* True if the nodes are neighbours. A tree is numbered like a heap, and a grid is as square as possible. */
static bool are_neighbours(const struct maelstrom *m, size_t a, size_t b)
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

static const char *write_topology(struct maelstrom *m)
{
	struct buf *body = &m->request;

	buf_puts(body, ",\"topology\":{");
	for (size_t i = 0; i < m->options.nodes; i++) {
		const char *comma = "";

		buf_puts(body, i ? "," : "");
		wire_put_string(body, m->options.node[i], strlen(m->options.node[i]));
		buf_puts(body, ":[");
		for (size_t k = 0; k < m->options.nodes; k++) {
			if (!are_neighbours(m, i, k))
				continue;
			buf_puts(body, comma);
			wire_put_string(body, m->options.node[k], strlen(m->options.node[k]));
			comma = ",";
		}
		buf_putc(body, ']');
	}
	buf_putc(body, '}');
	return "topology";
}

const struct maelstrom_workload maelstrom_g_set = {
	.name = "g-set", .self_bytes = sizeof(struct set), .close = close_set, .generate = generate,
	.handle_reply = handle_reply, .handle_failure = handle_failure, .check = check, .measure_delay = measure_delay,
	.last = true,
};
const struct maelstrom_workload maelstrom_broadcast = {
	.name = "broadcast", .self_bytes = sizeof(struct set), .close = close_set, .write_setup = write_topology,
	.generate = generate, .handle_reply = handle_reply, .handle_failure = handle_failure, .check = check,
	.measure_delay = measure_delay, .last = true,
};
