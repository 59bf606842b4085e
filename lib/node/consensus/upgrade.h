/* upgrade: the versions of the other nodes, and the record that locks out older releases.  upgrade.c has the rules. */
#ifndef NODE_CONSENSUS_UPGRADE_H
#define NODE_CONSENSUS_UPGRADE_H

#include "lib/node/consensus/consensus.h"

/* The state of a rolling upgrade. */
struct upgrade {
	struct peer_version *peer;
	size_t peers;
	uint32_t recorded;              /* the newest version that the log has a record for, or 0 */
	uint64_t poll_due_ns;           /* when the members' versions are checked next */
	bool has_news;                  /* a version has arrived since the last check */
};

/* Polls the members from time to time.  Returns true if all of them understand version 3. */
bool upgrade_is_complete(struct consensus *);
/* Loads a record of the log.  Returns false for a record of another kind. */
bool upgrade_load(struct consensus *, struct wire_text json);
/* Repeats the version record in a new segment. */
void upgrade_record(struct consensus *);

#endif
