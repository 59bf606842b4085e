/* findings: describes each weakness, keeps the first damaged state, and prints the verdict. */
#ifndef CRASHTEST_FINDINGS_H
#define CRASHTEST_FINDINGS_H

#include "lib/base/err.h"
#include "cmd/netfault/crashtest/tree.h"
#include "cmd/netfault/crashtest/weaknesses.h"

struct findings {
	const struct workspace *workspace;
	struct file_tree initial, final;        /* before and after a run without a crash */
	uint64_t points, tested, sampled;       /* sampled: tested with only some of their states */
	const char *outside;                    /* a file that the program has changed elsewhere; or nullptr */
	const char *changed_by_setup;           /* a file that a background process of the setup has changed; or nullptr */
	bool left_background;
	unsigned gaps;                          /* from unsynced_gaps */
	bool runs_differ;                       /* in their numbers of points */
	struct weaknesses weaknesses;
	struct buf refusals, text, ending;
};

void findings_add(struct findings *, const struct execution *, const struct point_states *);
/* Takes the lines of unsynced_read_refusals. */
void findings_add_refusals(struct findings *, const struct buf *lines);
/* Forgets the results of findings_add.  No weakness may have been found. */
void findings_forget_points(struct findings *);
/* Returns the exit status. */
enum exit_status findings_print(const struct findings *);
void findings_release(struct findings *);

#endif
