/* See message.h. */
#include "cmd/paxos-node/codec/message.h"
#include "lib/base/err.h"
#include "cmd/paxos-node/codec/entry.h"

#include <stddef.h>
#include <stdlib.h>

enum { TYPES = PAXOS_SYNC_OK + 1 };

enum field_kind {
	END,
	BALLOT,
	NULLABLE_BALLOT,                /* round 0 is written as null */
	OPTIONAL_BALLOT,                /* round 0 is omitted */
	NAME,                           /* the name of a register */
	NUMBER,
	OPTIONAL,                       /* a number; 0 is omitted */
	COUNT,                          /* as OPTIONAL, but stored in 32 bits */
	FLAG,                           /* false is omitted */
	/* The caller of paxos_body_write writes the remaining kinds.  payload.h has their forms. */
	VALUES,
	ENTRIES,
	VALUE,
	ACCEPTED,
	REGISTERS,
	CHUNK,
	CHUNK_FLAG,
};

/* A field applies to messages without an instance, with one, or to both. */
enum scope { LOG = 1, REGISTER = 2, BOTH = LOG | REGISTER };

struct field {
	const char *name;
	enum field_kind kind;
	enum scope scope;
	size_t offset;                  /* in struct paxos_message */
};

struct layout {
	const char *type;
	struct field field[WIRE_FIELDS_MAX + 1];
};

#define AT(member) offsetof(struct paxos_message, member)
#define BALLOT_FIELD { "ballot", BALLOT, BOTH, AT(ballot) }
#define INSTANCE_FIELD { "instance", NAME, REGISTER, AT(instance) }
#define SENDER_FIELDS { "epoch", OPTIONAL, BOTH, AT(epoch) }, { "incarnation", OPTIONAL, BOTH, AT(incarnation) }
#define OPTION_FIELDS { "quorums", OPTIONAL, LOG, AT(quorums) }, { "abstains", FLAG, LOG, AT(abstains) }

