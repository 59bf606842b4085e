/* unique-ids: the unique-ids workload. No two replies may have the same id. */
#include "cmd/netfault/maelstrom/inside.h"
#include "lib/base/json/canon.h"

#include <jansson.h>

/* The state maps each id, in canonical form, to the invoke line and the node of its first reply. */
static void close_ids(struct maelstrom *m)
{
	json_decref(*(json_t **)m->self);
}

static void generate(struct maelstrom *m, struct op *op)
{
	(void)m;
	op->f = "generate";
}

static const char *handle_reply(struct maelstrom *m, struct op *op, const struct wire_line *line,
				struct buf *completion)
{
	struct wire_value id = maelstrom_result(op, line, "id");
	uint64_t nodes = m->options.nodes, origin = op->line * nodes + op->node, first;
	struct buf text = {};
	json_t **ids = m->self;

	if (id.kind == WIRE_ABSENT)
		return "the id field is missing";
	*ids = *ids ? *ids : json_object();
	canon_add(&text, id.json);
	buf_putc(&text, '\0');
	first = (uint64_t)json_integer_value(json_object_get(*ids, text.at));
	if (first)
		maelstrom_violation(m, "duplicate id", LINES(first / nodes, op->line),
				    "%s returned %s, which %s had already returned", node_of(m, op), SHOWN(id.json),
				    m->options.node[first % nodes]);
	else
		json_object_set_new(*ids, text.at, json_integer((json_int_t)origin));
	buf_release(&text);
	buf_printf(completion, "\"value\":%.*s", WHOLE(id.json));
	return nullptr;
}

static void check(struct maelstrom *m, struct buf *why)
{
	buf_printf(why, "%ju ids are unique", (uintmax_t)m->count.ok);
}

const struct maelstrom_workload maelstrom_unique_ids = {
	.name = "unique-ids", .self_bytes = sizeof(json_t *), .close = close_ids, .generate = generate,
	.handle_reply = handle_reply, .check = check,
};
