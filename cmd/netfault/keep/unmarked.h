/*
 * unmarked: recognizes the files of a run that no ledger lists.
 *
 * Versions before 0.6.0 wrote no ledger, and a workload in real time writes none.  Such a run leaves a trace and
 * `node-logs`.  A file is the run's if its name, its format and its time all agree with that run.
 *
 * The user may have compressed or deleted the trace, so the other files can prove the run too.  Version 0.6.0 needed the
 * trace, and its ledger can therefore lie beside the files of such a run.
 */
#ifndef KEEP_UNMARKED_H
#define KEEP_UNMARKED_H

#include "cmd/netfault/keep/listing.h"

#include <stdint.h>

/*
 * Returns the time at which such a run was copied to the directory, or 0 if there is none.  `listed` has the sorted paths
 * of the ledger, and is nullptr without a ledger.
 *
 * Adds to `owned` the files that netfault wrote for that run, and those in directories with the name of one of its nodes.
 * Adds to `edited` the files that have the name of one of the run's records, but may have other contents.
 */
int64_t unmarked_find(const char *directory, const struct listing *listed, struct listing *owned, struct listing *edited);
/* True if a node or client of that run may have written the file.  Its time is the only evidence. */
bool unmarked_is_from_process(const char *directory, int64_t run_ns, const char *path);
/* True if the file is `log` or a file of `node-logs`, and each line has the format that netfault writes there. */
bool unmarked_is_log(const char *directory, const char *path);

#endif