static const struct layout layouts[TYPES] = {
	[PAXOS_PREPARE] = { "prepare", {
		BALLOT_FIELD,
		INSTANCE_FIELD,
		{ "from", NUMBER, LOG, AT(from) },
		{ "slot", OPTIONAL, LOG, AT(slot) },
		{ "pre", FLAG, LOG, AT(pre) },
		{ "transfer", FLAG, LOG, AT(transfer) },
		{ "promised", OPTIONAL_BALLOT, LOG, AT(promised) },
		{ "has", OPTIONAL, LOG, AT(has) },
		{ "in", OPTIONAL_BALLOT, LOG, AT(has_in) },
		SENDER_FIELDS,
	} },
	[PAXOS_PROMISE] = { "promise", {
		BALLOT_FIELD,
		INSTANCE_FIELD,
		{ "from", NUMBER, LOG, AT(from) },
		{ "chosen", NUMBER, LOG, AT(upto) },
		{ "pre", FLAG, LOG, AT(pre) },
		{ "more", FLAG, LOG, AT(more) },
		{ "learner", FLAG, BOTH, AT(learner) },
		SENDER_FIELDS,
		{ "accepted", ENTRIES, LOG, 0 },
		{ "accepted", ACCEPTED, REGISTER, 0 },
	} },
	[PAXOS_ACCEPT] = { "accept", {
		BALLOT_FIELD,
		INSTANCE_FIELD,
		{ "slot", NUMBER, LOG, AT(slot) },
		{ "from", OPTIONAL, LOG, AT(from) },
		{ "upto", OPTIONAL, LOG, AT(upto) },
		{ "in", OPTIONAL_BALLOT, LOG, AT(has_in) },
		{ "change", FLAG, REGISTER, AT(change) },
		SENDER_FIELDS,
		{ "values", VALUES, LOG, 0 },
		{ "value", VALUE, REGISTER, 0 },
	} },
	[PAXOS_ACCEPTED] = { "accepted", {
		BALLOT_FIELD,
		INSTANCE_FIELD,
		{ "slot", OPTIONAL, LOG, AT(slot) },
		{ "count", COUNT, LOG, AT(count) },
		{ "chosen", OPTIONAL, LOG, AT(upto) },
		{ "round", OPTIONAL, LOG, AT(round) },
		{ "learner", FLAG, BOTH, AT(learner) },
		{ "passive", FLAG, LOG, AT(passive) },
		SENDER_FIELDS,
		OPTION_FIELDS,
	} },
	[PAXOS_NACK] = { "nack", {
		BALLOT_FIELD,
		{ "promised", NULLABLE_BALLOT, BOTH, AT(promised) },
		INSTANCE_FIELD,
		{ "from", OPTIONAL, LOG, AT(from) },
		{ "slot", OPTIONAL, LOG, AT(slot) },
		{ "chosen", OPTIONAL, LOG, AT(upto) },
		{ "pre", FLAG, LOG, AT(pre) },
		{ "passive", FLAG, LOG, AT(passive) },
		SENDER_FIELDS,
	} },
	[PAXOS_CHOSEN] = { "chosen", {
		{ "ballot", BALLOT, LOG, AT(ballot) },
		INSTANCE_FIELD,
		{ "upto", NUMBER, LOG, AT(upto) },
		{ "round", OPTIONAL, LOG, AT(round) },
		{ "change", FLAG, REGISTER, AT(change) },
		SENDER_FIELDS,
		{ "value", VALUE, REGISTER, 0 },
	} },
	[PAXOS_CATCHUP] = { "catchup", {
		{ "from", NUMBER, LOG, AT(from) },
	} },
	[PAXOS_CHOSEN_VALUES] = { "chosen_values", {
		BALLOT_FIELD,
		{ "from", NUMBER, LOG, AT(from) },
		{ "upto", OPTIONAL, LOG, AT(upto) },
		{ "values", VALUES, LOG, 0 },
	} },
	[PAXOS_INSTALL_SNAPSHOT] = { "install_snapshot", {
		BALLOT_FIELD,
		{ "last_included_index", NUMBER, LOG, AT(last_included_index) },
		{ "offset", NUMBER, LOG, AT(offset) },
		{ "data", CHUNK, LOG, 0 },
		{ "done", CHUNK_FLAG, LOG, AT(done) },
	} },
	[PAXOS_INSTALL_SNAPSHOT_OK] = { "install_snapshot_ok", {
		{ "last_included_index", NUMBER, LOG, AT(last_included_index) },
		{ "offset", NUMBER, LOG, AT(offset) },
	} },
	[PAXOS_PREPARE_NOW] = { "prepare_now", {
		BALLOT_FIELD,
	} },
	[PAXOS_HELLO] = { "hello", {
		{ "known", FLAG, LOG, AT(known) },
		{ "incarnation", OPTIONAL, LOG, AT(incarnation) },
		{ "nonce", OPTIONAL, LOG, AT(nonce) },
	} },
	[PAXOS_HELLO_OK] = { "hello_ok", {
		{ "asked", OPTIONAL, LOG, AT(round) },
		{ "fresh", FLAG, LOG, AT(fresh) },
		{ "unsure", FLAG, LOG, AT(unsure) },
		{ "forgot", FLAG, LOG, AT(forgot) },
		{ "known", FLAG, LOG, AT(known) },
		{ "stranger", FLAG, LOG, AT(stranger) },
		{ "nonce", OPTIONAL, LOG, AT(nonce) },
		{ "incarnation", OPTIONAL, LOG, AT(incarnation) },
		OPTION_FIELDS,
	} },
	[PAXOS_SYNC] = { "sync", {
		{ "epoch", OPTIONAL, LOG, AT(epoch) },
		{ "after", NAME, LOG, AT(after) },
		{ "nonce", OPTIONAL, LOG, AT(round) },
		{ "probe", FLAG, LOG, AT(probe) },
	} },
	[PAXOS_SYNC_OK] = { "sync_ok", {
		{ "epoch", OPTIONAL, LOG, AT(epoch) },
		{ "after", NAME, LOG, AT(after) },
		{ "more", FLAG, LOG, AT(more) },
		{ "complete", FLAG, LOG, AT(complete) },
		{ "known", FLAG, LOG, AT(known) },
		{ "learner", FLAG, LOG, AT(learner) },
		{ "digest", OPTIONAL, LOG, AT(digest) },
		{ "nonce", OPTIONAL, LOG, AT(round) },
		{ "summary", OPTIONAL, LOG, AT(summary) },
		{ "incarnation", OPTIONAL, LOG, AT(incarnation) },
		{ "registers", REGISTERS, LOG, 0 },
	} },
};

