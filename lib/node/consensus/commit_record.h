/* commit_record: the commit index in the log, and whether the applied state may be served as stale. */
#ifndef NODE_CONSENSUS_COMMIT_RECORD_H
#define NODE_CONSENSUS_COMMIT_RECORD_H

#include "lib/node/consensus/consensus.h"

struct commit_record {
	uint64_t commit;                /* as of the last step, or as loaded */
	uint64_t stored, stored_ns;     /* the index in the last record, and when that record was appended */
	uint64_t due_ns;                /* when a greater index is stored even if that needs a flush; 0: there is none */
	uint64_t loaded_last;           /* the last entry of the log at the start */
	uint64_t floor;                 /* the state is recent once this index is applied */
	bool tracking;                  /* the commit index is recent, so it may be stored and `floor` is final */
	bool alone;                     /* the cluster has one member */
	bool started;                   /* the core has made a step */
};

/* Loads a record of the log, and returns true if it is a commit record.  Call it for each record of the protocol. */
bool commit_record_load(struct consensus *, struct wire_text json);
/* Call at the end of the log.  Passes the stored index to the protocol. */
void commit_record_loaded(struct consensus *);
/* Call after each step of the core. */
void commit_record_step(struct consensus *, const struct progress *);
/* Appends the current commit index, if it is new or if `repeat` is set. */
void commit_record_write(struct consensus *, bool repeat);
/* Returns the time at which a step is due, or UINT64_MAX. */
uint64_t commit_record_deadline(const struct consensus *);

#endif
