/* upgrade: the record that locks out the releases without the store's version.  upgrade.c has the rules. */
#ifndef NODE_CONSENSUS_UPGRADE_H
#define NODE_CONSENSUS_UPGRADE_H

#include "lib/node/consensus/consensus.h"

struct upgrade {
	uint64_t recorded;              /* the newest version that the log has a record for, or 0 */
};

/* Loads a record of the log.  Returns false for a record of another kind.  Exits at a version of a later release. */
bool upgrade_load(struct consensus *, struct wire_text json);
/* Repeats the version record in a new segment. */
void upgrade_record(struct consensus *);

#endif
