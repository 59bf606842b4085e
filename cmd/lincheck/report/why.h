/* why: the sentences that explain a contradiction.  A newline separates the parts of a sentence. */
#ifndef LINCHECK_WHY_H
#define LINCHECK_WHY_H

#include "cmd/lincheck/verdict/operation.h"

enum { WHY_NAMED = 4 };                 /* members that a sentence lists; it counts the rest */

/* The anomalies that several kinds of object share.  lincheck(1) defines all names. */
#define WHY_STALE_READ "stale read"
#define WHY_LOST_UPDATE "lost update"
#define WHY_FUTURE_READ "future read"
#define WHY_NEVER_WRITTEN "read of a value that was never written"

/* Names a read of an older state than an earlier read saw, given the processes of the two reads. */
const char *why_went_back(const char *first, const char *second);

/* Explains a register's contradiction, and sets its anomaly and its culprit. */
void why_of_key(struct buf *, const struct history *, struct judge_contradiction *);

/* Explains a contradiction that counting found.  why_listed returns the members to show: the holders, or else all. */
void why_by_count(struct buf *, const struct history *, struct judge_contradiction *);
const uint32_t *why_listed(const struct judge_contradiction *, uint32_t *count);

/* Explains a contradiction of transactions.  why_anomaly returns the name for people, or nullptr if none is proved. */
void why_of_transactions(struct buf *, const struct history *, const struct judge_contradiction *);
bool why_is_cycle(const struct judge_contradiction *);
const char *why_anomaly(const struct history *, const struct judge_contradiction *);
const char *why_proved(const struct history *, const struct judge_contradiction *);     /* the name in JSON */

#endif
