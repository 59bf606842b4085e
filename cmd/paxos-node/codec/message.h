/*
 * message: the messages between Paxos nodes as JSON (faultline-messages(7)).
 *
 * One table lists the fields of each type, for both the parser and the writer.  A message with an `instance` is about that
 * register.  A field that applies only with an instance, or only without one, is otherwise neither parsed nor written.
 */
#ifndef NODE_PAXOS_CODEC_MESSAGE_H
#define NODE_PAXOS_CODEC_MESSAGE_H

#include "cmd/paxos-node/codec/payload.h"

/* A parser has the prepared field names of every type.  Parsing does not change it. */
struct paxos_parser;
struct paxos_parser *paxos_parser_new(void);
void paxos_parser_free(struct paxos_parser *);

/* Returns the name of an enum paxos_message_type, or nullptr for a number after the last type. */
const char *paxos_type_name(unsigned type);

/*
 * Returns false if Paxos has no message of the line's type.  Sets *why if a field is missing or invalid.
 * The message points into the payload.  The payload and `chunk`, which is set for install_snapshot, point into the line.
 */
bool paxos_body_parse(const struct paxos_parser *, const struct wire_line *, struct paxos_message *, struct paxos_payload *,
		      struct wire_value *chunk, const char **why);

/* Appends the fields of the body, starting with "type".  The caller adds the values, or a chunk's `data` and `done`. */
void paxos_body_write(struct buf *, const struct paxos_message *);

#endif
