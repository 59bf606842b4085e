/* findings: describes each weakness, keeps the first damaged state, and prints the verdict. */
#ifndef CRASHTEST_FINDINGS_H
#define CRASHTEST_FINDINGS_H

#include "lib/netfault/crashtest/tree.h"
#include "lib/netfault/crashtest/weaknesses.h"

struct findings {
	const struct workspace *workspace;
	struct file_tree initial, final;        /* before and after a run without a crash */
	uint64_t points, tested, sampled;       /* sampled: tested with only some of their states */
	bool runs_differ;                       /* in their numbers of points */
	struct weaknesses weaknesses;
	struct buf text, ending;
};

void findings_add(struct findings *, const struct execution *, const struct point_states *);
void findings_print(const struct findings *);
void findings_release(struct findings *);

#endif
