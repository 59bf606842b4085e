/* See config.h. */
#include "cmd/paxos-node/codec/config.h"

#include <stddef.h>
#include <stdlib.h>

static_assert(sizeof(struct members) == offsetof(struct paxos_config, version) &&
	       offsetof(struct member, voter) == offsetof(struct paxos_member, voter) &&
	       offsetof(struct member, incarnation) == offsetof(struct paxos_member, incarnation),
	       "struct paxos_config starts with the layout of struct members");

/* Returns 0 if the field is missing or is not an integer. */
static uint64_t number_field(const json_t *object, const char *name)
{
	return (uint64_t)json_integer_value(json_object_get(object, name));
}

static bool parse_node_name(const json_t *string, char name[PAXOS_NAME_BYTES_MAX + 1])
{
	const char *text = json_string_value(string);

	if (!text || strlen(text) > PAXOS_NAME_BYTES_MAX)
		return false;
	memcpy(name, text, strlen(text) + 1);
	return true;
}

/* --- Quorums --- */

static json_t *grid_json(const struct paxos_quorums *quorums)
{
	json_t *grid = json_array();

	for (uint32_t row = 0; row < quorums->rows; row++) {
		json_t *names = json_array();

		for (uint32_t column = 0; column < quorums->columns; column++)
			json_array_append_new(names, json_string(quorums->grid[row * quorums->columns + column]));
		json_array_append_new(grid, names);
	}
	return grid;
}

json_t *paxos_quorums_json(const struct paxos_quorums *quorums)
{
	json_t *object = json_object();

	if (quorums->count1)
		json_object_set_new(object, "quorum1", json_integer(quorums->count1));
	if (quorums->count2)
		json_object_set_new(object, "quorum2", json_integer(quorums->count2));
	if (quorums->rows)
		json_object_set_new(object, "grid", grid_json(quorums));
	return object;
}

void paxos_quorums_write(struct buf *b, const char *name, const struct paxos_quorums *quorums)
{
	json_t *object = paxos_quorums_json(quorums);
	char *text = json_dumps(object, JSON_COMPACT);

	buf_printf(b, ",\"%s\":%s", name, text);
	free(text);
	json_decref(object);
}

static bool parse_quorums(const json_t *object, struct paxos_quorums *quorums)
{
	const json_t *grid = json_object_get(object, "grid");
	uint64_t count1 = number_field(object, "quorum1");
	uint64_t count2 = number_field(object, "quorum2");
	size_t rows = json_array_size(grid);
	size_t columns = json_array_size(json_array_get(grid, 0));

	if (!json_is_object(object))
		return false;
	if (count1 > PAXOS_MEMBERS_MAX || count2 > PAXOS_MEMBERS_MAX || rows * columns > PAXOS_MEMBERS_MAX)
		return false;
	if (rows && (!columns || count1 || count2))
		return false;
	*quorums = (struct paxos_quorums){
		.count1 = (uint32_t)count1,
		.count2 = (uint32_t)count2,
		.least = (count1 == 0) != (count2 == 0),
		.rows = (uint32_t)rows,
		.columns = (uint32_t)columns,
	};
	for (size_t row = 0; row < rows; row++) {
		const json_t *names = json_array_get(grid, row);

		for (size_t column = 0; column < columns; column++)
			if (!parse_node_name(json_array_get(names, column), quorums->grid[row * columns + column]))
				return false;
	}
	return true;
}

bool paxos_quorums_parse(struct wire_text text, struct paxos_quorums *quorums)
{
	json_t *object = json_loadb(text.p, text.len, 0, nullptr);
	bool is_valid = parse_quorums(object, quorums);

	json_decref(object);
	return is_valid;
}

/* --- Configurations --- */

void paxos_config_to_members(const struct paxos_config *config, struct members *members)
{
	memcpy(members, config, sizeof(*members));
}

void paxos_config_from_members(struct paxos_config *config, const struct members *members)
{
	*config = (struct paxos_config){};
	memcpy(config, members, sizeof(*members));
}

static void write_changed_member(struct buf *b, const struct paxos_member *member)
{
	buf_puts(b, ",\"changed\":{\"node\":");
	wire_put_string(b, member->name, strlen(member->name));
	buf_puts(b, member->voter ? ",\"voter\":true" : ",\"voter\":false");
	wire_put_unless_zero(b, "incarnation", member->incarnation);
	buf_putc(b, '}');
}

static void write_config_fields(struct buf *b, const struct paxos_config *config)
{
	struct members members;

	paxos_config_to_members(config, &members);
	members_write(b, &members);
	wire_put_unless_zero(b, "version", config->version);
	wire_put_unless_zero(b, "epoch", config->epoch);
	members_write_incarnations(b, &members);
	if (*config->changed.name)
		write_changed_member(b, &config->changed);
	if (config->stated) {
		paxos_quorums_write(b, "quorums", &config->quorums);
		paxos_quorums_write(b, "quorums_before", &config->quorums_before);
	}
}

void paxos_config_write(struct buf *b, const struct paxos_config *config)
{
	buf_puts(b, "{\"type\":\"config\",");
	write_config_fields(b, config);
	buf_putc(b, '}');
}

static bool parse_changed_member(const json_t *object, struct paxos_member *member)
{
	if (!parse_node_name(json_object_get(object, "node"), member->name) || !*member->name)
		return false;
	member->voter = json_is_true(json_object_get(object, "voter"));
	member->incarnation = number_field(object, "incarnation");
	return true;
}

static bool parse_config(const json_t *object, struct paxos_config *config)
{
	const json_t *changed = json_object_get(object, "changed");
	const json_t *quorums = json_object_get(object, "quorums");
	struct members members;

	if (!members_read(object, &members))
		return false;
	paxos_config_from_members(config, &members);
	config->version = number_field(object, "version");
	config->epoch = number_field(object, "epoch");
	if (changed && !parse_changed_member(changed, &config->changed))
		return false;
	if (!quorums)
		return true;
	config->stated = true;
	return parse_quorums(quorums, &config->quorums) &&
	       parse_quorums(json_object_get(object, "quorums_before"), &config->quorums_before);
}

bool paxos_config_parse(struct wire_text text, struct paxos_config *config)
{
	json_t *object = json_loadb(text.p, text.len, 0, nullptr);
	bool is_valid = parse_config(object, config);

	json_decref(object);
	return is_valid;
}

/* --- Snapshot headers --- */

void paxos_header_write(struct buf *b, paxos_slot index, const struct paxos_config *config)
{
	buf_puts(b, "\"last_included_index\":");
	buf_u64(b, index);
	buf_putc(b, ',');
	write_config_fields(b, config);
}

bool paxos_header_parse(struct wire_text header, paxos_slot *index, struct paxos_config *config)
{
	struct wire_value field;

	wire_body(WIRE_NAMES("last_included_index"), header, &field);
	return wire_u64(&field, index) && paxos_config_parse(header, config);
}
