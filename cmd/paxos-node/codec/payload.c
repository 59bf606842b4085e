/* See payload.h. */
#include "cmd/paxos-node/codec/payload.h"
#include "lib/base/err.h"
#include "lib/node/command.h"
#include "cmd/paxos-node/codec/config.h"
#include "cmd/paxos-node/codec/entry.h"

#include <assert.h>
#include <stdlib.h>

void paxos_payload_clear(struct paxos_payload *payload)
{
	memory_release(&payload->configs);
	payload->count = 0;
}

void paxos_payload_release(struct paxos_payload *payload)
{
	paxos_payload_clear(payload);
	free(payload->value);
	free(payload->text);
	free(payload->registers);
	free(payload->names);
	*payload = (struct paxos_payload){};
}

struct paxos_value *paxos_payload_add_command(struct paxos_payload *payload, struct wire_text text)
{
	MUST_RESERVE(payload->value, payload->value_room, payload->count + 1);
	MUST_RESERVE(payload->text, payload->text_room, payload->count + 1);
	payload->text[payload->count] = text;
	payload->value[payload->count] = (struct paxos_value){ .bytes = (uint32_t)text.len };
	return &payload->value[payload->count++];
}

struct paxos_value *paxos_payload_add(struct paxos_payload *payload, struct wire_text text)
{
	struct paxos_value *value = paxos_payload_add_command(payload, text);
	struct paxos_config *config;

	if (!members_are_in(text))
		return value;
	if (!MEMORY_NEW(&payload->configs, config, 1))
		die_of_memory(sizeof(*config));
	if (paxos_config_parse(text, config) && config->count)
		value->config = config;
	return value;
}

/* --- Slots --- */

static bool open_list(const struct wire_value *list, struct wire_walk *walk)
{
	return list->kind == WIRE_OTHER && wire_walk_init(walk, list->json);
}

bool paxos_payload_parse_values(struct paxos_payload *payload, const struct wire_value *list)
{
	struct wire_value item;
	struct wire_walk walk;

	if (!open_list(list, &walk))
		return false;
	while (wire_walk_next(&walk, &item)) {
		if (!command_is_one(&item))
			return false;
		paxos_payload_add(payload, item.json);
	}
	return true;
}

bool paxos_payload_parse_entries(struct paxos_payload *payload, const struct wire_value *list)
{
	enum { SLOT, BALLOT, VALUE, FIELDS };
	struct wire_value field[FIELDS];
	struct wire_walk walk;

	if (!open_list(list, &walk))
		return false;
	while (wire_walk_body(&walk, WIRE_NAMES("slot", "ballot", "value"), field)) {
		struct paxos_ballot ballot;
		struct paxos_value *value;
		paxos_slot slot;

		if (!wire_u64(&field[SLOT], &slot) || !slot)
			return false;
		if (!paxos_ballot_parse(&field[BALLOT], &ballot) || !command_is_one(&field[VALUE]))
			return false;
		value = paxos_payload_add(payload, field[VALUE].json);
		value->slot = slot;
		value->ballot = ballot;
	}
	return wire_walk_ended(&walk);
}

/* --- Registers --- */

static bool is_object(const struct wire_value *value)
{
	return value->kind == WIRE_OTHER && *value->json.p == '{';
}

/* Sets text->p to nullptr if the register has no value. */
static bool parse_accepted(const struct wire_value *accepted, struct paxos_register *reg, struct wire_text *text)
{
	enum { BALLOT, VALUE, CHANGE, FIELDS };
	struct wire_value field[FIELDS];

	*text = (struct wire_text){};
	if (accepted->kind == WIRE_ABSENT || wire_null(accepted))
		return true;
	if (!is_object(accepted))
		return false;
	wire_body(WIRE_NAMES("ballot", "value", "change"), accepted->json, field);
	if (field[VALUE].kind == WIRE_ABSENT)
		return false;
	*text = field[VALUE].json;
	reg->change = wire_true(&field[CHANGE]);
	/* An acceptor can learn the chosen value without having accepted any proposal. */
	if (wire_null(&field[BALLOT]))
		return true;
	return paxos_ballot_parse(&field[BALLOT], &reg->accepted) && reg->accepted.round;
}

bool paxos_payload_parse_accepted(struct paxos_payload *payload, const struct wire_value *accepted,
				  struct paxos_register *reg)
{
	struct wire_text text;

	if (!parse_accepted(accepted, reg, &text))
		return false;
	if (text.p)
		paxos_payload_add_command(payload, text);
	return true;
}

static bool parse_register(struct paxos_payload *payload, struct wire_text object)
{
	enum { INSTANCE, PROMISED, ACCEPTED, CHOSEN, FIELDS };
	struct wire_value field[FIELDS];
	struct paxos_register reg = {};
	struct register_name name;
	struct wire_text text;

	wire_body(WIRE_NAMES("instance", "promised", "accepted", "chosen"), object, field);
	if (!wire_string(&field[INSTANCE], name.text, PAXOS_INSTANCE_BYTES_MAX) || !*name.text)
		return false;
	if (!paxos_ballot_parse_nullable(&field[PROMISED], &reg.promised) || !parse_accepted(&field[ACCEPTED], &reg, &text))
		return false;
	reg.chosen = wire_true(&field[CHOSEN]);
	if (reg.chosen && !text.p)
		return false;
	MUST_RESERVE(payload->registers, payload->register_room, payload->count + 1);
	MUST_RESERVE(payload->names, payload->name_room, payload->count + 1);
	payload->registers[payload->count] = reg;
	payload->names[payload->count] = name;
	paxos_payload_add_command(payload, text);
	return true;
}

bool paxos_payload_parse_registers(struct paxos_payload *payload, const struct wire_value *list)
{
	struct wire_value item;
	struct wire_walk walk;

	assert(payload->count == 0);
	if (!open_list(list, &walk))
		return false;
	while (wire_walk_next(&walk, &item))
		if (!is_object(&item) || !parse_register(payload, item.json))
			return false;
	/* The array of names moves while it grows, so the pointers into it are set last. */
	for (size_t i = 0; i < payload->count; i++)
		payload->registers[i].instance = payload->names[i].text;
	return true;
}
