/*
 * payload: the values of one message or one batch of commands.
 *
 * The core sees only a value's size and, if it is a configuration, its members.  The core's output then refers to a value
 * by position, and the driver finds its text here.
 *
 * Invariant: text[i] belongs to value[i], and in a sync_ok to registers[i].  The texts are borrowed from the input.
 */
#ifndef NODE_PAXOS_CODEC_PAYLOAD_H
#define NODE_PAXOS_CODEC_PAYLOAD_H

#include "lib/base/json/wire.h"
#include "lib/core/kit/memory.h"
#include "lib/core/paxos/paxos.h"

struct register_name {
	char text[PAXOS_INSTANCE_BYTES_MAX + 1];
};

/* A zeroed payload is empty. */
struct paxos_payload {
	size_t count;
	struct paxos_value *value;
	struct wire_text *text;
	struct paxos_register *registers;
	struct register_name *names;            /* registers[i].instance points to names[i] */
	size_t value_room, text_room, register_room, name_room;
	struct register_name instance, after;   /* the message's fields of these names point here */
	struct memory configs;                  /* owns every value[i].config */
};

void paxos_payload_clear(struct paxos_payload *);
void paxos_payload_release(struct paxos_payload *);

/* Adds a value from a client, which is never treated as a configuration.  The result is valid until the next addition. */
struct paxos_value *paxos_payload_add_command(struct paxos_payload *, struct wire_text);
/* Adds a value from a log, which may be a configuration. */
struct paxos_value *paxos_payload_add(struct paxos_payload *, struct wire_text);

/* Each of these adds the values in one field of a message, and returns false if the field is invalid. */

/* The field is [VALUE,...]. */
bool paxos_payload_parse_values(struct paxos_payload *, const struct wire_value *);
/* The field is [{slot, ballot, value},...]. */
bool paxos_payload_parse_entries(struct paxos_payload *, const struct wire_value *);
/* The field is a register's accepted proposal: {ballot, value, change} or null. */
bool paxos_payload_parse_accepted(struct paxos_payload *, const struct wire_value *, struct paxos_register *);
/* The field is [{instance, promised, accepted, chosen},...].  The payload must be empty. */
bool paxos_payload_parse_registers(struct paxos_payload *, const struct wire_value *);

#endif
