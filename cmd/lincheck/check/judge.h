/*
 * judge: a history's keys, or its transactions, through the checkers: several at once, until time or memory are used up.
 *
 * Keys with few operations come first, so that a quick no comes early; the key that is reported does not depend on the
 * number of threads.  If all keys are wanted, the contradictions are sorted by their last lines.
 *
 * Ownership: the history is the caller's and is needed until judge_release.
 */
#ifndef LINCHECK_JUDGE_H
#define LINCHECK_JUDGE_H

#include "cmd/lincheck/verdict/judgement.h"

enum { JUDGE_JOBS_MAX = 256 };

struct judge_options {
	const char *model;              /* what each key is: a name, or a command; nullptr: a register */
	const char *initial;            /* what an object is at the beginning, as JSON; nullptr: empty, or 0 */
	enum judge_level level;
	uint64_t deadline_ns;           /* of the monotonic clock; 0: none */
	size_t memory_max;              /* of the history and all that judges it; 0: no limit */
	unsigned jobs;                  /* keys at once, 1 to JUDGE_JOBS_MAX: each has its share of the memory */
	bool all;                       /* go on after the first key that is not right */
	bool want_order;
	bool one_key;
	uint32_t key;                   /* that one */
	void (*progress)(uint32_t done, uint32_t keys);         /* now and then; nullptr: nobody wants to know */
};

/* The history has ended. */
void judge(struct judgement *, const struct history *, const struct judge_options *);
void judge_release(struct judgement *);

#endif
