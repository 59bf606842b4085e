/*
 * slow_replies: detects a link that cannot carry the leader's replies to a follower's clients, beside the entries.
 *
 * The entries may meanwhile commit through other followers, so the backlog (backlog.h) does not show it.  The link must stay full
 * for three periods, and deliver several times its longest message, so that one large reply is no overload.
 */
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/requests/backlog.h"
#include "lib/node/requests/slow_leader.h"

#include <stdlib.h>

enum { FULL_PERIODS = 3, MESSAGES_MIN = 3 };

struct slow_replies {
	char follower[WIRE_NAME_BYTES_MAX + 1];         /* "": no link is watched */
	uint64_t since_ns, delivered;   /* when its link was first found full, and its total at that time */
	uint64_t replied_ns;            /* when it last delayed replies */
	uint64_t longest, capacity;     /* the highest since then */
};

/* The link to a follower that is down or cut off delivers nothing. */
static bool is_full(struct flow_load load)
{
	return load.capacity && load.rate;
}

static bool delays_replies(const struct requests *r, struct flow_load load)
{
	return is_full(load) && load.unsent > link_bytes_in(load.capacity, r->env->options->election_max_ns);
}

static void find_full_link(struct requests *r)
{
	struct slow_replies *s = r->slow_replies;
	struct members members;

	consensus_members(r->consensus, &members);
	for (const struct member *m = members.member; m < members.member + members.count; m++) {
		struct flow_load load = outbox_link_load(r->outbox, m->name, LANE_OTHER);

		if (!delays_replies(r, load))
			continue;
		*s = (struct slow_replies){ .since_ns = r->env->now_ns, .delivered = load.delivered, .replied_ns = r->env->now_ns };
		memcpy(s->follower, m->name, sizeof(s->follower));
		return;
	}
}

static void watch_link(struct requests *r)
{
	struct slow_replies *s = r->slow_replies;
	struct flow_load load = outbox_link_load(r->outbox, s->follower, LANE_OTHER);
	uint64_t now_ns = r->env->now_ns, full_ns = FULL_PERIODS * backlog_period_ns(r);

	if (delays_replies(r, load))
		s->replied_ns = now_ns;
	if (!is_full(load) || now_ns - s->replied_ns > full_ns) {
		*s->follower = '\0';
		return;
	}
	s->longest = later(s->longest, later(load.first, outbox_link_load(r->outbox, s->follower, LANE_ENTRIES).first));
	s->capacity = later(s->capacity, load.capacity);
	if (now_ns - s->since_ns >= full_ns && load.delivered - s->delivered + load.unsent >= MESSAGES_MIN * s->longest)
		slow_leader_note_slow_replies(r, s->follower, s->capacity);
}

/* --- The class --- */

static struct queue *open_class(struct requests *r)
{
	r->slow_replies = must_calloc(1, sizeof(*r->slow_replies));
	return nullptr;
}

static void close_class(struct requests *r)
{
	free(r->slow_replies);
}

static void poll(struct requests *r)
{
	if (!r->view->leads)
		*r->slow_replies->follower = '\0';
	else if (*r->slow_replies->follower)
		watch_link(r);
	else if (outbox_lane_waits(r->outbox, LANE_OTHER))
		find_full_link(r);
}

const struct wait_class slow_replies_class = { .open = open_class, .close = close_class, .poll = poll };
