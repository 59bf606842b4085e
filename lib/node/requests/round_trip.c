/*
 * round_trip: a leader resigns if its round trip to a quorum exceeds the longest election timeout.
 *
 * Heartbeats bypass flow control, so on links that are too slow even for them, the network's queues grow without limit.
 * The followers still receive heartbeats and the leader still receives replies, but ever older ones.  No timer expires,
 * although every write times out.  A transfer would fail, because its target cannot catch up.
 *
 * While an entry is overdue, the leader therefore measures the round trip with a confirmation round, which waits for no disk.
 * It does not resign if load explains the delay, or if the other voters could not replace it.  While flow control keeps the
 * links full, a few timeouts are tolerated, and slow_leader.h decides whether another node would do better.
 *
 * The heartbeats cause enough turns at a leader, so the class needs no deadline.
 */
#include "lib/base/err.h"
#include "lib/node/requests/backlog.h"
#include "lib/node/requests/progress.h"
#include "lib/node/requests/slow_leader.h"

#include <stdlib.h>

enum { CONGESTED_TIMEOUTS = 4 };
enum { BUSY_ENTRIES = 64 };             /* links that commit this many entries during a round have room for heartbeats */

struct round_trip {
	uint64_t epoch;
	uint64_t index, appended_ns;    /* an uncommitted entry, and when it was first seen; 0: there is none */
	uint64_t round;                 /* the last one that this class has requested */
	uint64_t since_ns;              /* the start of the wait for that round */
	uint64_t commit, confirmed_round;       /* at that time */
};

static struct queue *open_class(struct requests *r)
{
	r->round_trip = must_calloc(1, sizeof(*r->round_trip));
	return nullptr;
}

static void close_class(struct requests *r)
{
	free(r->round_trip);
}

static bool entry_is_overdue(struct requests *r)
{
	struct round_trip *t = r->round_trip;
	uint64_t last = storage_last_index(r->storage);

	if (r->view->commit >= t->index) {
		t->index = last > r->view->commit ? last : 0;
		t->appended_ns = r->env->now_ns;
	}
	return r->env->now_ns - t->appended_ns > r->env->options->election_min_ns;
}

static void restart_wait(struct requests *r)
{
	struct round_trip *t = r->round_trip;

	t->since_ns = r->env->now_ns;
	t->commit = r->view->commit;
	t->confirmed_round = r->view->confirmed_round;
}

/* A round may wait for an earlier one, for unread input, or behind a large entry. */
static bool delay_is_explained(struct requests *r)
{
	const struct round_trip *t = r->round_trip;

	return r->view->confirmed_round != t->confirmed_round || r->view->backlogged_ns >= t->since_ns ||
	       r->view->commit - t->commit >= BUSY_ENTRIES || progress_of_log(r) >= t->since_ns;
}

static bool should_stay(struct requests *r)
{
	return delay_is_explained(r) || !consensus_is_replaceable(r->consensus, nullptr) || (r->view->draining && slow_leader_has_slow_nominee(r));
}

static void turn(struct requests *r)
{
	struct round_trip *t = r->round_trip;
	bool is_overdue;

	/* A new leader confirms no round before it has committed an entry. */
	if (!view_can_propose(r->view) || r->view->commit <= r->view->inherited || t->epoch != r->view->epoch) {
		*t = (struct round_trip){ .epoch = r->view->epoch };
		return;
	}
	is_overdue = entry_is_overdue(r);
	if (r->env->now_ns - t->since_ns <= (backlog_mean_rate(r) ? CONGESTED_TIMEOUTS : 1) * r->env->options->election_max_ns)
		return;
	if (t->round <= later(r->view->confirmed_round, r->view->lost_round)) {
		if (!is_overdue)
			return;
		restart_wait(r);
		t->round = consensus_confirm_leadership(r->consensus);
	} else if (should_stay(r)) {
		restart_wait(r);
	} else {
		consensus_resign(r->consensus);
	}
}

const struct wait_class round_trip_class = { .open = open_class, .close = close_class, .turn = turn };
