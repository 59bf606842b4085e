/*
 * config: configurations, quorums and snapshot headers as JSON (faultline-log(5)).
 *
 *     quorums         {} for majorities, {"quorum1":4,"quorum2":2} or {"grid":[["n1","n2"],...]}
 *     configuration   {"type":"config","voters":[...],"learners":[...],...}
 *     header          {"last_included_index":7,"voters":[...],"learners":[...],...}
 *
 * The writers append to their buffer.  The parsers keep no pointer into their input, and return false if it is invalid.
 */
#ifndef NODE_PAXOS_CODEC_CONFIG_H
#define NODE_PAXOS_CODEC_CONFIG_H

#include "lib/base/json/wire.h"
#include "lib/core/paxos/paxos.h"
#include "lib/node/kit/members.h"

#include <jansson.h>

/* The caller owns the result. */
json_t *paxos_quorums_json(const struct paxos_quorums *);
/* Appends a comma, and then the quorums as a field with this name. */
void paxos_quorums_write(struct buf *, const char *name, const struct paxos_quorums *);
bool paxos_quorums_parse(struct wire_text, struct paxos_quorums *);

/* These convert between the core's configuration and the runtime's list of members. */
void paxos_config_to_members(const struct paxos_config *, struct members *);
void paxos_config_from_members(struct paxos_config *, const struct members *);

void paxos_config_write(struct buf *, const struct paxos_config *);
bool paxos_config_parse(struct wire_text, struct paxos_config *);

/* Appends the fields of a snapshot's first record, without the braces. */
void paxos_header_write(struct buf *, paxos_slot index, const struct paxos_config *);
bool paxos_header_parse(struct wire_text, paxos_slot *index, struct paxos_config *);

#endif
