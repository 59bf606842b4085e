/* identity: the random id that keeps the nodes of different clusters apart.  identity.c has the rules. */
#ifndef NODE_CONSENSUS_IDENTITY_H
#define NODE_CONSENSUS_IDENTITY_H

#include "lib/node/consensus/consensus.h"

/* The id itself is the view's cluster_id. */
struct identity {
	uint64_t inherited;             /* the entries up to this index come from a former cluster */
	bool recorded;                  /* the log has a record of the id and of `inherited` */
	uint64_t snapshot_label;        /* of the snapshot that the start has loaded; see lib/format/log/origin.h */
	uint64_t proposed_epoch;        /* the last epoch in which this node proposed an id */
	struct { uint64_t id, index, target; } jump;    /* the loaded entry that makes the indexes jump, or zeros */

	/* These belong to admit.c. */
	uint64_t nonce;                 /* sent to a peer with another id, which proves that it is alive by echoing it */
	uint64_t live_id;               /* the cluster id in the last such echo */
	uint64_t suspect_ns;            /* when a peer whose id is still unconfirmed is reported; 0: there is none */
	uint64_t warn_ns;               /* the earliest time for the next warning about another cluster */
};

/* Adopts an id, or IDENTITY_FOUNDING or IDENTITY_NONE. */
void identity_set(struct consensus *, uint64_t id);
/* Makes the directory that of a new cluster, which inherits the entries up to this index. */
void identity_found(struct consensus *, uint64_t inherited);
/* Parse or load a record of the log.  They return false for a record of another kind. */
bool identity_parse(struct wire_text json, uint64_t *id, uint64_t *inherited);
bool identity_load(struct consensus *, struct wire_text json);
/* Repeats the record in a new segment. */
void identity_record(struct consensus *);
/* Call it once the log is loaded. */
bool identity_owns_loaded_snapshot(const struct consensus *);
/* Returns the id that an entry proposes, or 0 for an entry of another kind. */
uint64_t identity_of_entry(struct consensus *, uint64_t index);

/* Handles a message of the type `identity` (admit.c). */
void identity_receive(struct consensus *, const struct wire_line *);

#endif
