/* handover: see handover.h. */
#include "lib/node/requests/handover.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/requests/watch.h"

#include <stdlib.h>

enum { HOLD_TIMEOUTS = 5, WITHDRAWN_TIMEOUTS = 10 };

struct handover {
	uint64_t epoch;                 /* in which this node leads while it is outvoted, or 0 */
	uint64_t followed_ns;           /* the last turn in which it did not lead */
	uint64_t hold_until_ns;
	uint64_t replied_after_ns;      /* a successor must have replied after this time */
	uint32_t next_member;           /* the voters are tried in turn */
	bool has_ended_watches;
	uint64_t first_refusal_ns, last_refusal_ns;     /* of a series of refused snapshots; 0: there is none */
	uint64_t withdrawn_until_ns;
};

/* --- Withdrawing --- */

bool requests_is_withdrawn(const struct requests *r)
{
	return r->env->now_ns < r->handover->withdrawn_until_ns;
}

bool requests_may_send_snapshot(struct requests *r)
{
	struct handover *h = r->handover;
	uint64_t now_ns = r->env->now_ns, timeout_ns = r->env->options->election_max_ns;

	if (!apply_is_outvoted(r->apply))
		return true;
	if (requests_is_withdrawn(r) || consensus_can_forward(r->consensus))
		return false;
	if (!h->first_refusal_ns || now_ns - h->last_refusal_ns >= WITHDRAWN_TIMEOUTS * timeout_ns)
		h->first_refusal_ns = now_ns;
	h->last_refusal_ns = now_ns;
	if (now_ns - h->first_refusal_ns >= HOLD_TIMEOUTS * timeout_ns)
		h->withdrawn_until_ns = now_ns + WITHDRAWN_TIMEOUTS * timeout_ns;
	return false;
}

/* --- Leading --- */

bool handover_is_overdue(const struct requests *r)
{
	const struct handover *h = r->handover;

	if (!apply_is_outvoted(r->apply))
		return false;
	return requests_is_withdrawn(r) || (r->view->leads && h->epoch == r->view->epoch && r->env->now_ns >= h->hold_until_ns);
}

bool handover_refuse_if_overdue(struct requests *r, const struct origin *from)
{
	struct buf text = {};

	if (!handover_is_overdue(r))
		return false;
	buf_printf(&text, "node '%s' is outvoted: its state differs from that of a majority, and no other node can take over the leadership%c",
		   r->env->id, '\0');
	outbox_reply_unavailable(r->outbox, from, REASON_OUTVOTED, text.at);
	buf_release(&text);
	return true;
}

static void try_next_successor(struct requests *r)
{
	struct handover *h = r->handover;
	uint64_t now_ns = r->env->now_ns;
	struct standing standing;

	consensus_standing(r->consensus, &standing);
	for (uint32_t tried = 0; tried < standing.members.count; tried++) {
		uint32_t i = (h->next_member + tried) % standing.members.count;
		const char *name = standing.members.member[i].name;

		if (!standing.match[i] || standing.heard_ns[i] <= h->replied_after_ns || !consensus_transfer(r->consensus, name))
			continue;
		h->next_member = i + 1;
		h->replied_after_ns = now_ns;
		return;
	}
}

static void hand_over(struct requests *r)
{
	struct handover *h = r->handover;

	if (h->epoch != r->view->epoch) {
		h->epoch = r->view->epoch;
		h->hold_until_ns = r->env->now_ns + HOLD_TIMEOUTS * r->env->options->election_max_ns;
		/* A client may have transferred the leadership to this node.  It would retry if it saw no result. */
		h->replied_after_ns = later(r->env->now_ns, h->followed_ns + r->env->options->election_min_ns);
	}
	if (view_can_propose(r->view))
		try_next_successor(r);
}

/* --- The class --- */

static struct queue *open_class(struct requests *r)
{
	r->handover = must_calloc(1, sizeof(*r->handover));
	return nullptr;
}

static void close_class(struct requests *r)
{
	free(r->handover);
}

static void turn(struct requests *r)
{
	struct handover *h = r->handover;
	bool is_outvoted = apply_is_outvoted(r->apply);

	if (is_outvoted && !h->has_ended_watches)
		watch_end_all(r);
	h->has_ended_watches = is_outvoted;
	if (!r->view->leads)
		h->followed_ns = r->env->now_ns;
	if (is_outvoted && r->view->leads)
		hand_over(r);
	else
		h->epoch = 0;
}

const struct wait_class handover_class = { .open = open_class, .close = close_class, .turn = turn };
