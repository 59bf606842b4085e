/* unique-ids: the unique-ids workload. No two replies may have the same id. */
#include "lib/netfault/maelstrom/inside.h"
#include "lib/base/json/canon.h"

#include <jansson.h>

static void *open_ids(struct maelstrom *m)
{
	(void)m;
	return json_object();
}

static void close_ids(void *self)
{
	json_decref(self);
}

static void draw(struct maelstrom *m, struct op *op)
{
	(void)m;
	op->f = "generate";
	buf_puts(&op->asked, "\"value\":null");
}

static const char *ask(struct maelstrom *m, const struct op *op, struct buf *body)
{
	(void)m;
	(void)body;
	return op->f;
}

/* The state maps each id, in canonical form, to the invoke line and the node of its first reply. */
static const char *take(struct maelstrom *m, struct op *op, const struct wire_line *line, struct buf *answered)
{
	struct wire_value id = maelstrom_result(op, line, "id");
	uint64_t nodes = m->options.nodes, first;
	struct buf text = { 0 };

	if (id.kind == WIRE_ABSENT)
		return "the id field is missing";
	canon_add(&text, id.json);
	buf_putc(&text, '\0');
	first = (uint64_t)json_integer_value(json_object_get(m->self, text.at));
	if (first)
		maelstrom_wrong(m, "duplicate id", LINES(first / nodes, op->line),
				"%s returned %.*s, which %s had already returned", node_of(m, op), SHOWN(id.json),
				m->options.node[first % nodes]);
	else
		json_object_set_new(m->self, text.at, json_integer((json_int_t)(op->line * nodes + op->node)));
	buf_release(&text);
	buf_puts(answered, "\"value\":");
	buf_add(answered, id.json.p, id.json.len);
	return NULL;
}

static enum maelstrom_verdict judge(struct maelstrom *m, struct buf *why)
{
	buf_printf(why, "%ju ids are unique", (uintmax_t)m->count.ok);
	return MAELSTROM_YES;
}

const struct maelstrom_workload maelstrom_unique_ids = {
	.name = "unique-ids", .open = open_ids, .close = close_ids, .draw = draw, .ask = ask, .take = take, .judge = judge,
};
