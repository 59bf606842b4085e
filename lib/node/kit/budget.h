/*
 * budget: how a node divides its memory.
 *
 * The *state* is what stays: keys, sessions, leases, registers and watches.  It may fill four fifths of the budget, after a
 * base for the program itself.  space/memory.c measures it, and refuses its growth.
 *
 * The last fifth is the *reserve* for the holders below.  Each has a share of the budget as its limit.  Some may also borrow
 * a part of the *spare* memory, which the state does not use yet, so a small store has long queues and a long history.
 */
#ifndef NODE_KIT_BUDGET_H
#define NODE_KIT_BUDGET_H

#include "lib/node/node.h"

enum { BUDGET_WORKERS = 4 };            /* threads.  A limit that counts mappings also counts their whole stacks */

enum budget_holder {
	BUDGET_REQUESTS,                /* that wait */
	BUDGET_WATCHES,                 /* they also count as state */
	BUDGET_OUTPUT,                  /* lines that stdout has not accepted yet */
	BUDGET_LANE,                    /* one queue of messages for one peer */
	BUDGET_WINDOW,                  /* entries in flight to one peer */
	BUDGET_BACKLOG,                 /* entries that wait for a flush, and those that wait to be applied */
	BUDGET_HISTORY,                 /* changes, for watches that lag */
	BUDGET_COPIES,                  /* old values that a running snapshot still has to write */
	BUDGET_GAPS,                    /* freed memory between the records */
};

/* The limit of a holder, which is `most` if the budget is large or absent. */
static inline uint64_t budget_share(const struct node_options *options, enum budget_holder holder, uint64_t spare, uint64_t most)
{
	/* The divisors of the budget, and of the spare memory if the holder may borrow. */
	static const struct { uint8_t own, borrowed; } divisors[] = {
		[BUDGET_REQUESTS] = { 16, 0 },
		[BUDGET_WATCHES] = { 16, 0 },
		[BUDGET_OUTPUT] = { 64, 8 },
		[BUDGET_LANE] = { 64, 8 },
		[BUDGET_WINDOW] = { 128, 0 },
		[BUDGET_BACKLOG] = { 128, 16 },
		[BUDGET_HISTORY] = { 64, 2 },
		[BUDGET_COPIES] = { 128, 16 },
		[BUDGET_GAPS] = { 64, 1 },
	};
	uint64_t bytes = options->memory.bytes / divisors[holder].own;

	if (divisors[holder].borrowed)
		bytes += spare / divisors[holder].borrowed;
	return bytes && bytes < most ? bytes : most;
}

/* The lowest limit of the system, less the workers' stacks if it counts them.  A run in lockstep has no workers. */
struct memory_limit budget_granted(const struct node_options *);
/* Sets the budget from the process' limits, unless --memory has set it.  A run in lockstep has only that option. */
void budget_detect(struct node_options *);
/* The most that the state may take, and the rest of the budget.  Both need a budget. */
uint64_t budget_state_limit(const struct node_options *);
uint64_t budget_reserve(const struct node_options *);
/* The part of the budget that a state of this size needs, with its reserve. */
uint64_t budget_used(const struct node_options *, uint64_t state_bytes);

#endif