struct paxos_parser {
	struct wire_names *names[TYPES];
	uint8_t name_index[TYPES][WIRE_FIELDS_MAX];     /* by field; two fields of different scopes may share a name */
};

const char *paxos_type_name(unsigned type)
{
	return type < TYPES ? layouts[type].type : nullptr;
}

static void prepare_names(struct paxos_parser *parser, int type)
{
	const struct field *field = layouts[type].field;
	const char *names[WIRE_FIELDS_MAX + 1];
	uint8_t count = 0;

	for (size_t i = 0; field[i].kind != END; i++) {
		uint8_t index = 0;

		while (index < count && strcmp(names[index], field[i].name) != 0)
			index++;
		if (index == count)
			names[count++] = field[i].name;
		parser->name_index[type][i] = index;
	}
	names[count] = nullptr;
	parser->names[type] = wire_names_new(names);
}

struct paxos_parser *paxos_parser_new(void)
{
	struct paxos_parser *parser = must_calloc(1, sizeof(*parser));

	for (int type = 0; type < TYPES; type++)
		prepare_names(parser, type);
	return parser;
}

void paxos_parser_free(struct paxos_parser *parser)
{
	for (int type = 0; type < TYPES; type++)
		wire_names_free(parser->names[type]);
	free(parser);
}

/* --- Parsing --- */

static bool parse_name(const struct wire_value *value, struct register_name *storage, const char **name)
{
	*name = storage->text;
	return wire_string(value, storage->text, PAXOS_INSTANCE_BYTES_MAX);
}

static bool parse_optional(const struct wire_value *value, uint64_t *number)
{
	return value->kind == WIRE_ABSENT || wire_u64(value, number) || wire_null(value);
}

/* A count beyond 32 bits stays 0, and so acknowledges nothing. */
static bool parse_count(const struct wire_value *value, uint32_t *count)
{
	uint64_t number = 0;

	if (!parse_optional(value, &number))
		return false;
	if (number <= UINT32_MAX)
		*count = (uint32_t)number;
	return true;
}

static bool parse_field(const struct field *field, const struct wire_value *value, struct paxos_message *m,
			struct paxos_payload *payload, struct wire_value *chunk)
{
	void *target = (char *)m + field->offset;

	switch (field->kind) {
	case BALLOT:
		return paxos_ballot_parse(value, target);
	case NULLABLE_BALLOT:
		return paxos_ballot_parse_nullable(value, target);
	case OPTIONAL_BALLOT:
		return value->kind == WIRE_ABSENT || paxos_ballot_parse_nullable(value, target);
	case NAME:
		if (field->offset == AT(after))
			return parse_name(value, &payload->after, target);
		return parse_name(value, &payload->instance, target);
	case NUMBER:
		return wire_u64(value, target);
	case OPTIONAL:
		return parse_optional(value, target);
	case COUNT:
		return parse_count(value, target);
	case FLAG:
	case CHUNK_FLAG:
		*(bool *)target = wire_true(value);
		return value->kind == WIRE_ABSENT || value->kind == WIRE_OTHER;
	case VALUES:
		return paxos_payload_parse_values(payload, value);
	case ENTRIES:
		return paxos_payload_parse_entries(payload, value);
	case VALUE:
		if (value->kind == WIRE_ABSENT)
			return false;
		paxos_payload_add_command(payload, value->json);
		return true;
	case ACCEPTED:
		return paxos_payload_parse_accepted(payload, value, &m->accepted);
	case REGISTERS:
		return paxos_payload_parse_registers(payload, value);
	case CHUNK:
		*chunk = *value;
		return value->kind == WIRE_STRING;
	case END:
		break;
	}
	return false;
}

