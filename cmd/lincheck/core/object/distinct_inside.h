/* distinct_inside: what the checkers for histories of distinct values share. */
#ifndef OBJECT_DISTINCT_INSIDE_H
#define OBJECT_DISTINCT_INSIDE_H

#include "lib/core/kit/index.h"
#include "lib/core/kit/sort.h"
#include "cmd/lincheck/core/object/distinct.h"

#define DISTINCT_NONE INDEX_NONE

/* Calls sort_by_key with scratch space from the memory.  False: no memory. */
[[nodiscard]]
static inline bool distinct_sort(struct memory *m, const void *keys, size_t stride, uint32_t *items, uint32_t count)
{
	uint32_t *spare;

	if (!MEMORY_NEW(m, spare, count))
		return false;
	sort_by_key(keys, stride, items, spare, count);
	memory_free(m, spare);
	return true;
}

/*
 * Times are gaps: gap t follows event t of the history.  An operation can take effect in gaps `from` to `to`, so it
 * must precede another if its `to` is less than the other's `from`.
 */
static inline uint64_t distinct_to(const struct distinct_op *op)
{
	return op->unknown ? DISTINCT_NEVER : op->returned - 1;
}

/* --- distinct_spans.c: when each value is put and taken --- */

/* The lifetime of a value, or a moment at which the object was empty.  Times are gaps. */
struct distinct_span {
	uint64_t put_from, put_to, take_from, take_to;
	uint32_t put;                   /* DISTINCT_NONE: `take` found the object empty */
	uint32_t take;                  /* DISTINCT_NONE: the value is never taken */
};

struct distinct_spans {
	const struct distinct_op *ops;
	uint32_t ops_count;
	struct memory memory;
	struct distinct_span *span;
	uint32_t count;
	uint32_t *left, left_count;     /* queue only: spans without a certain take, by put_to */
	uint32_t *maybe, maybe_count;   /* takes of unknown outcome; for a queue, in call order */
	uint32_t *empty, empty_count;   /* operations that found nothing */
	uint64_t *from;                 /* by take or empty operation: its earliest gap */
	uint32_t *span_of;              /* by take or empty operation: its span */
	uint32_t *chain, chain_count;   /* queue only: the spans in a valid order */
	bool *blamed;                   /* by operation */
};

/* True if operation i continues the same call as operation i - 1. */
static inline bool distinct_goes_on(const struct distinct_op *ops, uint32_t i)
{
	return i && ops[i].called == ops[i - 1].called;
}

/* Matches takes with puts.  Puts of unknown outcome whose value was never taken are dropped. */
enum distinct_verdict distinct_spans_init(struct distinct_spans *, const struct distinct_op *, uint32_t count, size_t memory_max);
/* Raises the earliest times: a take follows its put, and the operations of one call keep their order. */
void distinct_spans_tighten(struct distinct_spans *);
/* Adds a span for each operation that found nothing, at the first moment at which the object can be empty. */
enum distinct_verdict distinct_spans_place_empties(struct distinct_spans *);
void distinct_spans_blame(struct distinct_spans *, uint32_t span);

/* --- distinct_result.c --- */

/* Allocates room for this many operations in a result.  False: no memory. */
[[nodiscard]]
bool distinct_result_new(struct distinct_result *, struct memory *, uint32_t room);
/*
 * Ends a check: releases the memory, and hands the result to the caller.  After NO the result lists the operations
 * marked in `blamed`, unless that is nullptr.  Returns the verdict, or NO_MEMORY.
 */
enum distinct_verdict distinct_finish(enum distinct_verdict, const struct distinct_op *, uint32_t count,
				      const bool *blamed, struct memory *, struct distinct_result *);

#endif
