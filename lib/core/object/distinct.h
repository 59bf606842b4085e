/*
 * distinct: is a history of a queue, a stack or a set linearizable, where no value is put into it twice?  Pure, in n log n.
 *
 * Then it is known which operation put in what another took out or saw, and each value is there for one stretch of time.  What
 * is known of such stretches decides (distinct_queue.c, distinct_stack.c, distinct_set.c); where it does not, the answer is DISTINCT_NOT, and the
 * history has to be searched.
 *
 * A call that drains a queue is several operations, one behind the other, with the same `called`: these happen in their order, and
 * only the last can have found nothing.
 *
 * Of an operation of unknown outcome it is not known whether it happened; and a dequeue or pop of unknown outcome may have taken any value.
 *
 * Ownership: the operations are the caller's and are not kept; a result is the caller's, for distinct_release.
 */
#ifndef OBJECT_DISTINCT_H
#define OBJECT_DISTINCT_H

#include "lib/core/kit/memory.h"

#define DISTINCT_NEVER UINT64_MAX
#define DISTINCT_OPS_MAX (UINT32_C(1) << 30)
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
	uint64_t called, returned;      /* places in the history, each of its own; DISTINCT_NEVER if unknown */
};

enum distinct_verdict {
	DISTINCT_YES, DISTINCT_NO,
	DISTINCT_NOT,                   /* not to be decided so */
	DISTINCT_NO_MEMORY,
};

struct distinct_options {
	size_t memory_max;              /* bytes, of all that is allocated; 0: no limit */
	bool want_order;
	/* NULL, or what is asked now and then where values are repeated: true ends it with DISTINCT_NOT. */
	bool (*stop)(void *);
	void *stop_self;
};

/*
 * After YES, with want_order: indexes of the operations in the order in which they took effect; those of unknown outcome that are
 * not among them never did.  After NO: of a few that contradict each other, in the order of their calls.
 */
struct distinct_result {
	uint32_t *at;
	uint32_t count;
	/*
	 * After NO, where values are repeated: the only one in `at` took what it could not, and these are the values that it could have
	 * taken there, after all that had happened.  Of more than there is room for, the count alone.
	 */
	bool instead;
	uint32_t could[DISTINCT_COULD_MAX], could_count;
	size_t bytes_max;               /* allocated at once */
	struct memory memory;           /* owns `at` */
};

/* In one go: some millions of operations a second. */
enum distinct_verdict distinct_queue(const struct distinct_op *, uint32_t count, const struct distinct_options *,
				     struct distinct_result *);
enum distinct_verdict distinct_stack(const struct distinct_op *, uint32_t count, const struct distinct_options *,
				     struct distinct_result *);
enum distinct_verdict distinct_set(const struct distinct_op *, uint32_t count, const struct distinct_options *,
				   struct distinct_result *);
/* Of a log the values may be put again and again; a read is a list in its order. */
enum distinct_verdict distinct_log(const struct distinct_op *, uint32_t count, const struct distinct_options *,
				   struct distinct_result *);
void distinct_release(struct distinct_result *);

#endif
