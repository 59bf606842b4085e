/* paxos_value: converts values, configurations and quorums to and from JSON. See paxos/codec.h. */
#include "lib/base/err.h"
#include "lib/node/paxos/codec/codec.h"
#include "lib/node/kit/members.h"

#include <stdlib.h>

/* --- Quorums --- */

json_t *paxos_quorums_json(const struct paxos_quorums *q)
{
	json_t *grid = q->rows ? json_array() : NULL;

	for (uint32_t i = 0; i < q->rows * q->columns; i++) {
		if (i % q->columns == 0)
			json_array_append_new(grid, json_array());
		json_array_append_new(json_array_get(grid, i / q->columns), json_string(q->grid[i]));
	}
	return json_pack("{s:o*,s:o*,s:o*}", "quorum1", q->count1 ? json_integer(q->count1) : NULL,
			 "quorum2", q->count2 ? json_integer(q->count2) : NULL, "grid", grid);
}

void paxos_quorums_write(struct buf *b, const char *name, const struct paxos_quorums *q)
{
	json_t *tree = paxos_quorums_json(q);
	char *text = json_dumps(tree, JSON_COMPACT);

	buf_printf(b, ",\"%s\":%s", name, text);
	free(text);
	json_decref(tree);
}

static bool parse_quorums(const json_t *tree, struct paxos_quorums *q)
{
	const json_t *grid = json_object_get(tree, "grid");
	uint64_t count1 = (uint64_t)json_integer_value(json_object_get(tree, "quorum1"));
	uint64_t count2 = (uint64_t)json_integer_value(json_object_get(tree, "quorum2"));
	size_t rows = json_array_size(grid), columns = json_array_size(json_array_get(grid, 0));

	if (!json_is_object(tree) || count1 > PAXOS_MEMBERS_MAX || count2 > PAXOS_MEMBERS_MAX ||
	    rows * columns > PAXOS_MEMBERS_MAX || (rows && (!columns || count1 || count2)))
		return false;
	*q = (struct paxos_quorums){
		.count1 = (uint32_t)count1, .count2 = (uint32_t)count2, .least = !count1 != !count2,
		.rows = (uint32_t)rows, .columns = (uint32_t)columns,
	};
	for (size_t i = 0; i < rows * columns; i++) {
		const char *name = json_string_value(json_array_get(json_array_get(grid, i / columns), i % columns));

		if (!name || strlen(name) > PAXOS_NAME_BYTES_MAX)
			return false;
		memcpy(q->grid[i], name, strlen(name) + 1);
	}
	return true;
}

bool paxos_quorums_parse(struct wire_text text, struct paxos_quorums *q)
{
	json_t *tree = json_loadb(text.p, text.len, 0, NULL);
	bool good = parse_quorums(tree, q);

	json_decref(tree);
	return good;
}

/* --- Configurations --- */

static void put_changed(struct buf *b, const struct paxos_member *m)
{
	if (!*m->name)
		return;
	buf_puts(b, ",\"changed\":{\"node\":");
	wire_put_string(b, m->name, strlen(m->name));
	buf_puts(b, m->voter ? ",\"voter\":true" : ",\"voter\":false");
	wire_put_unless_zero(b, "incarnation", m->incarnation);
	buf_putc(b, '}');
}

void paxos_config_write_fields(struct buf *b, const struct paxos_config *c)
{
	struct members all;

	memcpy(&all, c, sizeof(all));
	members_write(b, &all);
	wire_put_unless_zero(b, "version", c->version);
	wire_put_unless_zero(b, "epoch", c->epoch);
	members_write_incarnations(b, &all);
	put_changed(b, &c->changed);
	if (c->stated) {
		paxos_quorums_write(b, "quorums", &c->quorums);
		paxos_quorums_write(b, "quorums_before", &c->quorums_before);
	}
}

void paxos_config_write(struct buf *b, const struct paxos_config *c)
{
	buf_puts(b, "{\"type\":\"config\",");
	paxos_config_write_fields(b, c);
	buf_putc(b, '}');
}

static bool parse_changed(const json_t *changed, struct paxos_member *m)
{
	const char *name = json_string_value(json_object_get(changed, "node"));

	if (!changed)
		return true;
	if (!name || !*name || strlen(name) > PAXOS_NAME_BYTES_MAX)
		return false;
	memcpy(m->name, name, strlen(name) + 1);
	m->voter = json_is_true(json_object_get(changed, "voter"));
	m->incarnation = (uint64_t)json_integer_value(json_object_get(changed, "incarnation"));
	return true;
}

bool paxos_config_parse(struct wire_text value, struct paxos_config *c)
{
	json_t *tree = json_loadb(value.p, value.len, 0, NULL);
	struct members all;
	bool good = members_read(tree, &all);

	*c = (struct paxos_config){ 0 };
	memcpy(c, &all, sizeof(all));
	good = good && parse_changed(json_object_get(tree, "changed"), &c->changed);
	c->stated = json_object_get(tree, "quorums") != NULL;
	good = good && (!c->stated || (parse_quorums(json_object_get(tree, "quorums"), &c->quorums) &&
				       parse_quorums(json_object_get(tree, "quorums_before"), &c->quorums_before)));
	c->version = (uint64_t)json_integer_value(json_object_get(tree, "version"));
	c->epoch = (uint64_t)json_integer_value(json_object_get(tree, "epoch"));
	json_decref(tree);
	return good;
}

/* --- Values --- */

void paxos_payload_clear(struct paxos_payload *t)
{
	memory_release(&t->configs);
	t->count = t->regs = 0;
}

void paxos_payload_release(struct paxos_payload *t)
{
	paxos_payload_clear(t);
	free(t->value);
	free(t->text);
	free(t->reg);
	free(t->registers);
	*t = (struct paxos_payload){ 0 };
}

struct paxos_value *paxos_payload_add_command(struct paxos_payload *t, struct wire_text text)
{
	MUST_RESERVE(t->value, t->room, t->count + 1);
	MUST_RESERVE(t->text, t->text_room, t->count + 1);
	t->text[t->count] = text;
	t->value[t->count] = (struct paxos_value){ .bytes = (uint32_t)text.len };
	return &t->value[t->count++];
}

struct paxos_value *paxos_payload_add(struct paxos_payload *t, struct wire_text text)
{
	struct paxos_value *v = paxos_payload_add_command(t, text);
	struct paxos_config *config;

	if (!members_are_in(text))
		return v;
	if (!MEMORY_NEW(&t->configs, config, 1))
		die_of_memory(sizeof(*config));
	if (paxos_config_parse(text, config) && config->count)
		v->config = config;
	return v;
}
