/* distinct_inside: what the ways to decide histories of distinct values share. */
#ifndef OBJECT_DISTINCT_INSIDE_H
#define OBJECT_DISTINCT_INSIDE_H

#include "lib/core/kit/index.h"
#include "lib/core/kit/sort.h"
#include "lib/core/object/distinct.h"

#define DISTINCT_NONE INDEX_NONE

/* Calls sort_by_key with scratch space from the memory.  False: no memory. */
__attribute__((warn_unused_result))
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
 * When an operation can take effect, in gaps: gap t is behind event t of the history.  It can from `from` to `to`, so that one comes
 * before another if its `to` is less than the other's `from`.
 */
static inline uint64_t distinct_to(const struct distinct_op *op)
{
	return op->unknown ? DISTINCT_NEVER : op->returned - 1;
}

/* --- distinct_spans.c: when each value comes and goes --- */

/* A value, or a moment at which nothing was there.  Times are gaps. */
struct distinct_span {
	uint64_t put_from, put_to, take_from, take_to;
	uint32_t put;                   /* DISTINCT_NONE: nothing was there, as `take` found */
	uint32_t take;                  /* DISTINCT_NONE: it stays */
};

struct distinct_spans {
	const struct distinct_op *ops;
	uint32_t ops_count;
	struct memory memory;
	struct distinct_span *span;
	uint32_t count;
	uint32_t *left, left_count;     /* spans that nobody surely took, by the end of their puts; a queue's alone */
	uint32_t *maybe, maybe_count;   /* takes of unknown outcome; a queue's by their calls */
	uint32_t *empty, empty_count;   /* operations that found nothing */
	uint64_t *from;                 /* by operation that takes or finds nothing: the first gap that it can be in */
	uint32_t *span_of;              /* by the same: what it took */
	uint32_t *chain, chain_count;   /* a queue's: spans in an order that fits */
	bool *blamed;                   /* by operation */
};

/* Does it come after the one before it, in the same call? */
static inline bool distinct_goes_on(const struct distinct_op *ops, uint32_t i)
{
	return i && ops[i].called == ops[i - 1].called;
}

/* Finds who took what; without the puts that need not have been. */
enum distinct_verdict distinct_spans_init(struct distinct_spans *, const struct distinct_op *, uint32_t count, size_t memory_max);
/* A value is taken after it is put, in any case, and of one call one thing comes after the other. */
void distinct_spans_tighten(struct distinct_spans *);
/* Adds a span for the first moment for each that found nothing at which nothing had to be there. */
enum distinct_verdict distinct_spans_place_empties(struct distinct_spans *);
void distinct_spans_blame(struct distinct_spans *, uint32_t span);

/* --- distinct_result.c --- */

/* Room for so many in a result; false: no memory. */
__attribute__((warn_unused_result))
bool distinct_result_new(struct distinct_result *, struct memory *, uint32_t room);
/*
 * Ends a check: releases the memory, and hands the result to the caller.  After NO the result lists the operations
 * marked in `blamed`, unless that is NULL.  Returns the verdict, or NO_MEMORY.
 */
enum distinct_verdict distinct_finish(enum distinct_verdict, const struct distinct_op *, uint32_t count,
				      const bool *blamed, struct memory *, struct distinct_result *);

#endif