static bool parse_fields(const struct paxos_parser *parser, const struct wire_line *line, struct paxos_message *m,
			 struct paxos_payload *payload, struct wire_value *chunk)
{
	const struct field *field = layouts[m->type].field;
	const uint8_t *name_index = parser->name_index[m->type];
	struct wire_value value[WIRE_FIELDS_MAX];
	enum scope scope = LOG;

	wire_line_body(parser->names[m->type], line, value);
	for (size_t i = 0; field[i].kind != END; i++)
		if (field[i].offset == AT(instance) && value[name_index[i]].kind != WIRE_ABSENT)
			scope = REGISTER;
	for (size_t i = 0; field[i].kind != END; i++)
		if ((field[i].scope & scope) && !parse_field(&field[i], &value[name_index[i]], m, payload, chunk))
			return false;
	/* Only `accepted` counts values that it does not carry. */
	if (m->type != PAXOS_ACCEPTED)
		m->count = (uint32_t)payload->count;
	m->values = payload->value;
	m->registers = payload->registers;
	return scope == LOG || *payload->instance.text;
}

bool paxos_body_parse(const struct paxos_parser *parser, const struct wire_line *line, struct paxos_message *m,
		      struct paxos_payload *payload, struct wire_value *chunk, const char **why)
{
	int type = 0;

	while (type < TYPES && !wire_text_is(line->type, layouts[type].type))
		type++;
	if (type == TYPES)
		return false;
	*m = (struct paxos_message){ .type = (enum paxos_message_type)type };
	memcpy(m->peer, line->src.p, line->src.len);
	paxos_payload_clear(payload);
	if (!parse_fields(parser, line, m, payload, chunk))
		*why = "a field of this message is missing or invalid";
	return true;
}

/* --- Writing --- */

static void write_key(struct buf *b, const struct field *field)
{
	buf_puts(b, ",\"");
	buf_puts(b, field->name);
	buf_puts(b, "\":");
}

static void write_ballot(struct buf *b, const struct field *field, const struct paxos_ballot *ballot)
{
	if (field->kind == OPTIONAL_BALLOT && !ballot->round)
		return;
	write_key(b, field);
	paxos_ballot_write(b, ballot);
}

static void write_name(struct buf *b, const struct field *field, const char *name)
{
	if (!name)
		name = "";
	write_key(b, field);
	wire_put_string(b, name, strlen(name));
}

static void write_number(struct buf *b, const struct field *field, uint64_t number)
{
	if (field->kind != NUMBER && !number)
		return;
	write_key(b, field);
	buf_u64(b, number);
}

static void write_field(struct buf *b, const struct field *field, const struct paxos_message *m)
{
	const void *source = (const char *)m + field->offset;

	switch (field->kind) {
	case BALLOT:
	case NULLABLE_BALLOT:
	case OPTIONAL_BALLOT:
		write_ballot(b, field, source);
		break;
	case NAME:
		write_name(b, field, *(const char *const *)source);
		break;
	case NUMBER:
	case OPTIONAL:
		write_number(b, field, *(const uint64_t *)source);
		break;
	case COUNT:
		write_number(b, field, *(const uint32_t *)source);
		break;
	case FLAG:
		if (*(const bool *)source) {
			write_key(b, field);
			buf_puts(b, "true");
		}
		break;
	case VALUES:
	case ENTRIES:
	case VALUE:
	case ACCEPTED:
	case REGISTERS:
	case CHUNK:
	case CHUNK_FLAG:
	case END:
		break;
	}
}

void paxos_body_write(struct buf *b, const struct paxos_message *m)
{
	const struct layout *layout = &layouts[m->type];
	enum scope scope = m->instance ? REGISTER : LOG;

	buf_puts(b, "\"type\":\"");
	buf_puts(b, layout->type);
	buf_putc(b, '"');
	for (const struct field *field = layout->field; field->kind != END; field++)
		if (field->scope & scope)
			write_field(b, field, m);
}
