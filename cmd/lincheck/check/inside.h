/* inside: declarations shared by the files that run the checkers. */
#ifndef LINCHECK_INSIDE_H
#define LINCHECK_INSIDE_H

#include "lib/base/clock.h"
#include "cmd/lincheck/check/judge.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>

#define NS_PER_S UINT64_C(1000000000)

/* The state of one run of judge(), shared by its threads. */
struct check {
	struct judgement *judgement;
	const struct history *history;
	const struct judge_options *options;
	unsigned jobs;
	pthread_t main;                 /* only this thread reports progress */
	pthread_mutex_t lock;           /* of `judgement` and checker_bytes_max */
	uint32_t *turn;                 /* the keys, in the order in which they are checked */
	_Atomic uint32_t next, done, first_wrong;
	atomic_size_t order_bytes;
	size_t checker_bytes_max;
	bool wrong;
};

/* judge.c */
bool judge_is_late(const struct check *);
/* Reports progress.  True if time is up, or if a key of an earlier turn was found wrong. */
bool judge_must_stop(struct check *, uint32_t turn);
/* Sets `bytes` to one checker's memory limit (0: no limit).  Returns false if no memory is left. */
bool judge_share(const struct check *, size_t *bytes);
/* Returns the time at which the search for a minimal contradiction, or for a weaker level, gives up. */
uint64_t judge_give_up_ns(const struct check *);
/* Adds one checker's statistics.  `by_values` is true if the key was decided without a search. */
void judge_count(struct check *, uint64_t steps, uint64_t configurations_max, size_t bytes_max, bool by_values);
/* Copies `*count` elements into the judgement's memory.  On failure returns NULL and sets `*count` to 0. */
void *judge_keep(struct check *, const void *from, uint32_t *count, size_t size);
#define JUDGE_KEEP(check, from, count) judge_keep(check, from, &(count), sizeof(*(from)))
/* Copies a key's order into the judgement.  Returns JUDGE_MEMORY on failure. */
enum judge_lack judge_keep_order(struct check *, uint32_t turn, const uint32_t *order, uint32_t count);
enum { JUDGE_STEPS = 20000 };           /* between two looks at the clock: some milliseconds */
void judge_progress(struct check *);
/* Records that the history is malformed.  Of several keys, the one with the earliest line is reported. */
void judge_refuse(struct check *, const char *problem, uint64_t line);

/* streams.c: checks the key of this turn, and fills `wrong` if it has an anomaly. */
enum judge_lack judge_stream(struct check *, uint32_t turn, struct judge_contradiction *wrong);

/* transactions.c */
void judge_transactions(struct check *);

#endif
