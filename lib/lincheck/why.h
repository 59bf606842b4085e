/* why: the sentences that explain a contradiction.  A newline separates the parts of a sentence. */
#ifndef LINCHECK_WHY_H
#define LINCHECK_WHY_H

#include "lib/lincheck/operation.h"

enum { WHY_NAMED = 4 };                 /* members that a sentence lists; it counts the rest */

/* Returns the line by which a sentence refers to the operation: its end, or its start if the outcome is unknown. */
uintmax_t why_line(const struct lin_op *);

/* Explains a register's contradiction.  The culprit is the operation that the sentence is about. */
void why_of_key(struct buf *, const struct history *, const struct judge_contradiction *);
const struct lin_op *why_culprit(const struct history *, const struct judge_contradiction *);

/* Explains a contradiction that counting found.  why_listed returns the members to show: the holders, or else all. */
void why_by_count(struct buf *, const struct history *, const struct judge_contradiction *);
const uint32_t *why_listed(const struct judge_contradiction *, uint32_t *count);

/* Explains a contradiction of transactions.  why_anomaly returns the anomaly's common name, or NULL. */
void why_of_transactions(struct buf *, const struct history *, const struct judge_contradiction *);
bool why_is_cycle(const struct judge_contradiction *);
const char *why_anomaly(const struct history *, const struct judge_contradiction *);

#endif
