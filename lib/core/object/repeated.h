/*
 * repeated: is a history of a queue or a stack linearizable, into which the same values are put again and again?  Pure.
 *
 * Once it is known which take got which put, the values are as good as distinct, and lib/core/object/distinct.h decides.  So that is what
 * is searched for here: an order of puts is not chosen before somebody sees it.
 *
 * Ownership, options and results are those of distinct.h.
 */
#ifndef OBJECT_REPEATED_H
#define OBJECT_REPEATED_H

#include "lib/core/object/distinct.h"

/* After NO, the result is one operation: see distinct_result.instead. */
enum distinct_verdict repeated_queue(const struct distinct_op *, uint32_t count, const struct distinct_options *,
				     struct distinct_result *);
enum distinct_verdict repeated_stack(const struct distinct_op *, uint32_t count, const struct distinct_options *,
				     struct distinct_result *);

#endif
