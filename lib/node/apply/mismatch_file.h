/*
 * mismatch_file: stores what a node knows about replicas that differ, so that a restart does not make them trusted again.
 *
 * The file `mismatches` in the data directory has one record, and exists only once there has been a mismatch:
 *
 *     CRC {"cluster_id":7203,"answers_differed":false,"outvoted":[3,5177310042]}
 *
 * `outvoted` is the list of outvoted.h.  `answers_differed` is true if a --machine program has ever given another reply than the
 * leader's (external/checks.h).  The record is not in the log, because the previous release refuses unknown records, and ignores
 * unknown files.  A worker replaces the file atomically.  Nothing waits for that, because the peers store the list too.
 *
 * The record describes the log beside it.  So it is discarded if the log is empty, or belongs to another cluster.
 */
#ifndef NODE_APPLY_MISMATCH_FILE_H
#define NODE_APPLY_MISMATCH_FILE_H

#include "lib/node/apply/apply.h"

struct mismatch_file {
	bool answers_differed;
	bool is_outdated;               /* the file has to be written again */
	bool is_writing;                /* a worker owns `line` and `error` */
	struct buf line;
	int error;                      /* the errno of the last attempt, or 0 */
	uint64_t retry_ns;              /* after a failure; 0: the last attempt has succeeded */
};

/* Call it once the log is loaded. */
void mismatch_file_load(struct apply *);
void mismatch_file_turn(struct apply *);

#endif
