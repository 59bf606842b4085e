/*
 * entry: ballots and accepted slots as JSON.  Log records and promises use the same forms.
 *
 *     ballot   [2,"n1"], or null for round 0
 *     entry    {"slot":7,"ballot":[2,"n1"],"value":{...}}
 *
 * An entry's value is its last field, so that it can be written and located without being parsed.
 */
#ifndef NODE_PAXOS_CODEC_ENTRY_H
#define NODE_PAXOS_CODEC_ENTRY_H

#include "lib/base/json/wire.h"
#include "lib/core/paxos/paxos.h"

void paxos_ballot_write(struct buf *, const struct paxos_ballot *);
/* Returns false for anything but a ballot, including null. */
bool paxos_ballot_parse(const struct wire_value *, struct paxos_ballot *);
/* Also accepts null, which leaves the ballot unchanged. */
bool paxos_ballot_parse_nullable(const struct wire_value *, struct paxos_ballot *);

/* Appends the start of an entry.  The caller adds the value and the closing brace. */
void paxos_entry_write_prefix(struct buf *, paxos_slot, const struct paxos_ballot *);
/* Returns false if the record is not an entry.  `value` points into `json`. */
bool paxos_entry_parse(struct wire_text json, paxos_slot *, struct paxos_ballot *, struct wire_text *value);

#endif
