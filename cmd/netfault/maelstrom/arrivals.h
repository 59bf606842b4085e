/*
 * arrivals: the times at which a workload's operations are due.
 *
 * Each block of ARRIVALS_BLOCK operations falls into its own window of time, so the mean rate is exact. Within a
 * window the gaps are exponential or zero: operations come in bursts, and those of a burst race. The time and the
 * random choices of an operation depend only on the seed and its number. Shrinking can therefore leave one out, by the
 * setting `only`, without changing the others.
 */
#ifndef MAELSTROM_ARRIVALS_H
#define MAELSTROM_ARRIVALS_H

#include "lib/core/fault/fault.h"
#include "cmd/netfault/maelstrom/maelstrom.h"

enum { ARRIVALS_BLOCK = 10 };

struct arrivals {
	/* The next operation: */
	uint64_t number, next_ns;       /* the first has number 1; UINT64_MAX: there is none */
	struct fault_stream choices;
	bool selected;                  /* false if `only` leaves it out */

	struct fault_stream stream;
	uint64_t start_ns, rate, block_ns[ARRIVALS_BLOCK];
	const char *only;               /* the ranges after the current one; nullptr after the last operation */
	uint64_t from, to;
};

/* The first operation is due at start_ns. */
void arrivals_init(struct arrivals *, uint64_t start_ns, const struct maelstrom_options *);
void arrivals_advance(struct arrivals *);

/* Returns the number of operations that are due in a load phase of this length, up to `most`. */
uint64_t arrivals_before(const struct maelstrom_options *, uint64_t time_ns, uint64_t most);
/* True if the text, up to a comma, is a valid value of the setting `only`. */
bool arrivals_check(const char *only);

#endif
