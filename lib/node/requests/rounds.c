/*
 * rounds: the leader logs the entries at which the replicas compare their states (apply/comparison.h).
 *
 * A leader with followers has a turn for each heartbeat, so a round needs no timer, and a single node is never woken for one.
 */
#include "lib/base/err.h"
#include "lib/node/requests/wait_class.h"

#include <stdlib.h>

enum { ENTRY_BYTES = 128 };     /* with its record */

struct rounds {
	uint64_t epoch, index;          /* of the last proposal */
};

static struct queue *open_class(struct requests *r)
{
	r->rounds = must_calloc(1, sizeof(*r->rounds));
	return nullptr;
}

static void close_class(struct requests *r)
{
	free(r->rounds);
}

static void turn(struct requests *r)
{
	struct rounds *last = r->rounds;
	uint64_t applied = apply_index(r->apply);

	if (!view_can_propose(r->view) || applied < r->view->inherited || (last->epoch == r->view->epoch && applied < last->index))
		return;
	if (!apply_comparison_is_due(r->apply) || !space_log_fits(r->space, ENTRY_BYTES))
		return;
	last->epoch = r->view->epoch;
	last->index = consensus_propose(r->consensus, &TEXT(COMPARISON_ENTRY), 1);
}

static uint64_t deadline(const struct requests *r)
{
	return apply_comparison_deadline(r->apply);
}

const struct wait_class rounds_class = { .open = open_class, .close = close_class, .turn = turn, .deadline = deadline };
