/* inside: what the files of the judge module share. */
#ifndef LINCHECK_INSIDE_H
#define LINCHECK_INSIDE_H

#include "lib/base/clock.h"
#include "lib/lincheck/judge.h"

#include <pthread.h>
#include <stdatomic.h>

#define NS_PER_S UINT64_C(1000000000)

/* While it is judged. */
struct court {
	struct judgement *judgement;
	const struct history *history;
	const struct judge_options *options;
	unsigned jobs;
	pthread_t main;                 /* which alone tells of progress */
	pthread_mutex_t lock;           /* of `judgement` and checker_bytes_max */
	uint32_t *turn;                 /* keys in their order */
	uint32_t *place;                /* of a key in it */
	_Atomic uint32_t next, done, first_wrong;
	atomic_size_t order_bytes;
	size_t checker_bytes_max;
	bool wrong;
};

/* judge.c */
bool judge_is_late(const struct court *);
/* Reports progress.  True if time is up, or if a key of an earlier turn was found wrong. */
bool judge_must_stop(struct court *, uint32_t turn);
/* The memory that a checker may have, 0 for no limit; false: there is none left. */
bool judge_share(const struct court *, size_t *bytes);
/* Returns the time at which the search for a minimal contradiction, or for a weaker level, gives up. */
uint64_t judge_patience_ns(const struct court *);
/* How a key was decided.  by_values: not by search. */
void judge_count(struct court *, uint64_t steps, uint64_t configurations_max, size_t bytes_max, bool by_values);
/* Copies `*count` elements into the judgement's memory.  On failure returns NULL and sets `*count` to 0. */
void *judge_keep(struct court *, const void *from, uint32_t *count, size_t size);
#define JUDGE_KEEP(court, from, count) judge_keep(court, from, &(count), sizeof(*(from)))
/* Copies it; what there was not enough of. */
enum judge_lack judge_keep_order(struct court *, uint32_t turn, const uint32_t *order, uint32_t count);
enum { JUDGE_STEPS = 20000 };           /* between two looks at the clock: some milliseconds */
void judge_progress(struct court *);

/* transactions.c */
void judge_transactions(struct court *);

/* order.c: the first fields of an operation's JSON object; and whole objects. */
void judge_put_begin(FILE *, uint64_t called, uint64_t returned, const char *process);
void judge_put_operation(FILE *, const struct history *, uint32_t key, uint32_t i);
void judge_put_transaction(FILE *, const struct history *, uint32_t key, uint32_t i);

#endif
