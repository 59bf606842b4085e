/* versions: the versions that the other members understand.  versions.c has the rules. */
#ifndef NODE_CONSENSUS_VERSIONS_H
#define NODE_CONSENSUS_VERSIONS_H

#include "lib/node/consensus/consensus.h"

struct versions {
	struct peer_version *peer;
	size_t peers;
	bool recorded;                  /* the log has a record of the table */
	bool changed;                   /* the table differs from that record */
	bool received;                  /* a peer has sent its table */
	uint64_t share_due_ns;          /* when consensus_share_versions polls next; 0: it has not run */

	/* For versions_allow_founding */
	uint64_t founding_epoch;        /* the leadership in which this node has asked the initial members */
	uint64_t founding_ns;           /* when it stops waiting for those outside a quorum */

	/* For versions_allow_id */
	uint64_t poll_due_ns;           /* when the members' versions are checked next */
	bool has_news;                  /* a version has arrived since the last check */
};

/* Asks the initial members whose versions are unknown.  Returns true once the leader can choose the first version. */
bool versions_allow_founding(struct consensus *);
/* Polls the members from time to time.  Returns true if all of them understand version 3. */
bool versions_allow_id(struct consensus *);
/* True if a member has stated a version below that of a new cluster, or has replied without one. */
bool versions_has_older_member(struct consensus *);
/* Handles a message of the type `versions`. */
void versions_receive(struct consensus *, const struct wire_line *);
/* Loads a record of the log.  Returns false for a record of another kind. */
bool versions_load(struct consensus *, struct wire_text json);
/* Repeats the record in a new segment. */
void versions_record(struct consensus *);

#endif
