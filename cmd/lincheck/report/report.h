/* report: prints a judgement as text, as JSON or as a diagram. */
#ifndef LINCHECK_REPORT_REPORT_H
#define LINCHECK_REPORT_REPORT_H

#include "cmd/lincheck/verdict/judgement.h"

#include <stdio.h>

struct judge_source {
	const struct history *history;
	const char *name;               /* of the file; nullptr: there is one alone */
};

/* A verdict in words, with the operations of a contradiction. */
void judge_tell(FILE *, const struct judge_source *, const struct judgement *);
/* A JSON object and a newline; seconds, and how it was decided, if `stats`. */
void judge_json(FILE *, const struct judge_source *, const struct judgement *, bool stats, double seconds);
/* The same figures for people. */
void judge_tell_stats(FILE *, const struct judge_source *, const struct judgement *, double seconds);
/* Returns the explanation as one line, allocated. */
char *judge_why(const struct judge_contradiction *);
/* After a no to JUDGE_STRICT, whether the transactions are serializable: a sentence; nullptr where that is no question. */
const char *judge_weaker(const struct judge_source *, const struct judgement *);
/* The order of the operations that took effect, one JSON object a line. */
void judge_put_order(FILE *, const struct history *, const struct judgement *);
/* The contradiction as a picture. */
void judge_draw(FILE *, const struct history *, const struct judge_contradiction *);

#endif
