/*
 * paxos_codec: the messages and configurations between Paxos nodes as JSON (faultline-protocol(7)).
 *
 * A body is read into struct paxos_message and a list of values whose texts are slices of it; nothing is kept.
 */
#ifndef NODE_PAXOS_CODEC_H
#define NODE_PAXOS_CODEC_H

#include "lib/base/json/wire.h"
#include "lib/core/kit/memory.h"
#include "lib/core/paxos/paxos.h"

#include <jansson.h>

/* A register of a sync_ok. */
struct parsed_register {
	char instance[PAXOS_INSTANCE_BYTES_MAX + 1];
	struct paxos_register is;
};

/* What a message has besides its plain members: values and their texts, in arrays that grow. */
struct paxos_payload {
	char instance[PAXOS_INSTANCE_BYTES_MAX + 1], after[PAXOS_INSTANCE_BYTES_MAX + 1];
	struct parsed_register *reg;          /* register i has text i */
	struct paxos_register *registers;
	size_t regs, reg_room, register_room;
	struct paxos_value *value;
	struct wire_text *text;
	size_t count, room, text_room;
	struct memory configs;          /* that values point to */
};

void paxos_payload_release(struct paxos_payload *);
/* Empties it, then adds one by one: commands of clients, which are no configurations; or whatever is in the log. */
void paxos_payload_clear(struct paxos_payload *);
struct paxos_value *paxos_payload_add_command(struct paxos_payload *, struct wire_text);
struct paxos_value *paxos_payload_add(struct paxos_payload *, struct wire_text);

struct paxos_parser;
struct paxos_parser *paxos_parser_new(void);
void paxos_parser_free(struct paxos_parser *);

/* The types of messages, from 0 on; NULL behind the last. */
const char *paxos_type_name(unsigned i);

/* False: the type is none of Paxos's.  *why: a field is missing or wrong.  `data`: of a chunk. */
bool paxos_body_parse(const struct paxos_parser *, const struct wire_line *, struct paxos_message *, struct paxos_payload *,
		     struct wire_value *data, const char **why);

/* The members of a message's body but the texts, `data` and `done`, from "type" on. */
void paxos_body_write(struct buf *, const struct paxos_message *);

/* `[2,"n1"]`, null for round 0; and back, false if it is none. */
void paxos_ballot_write(struct buf *, const struct paxos_ballot *);
bool paxos_ballot_parse(const struct wire_value *, struct paxos_ballot *);

/* `{"type":"config","voters":[...],"learners":[...]}`; the two lists alone; and back: false if it is none. */
void paxos_config_write(struct buf *, const struct paxos_config *);
void paxos_config_write_fields(struct buf *, const struct paxos_config *);
bool paxos_config_parse(struct wire_text value, struct paxos_config *);

/* `{}` for majorities, `{"quorum1":4,"quorum2":2}` or `{"grid":[["n1","n2"],...]}`; and back: false if it is none. */
json_t *paxos_quorums_json(const struct paxos_quorums *);
void paxos_quorums_write(struct buf *, const char *field, const struct paxos_quorums *);       /* after a comma */
bool paxos_quorums_parse(struct wire_text, struct paxos_quorums *);

#endif
