/* unique-ids: the unique-ids workload. No two replies may have the same id. */
#include "lib/netfault/maelstrom/inside.h"

#include <jansson.h>
#include <stdlib.h>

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

static void ask(struct maelstrom *m, const struct op *op, struct buf *body)
{
	(void)m;
	(void)op;
	buf_puts(body, "\"type\":\"generate\"");
}

/* Appends the id in canonical form, and a NUL. A number that is too large for jansson is copied unchanged. */
static void put_id(struct buf *b, struct wire_text id)
{
	json_t *parsed = json_loadb(id.p, id.len, JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
	char *text = parsed ? json_dumps(parsed, JSON_ENCODE_ANY | JSON_COMPACT | JSON_SORT_KEYS) : NULL;

	buf_add(b, text ? text : id.p, text ? strlen(text) : id.len);
	buf_putc(b, '\0');
	json_decref(parsed);
	free(text);
}

static const char *take(struct maelstrom *m, struct op *op, const struct wire_line *line, struct buf *answered)
{
	struct wire_value id = maelstrom_member(line, "id");
	struct buf text = { 0 };
	const json_t *first;

	if (id.kind == WIRE_ABSENT)
		return "id is missing";
	put_id(&text, id.json);
	first = json_object_get(m->self, text.at);
	if (first)
		maelstrom_wrong(m, "%s gives an id, %.100s, which %s has given before", m->options.node[op->node], text.at,
				m->options.node[json_integer_value(first)]);
	else
		json_object_set_new(m->self, text.at, json_integer(op->node));
	buf_release(&text);
	buf_puts(answered, "\"value\":");
	buf_add(answered, id.json.p, id.json.len);
	return NULL;
}

static enum maelstrom_verdict judge(struct maelstrom *m, struct buf *why)
{
	buf_printf(why, "%ju ids are all different", (uintmax_t)m->count.ok);
	return MAELSTROM_YES;
}

const struct maelstrom_workload maelstrom_unique_ids = {
	.name = "unique-ids", .open = open_ids, .close = close_ids, .draw = draw, .ask = ask, .take = take, .judge = judge,
};
