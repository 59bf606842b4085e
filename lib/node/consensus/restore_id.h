/* restore_id: the number of a cluster that was created from existing data.  restore_id.c has the rules. */
#ifndef NODE_CONSENSUS_RESTORE_ID_H
#define NODE_CONSENSUS_RESTORE_ID_H

#include "lib/node/consensus/consensus.h"

/* Adopts the id, and appends its record. */
void restore_id_set(struct consensus *, uint64_t id);
/* Repeats the record in a new segment, if the cluster has an id. */
void restore_id_record(struct consensus *);
/* Reads the id from its record.  Returns false for a record of another kind. */
bool restore_id_parse(struct wire_text json, uint64_t *id);

#endif
