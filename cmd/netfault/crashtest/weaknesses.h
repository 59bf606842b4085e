/*
 * weaknesses: reduces the failing states to distinct weaknesses.
 *
 * If a kill fails, the weakness is the call that has made the files unacceptable, and the following points that fail too belong to
 * it.  Otherwise the weakness is one loss: the data, the name or the mode of a file.  A state that has a known loss is no new weakness.
 */
#ifndef CRASHTEST_WEAKNESSES_H
#define CRASHTEST_WEAKNESSES_H

#include "cmd/netfault/crashtest/remedy.h"

/* All zero: no point has been added. */
struct weaknesses {
	struct memory memory;
	struct numbering states, failed_states; /* by id */
	struct numbering passed_contents;       /* by contents_hash, and also by that hash with the point's promises */
	struct numbering passed_files, failed_kills;    /* by files_hash */
	struct numbering known;                 /* the keys of losses and of calls */
	bool last_kill_failed;
	size_t count;
};

struct weakness {
	const struct point_states *states;
	size_t state;
	uint64_t loss_key;              /* of the loss to blame; or 0 */
	struct crash_evidence evidence;
};

/* Adds the next point, and calls `found` for each new weakness. */
void weaknesses_add(struct weaknesses *, const struct execution *, const struct point_states *,
		    void (*found)(void *with, const struct weakness *), void *with);
void weaknesses_release(struct weaknesses *);

#endif
