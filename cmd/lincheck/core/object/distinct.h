/*
 * distinct: checks a queue, stack or set history for linearizability if no value is put twice.  Pure, O(n log n).
 *
 * With distinct values, each take or read identifies its put, and each value is present for one interval.  These
 * intervals decide the verdict (distinct_queue.c, distinct_stack.c, distinct_set.c).  If they do not, the result is
 * DISTINCT_NOT, and the history has to be searched.
 *
 * A call that drains a queue is given as consecutive operations with the same `called`.  They take effect in that
 * order, and only the last can have found the queue empty.
 *
 * An operation of unknown outcome may or may not have happened.  Such a dequeue or pop may have taken any value.
 *
 * Ownership: the operations are the caller's and are not kept.  The caller frees a result with distinct_release.
 */
#ifndef OBJECT_DISTINCT_H
#define OBJECT_DISTINCT_H

#include "lib/core/kit/memory.h"

#define DISTINCT_NEVER UINT64_MAX
enum { DISTINCT_COULD_MAX = 4 };

enum distinct_kind {
	DISTINCT_PUT,                   /* enqueues, pushes or adds `value` */
	DISTINCT_TAKE,                  /* dequeues, pops or removes it; a dequeue or pop of unknown outcome has no value */
	DISTINCT_EMPTY,                 /* a dequeue or pop that found nothing */
	DISTINCT_READ,                  /* the set is `list`, in any order */
};

struct distinct_op {
	enum distinct_kind kind;
	bool unknown;
	uint32_t value;                 /* equal numbers are equal values */
	uint32_t list_count;
	const uint32_t *list;
	uint64_t called, returned;      /* unique positions in the history; DISTINCT_NEVER if unknown */
};

enum distinct_verdict {
	DISTINCT_YES, DISTINCT_NO,
	DISTINCT_NOT,                   /* this method cannot decide */
	DISTINCT_NO_MEMORY,
};

struct distinct_options {
	size_t memory_max;              /* bytes in total; 0: no limit */
	bool want_order;
	/* Optional, and polled if values are repeated.  Returning true ends the check with DISTINCT_NOT. */
	bool (*stop)(void *);
	void *stop_self;
};

/*
 * After YES, with want_order, `at` lists the operations in linearization order; unlisted ones of unknown outcome never
 * happened.  After NO, `at` lists a few operations that contradict each other, in call order.
 */
struct distinct_result {
	uint32_t *at;
	uint32_t count;
	/*
	 * After NO with repeated values: the only operation in `at` took an impossible value, and `could` lists the
	 * values that were possible there.  If could_count exceeds DISTINCT_COULD_MAX, it only means that there are
	 * more.
	 */
	bool instead;
	uint32_t could[DISTINCT_COULD_MAX], could_count;
	size_t bytes_max;               /* peak allocation */
	struct memory memory;           /* owns `at` */
};

/* These run to completion, at several million operations per second. */
enum distinct_verdict distinct_queue(const struct distinct_op *, uint32_t count, const struct distinct_options *,
				     struct distinct_result *);
enum distinct_verdict distinct_stack(const struct distinct_op *, uint32_t count, const struct distinct_options *,
				     struct distinct_result *);
enum distinct_verdict distinct_set(const struct distinct_op *, uint32_t count, const struct distinct_options *,
				   struct distinct_result *);
/* A log may contain repeated values, and the list of a read is ordered. */
enum distinct_verdict distinct_log(const struct distinct_op *, uint32_t count, const struct distinct_options *,
				   struct distinct_result *);
void distinct_release(struct distinct_result *);

#endif
