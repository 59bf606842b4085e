/*
 * followers: the old log that a leader keeps for a follower that lags, and the snapshot that it takes for a stalled one.
 *
 * A follower that lacks dropped entries needs a snapshot, which costs far more than those entries.  So the log before
 * the newest snapshot stays while a follower is fetching it.  That has two limits.  In bytes, the log may not use the
 * margin.  In time, writes wait for the follower for at most one election timeout per snapshot.
 *
 * A stalled follower has no room for the next entries.  Those may be values that have since been deleted, so the log can
 * be too large for it although the state is not.  The leader then takes a snapshot and drops the log before it, which
 * makes the protocol send the snapshot instead.
 */
#include "lib/base/clock.h"
#include "lib/node/space/state.h"

/* The pause between two snapshots for stalled followers, which keeps their cost at a few percent of the leader's time. */
enum { PAUSE_TIMEOUTS = 10, PAUSE_NS_PER_BYTE = 200 };

/* --- The old log --- */

/* The index up to which every follower has the log, apart from those that are silent, full or in need of a snapshot. */
static uint64_t replicated_index(struct space *s)
{
	uint64_t least = UINT64_MAX, first = storage_first_index(s->storage);
	struct standing standing;

	consensus_standing(s->consensus, &standing);
	for (uint32_t i = 0; i < standing.members.count; i++) {
		const char *name = standing.members.member[i].name;

		if (standing.match[i] && !env_is_self(s->env, name) && standing.complete[i] + 1 >= first &&
		    s->env->now_ns < standing.heard_ns[i] + s->env->options->election_max_ns &&
		    !space_peer_is_stalled(s, name))
			least = earlier(least, standing.complete[i]);
	}
	return least;
}

bool space_trim_log(struct space *s, bool urgent)
{
	const struct node_options *options = s->env->options;
	uint64_t index = apply_snapshot_status(s->apply).index;
	struct old_log *old = &s->old_log;

	if (old->snapshot != index) {
		old->snapshot = index;
		old->until_ns = s->env->now_ns + earlier(options->election_min_ns, options->request_timeout_ns / 4);
	}
	return apply_trim_log(s->apply, urgent && s->env->now_ns >= old->until_ns ? UINT64_MAX : replicated_index(s));
}

/* --- Stalled followers --- */

/* The size of a program's state is known only after a snapshot. */
static bool state_may_fit(const struct space *s, int64_t room)
{
	return !apply_keys(s->apply) || (int64_t)apply_state_bytes(s->apply) + s->excess <= room;
}

static void replace_log_by_snapshot(struct space *s, uint64_t complete, int64_t room)
{
	struct snapshot_status snapshot = apply_snapshot_status(s->apply);

	if (snapshot.index > complete && (int64_t)snapshot.bytes <= room) {
		if (storage_first_index(s->storage) <= snapshot.index)
			space_trim_log(s, true);
		return;
	}
	if (snapshot.taking || s->env->now_ns < s->snapshot_for_peer_ns || !state_may_fit(s, room) ||
	    apply_index(s->apply) <= later(snapshot.index, complete))
		return;
	apply_request_snapshot(s->apply);
	s->snapshot_for_peer_ns = s->env->now_ns + PAUSE_TIMEOUTS * s->env->options->election_max_ns +
				  PAUSE_NS_PER_BYTE * apply_state_bytes(s->apply);
}

void space_help_stalled_followers(struct space *s)
{
	struct standing standing;

	if (!s->peers || !consensus_view(s->consensus)->leads)
		return;
	consensus_standing(s->consensus, &standing);
	for (uint32_t i = 0; i < standing.members.count; i++) {
		int64_t room = space_peer_snapshot_room(s, standing.members.member[i].name);

		if (room > 0 && standing.match[i])
			replace_log_by_snapshot(s, standing.complete[i], room);
	}
}
