/*
 * leftovers: notices values that this run did not write, such as those of an earlier run.
 *
 * lincheck assumes that a history has all operations on its keys, so such a value makes it reject a correct store.
 * The check looks only at the replies of the workload.  It sends nothing and leaves the history as it is.
 */
#ifndef KVLOAD_LEFTOVERS_H
#define KVLOAD_LEFTOVERS_H

#include "cmd/kvload/answer.h"
#include "cmd/kvload/load.h"

struct leftovers {
	uint8_t *changes;               /* by key: the changes that have started, up to 2; nullptr: nothing is checked */
	uint64_t least, most;           /* the range of the numbers that those changes write */
	bool found;
};

void leftovers_init(struct leftovers *, const struct load_options *);
void leftovers_release(struct leftovers *);

/* Notes an operation that starts. */
void leftovers_start(struct leftovers *, const struct op *);
/* Checks the final reply to an operation. */
void leftovers_check(struct leftovers *, const struct op *, const struct answer *);

#endif
