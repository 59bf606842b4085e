/* peer_hints: see peer_hints.h. */
#include "lib/core/raft/extensions/peer_hints.h"
#include "lib/core/raft/state/cluster.h"
#include "lib/core/raft/state/progress.h"

static bool follows(const struct raft_server *s, const char *name)
{
	return s->state == RAFT_IS_FOLLOWER && !raft_name_is_null(s->leader) && raft_name_is(s->leader, name);
}

/* Returns nullptr unless this server leads and has such a peer. */
static struct raft_peer *find_follower(struct raft_server *s, const char *name)
{
	return raft_is_leader(s) ? raft_peer_find(s, name) : nullptr;
}

/* If the report is wrong, the leader's next heartbeats correct it.  A read lease must not depend on a hint. */
static void leader_down(struct raft_peer_hints *hints)
{
	struct raft_server *s = hints->server;

	raft_name_clear(s->leader);
	if (s->options.lease_reads)
		return;
	hints->down_term = s->current_term;
	hints->down_until_ns = s->now_ns + s->options.election_min_ns / 4;
	election_timer_end_quiet(&s->timer);
	raft_expedite_election(s);
}

void raft_hints_peer_down(struct raft_peer_hints *hints, const char *name)
{
	struct raft_server *s = hints->server;
	struct raft_peer *follower = find_follower(s, name);

	if (follows(s, name))
		leader_down(hints);
	if (follower && follower->replication.state == RAFT_REPLICATE)
		raft_progress_pause(s, follower);
}

bool raft_hints_leader_is_down(const struct raft_peer_hints *hints, const struct raft_message *m)
{
	const struct raft_server *s = hints->server;

	return m->term == hints->down_term && m->term == s->current_term && s->now_ns < hints->down_until_ns;
}

void raft_hints_peer_sending(struct raft_peer_hints *hints, const char *name)
{
	struct raft_server *s = hints->server;
	struct raft_peer *follower = find_follower(s, name);

	if (follower)
		follower->active_ns = s->now_ns;
	if (follows(s, name)) {
		election_timer_start_quiet(&s->timer, s->now_ns);
		election_timer_reset(&s->timer, s->now_ns);
	}
}

/* A former leader acknowledges data too, so this hint does not postpone a follower's election. */
void raft_hints_peer_receiving(struct raft_peer_hints *hints, const char *name)
{
	struct raft_server *s = hints->server;
	struct raft_peer *follower = find_follower(s, name);

	if (!follower)
		return;
	follower->active_ns = s->now_ns;
	/* A chunk is not overdue while it is being delivered. */
	follower->outgoing.sent_ns = s->now_ns;
}
