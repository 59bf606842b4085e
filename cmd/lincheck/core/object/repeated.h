/*
 * repeated: checks a queue or stack history with repeated values for linearizability.  Pure.
 *
 * Once each take is matched with a put, the values are effectively distinct, and distinct.h can decide.  This module
 * searches for that matching.  It does not choose an order of puts until an operation observes it.
 *
 * Ownership, options and results are as in distinct.h.
 */
#ifndef OBJECT_REPEATED_H
#define OBJECT_REPEATED_H

#include "cmd/lincheck/core/object/distinct.h"

/* After NO, the result is one operation: see distinct_result.instead. */
enum distinct_verdict repeated_queue(const struct distinct_op *, uint32_t count, const struct distinct_options *,
				     struct distinct_result *);
enum distinct_verdict repeated_stack(const struct distinct_op *, uint32_t count, const struct distinct_options *,
				     struct distinct_result *);

#endif
