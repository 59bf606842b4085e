/* followers: see followers.h. */
#include "lib/node/space/followers.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"

/* The pause between two snapshots for stalled followers, which keeps their cost at a few percent of the leader's time. */
enum { PAUSE_TIMEOUTS = 10, PAUSE_NS_PER_BYTE = 200 };

struct followers {
	struct space_context ctx;
	const struct disk *disk;
	const struct memory_account *memory;
	const struct reports *reports;
	/* The log before this snapshot is kept for followers, even if writes have to wait, until this time. */
	struct old_log { uint64_t snapshot, until_ns; } old_log;
	uint64_t snapshot_for_peer_ns;  /* the earliest time for the next snapshot on behalf of a stalled follower */
};

struct followers *followers_new(const struct capacity *capacity, const struct reports *reports)
{
	struct followers *f = must_calloc(1, sizeof(*f));

	*f = (struct followers){ .ctx = capacity->ctx, .disk = capacity->disk, .memory = capacity->memory, .reports = reports };
	return f;
}

/* --- The old log --- */

/* The index up to which every follower has the log, apart from those that are silent, full or in need of a snapshot. */
static uint64_t replicated_index(struct followers *f)
{
	uint64_t least = UINT64_MAX, first = storage_first_index(f->ctx.storage);
	struct standing standing;

	consensus_standing(f->ctx.consensus, &standing);
	for (uint32_t i = 0; i < standing.members.count; i++) {
		const char *name = standing.members.member[i].name;

		if (standing.match[i] && !env_is_self(f->ctx.env, name) && standing.complete[i] + 1 >= first &&
		    f->ctx.env->now_ns < standing.heard_ns[i] + f->ctx.env->options->election_max_ns &&
		    reports_peer_room(f->reports, name).log)
			least = earlier(least, standing.complete[i]);
	}
	return least;
}

bool followers_trim_log(struct followers *f, bool urgent)
{
	const struct node_options *options = f->ctx.env->options;
	uint64_t index = apply_snapshot_status(f->ctx.apply).index;
	struct old_log *old = &f->old_log;

	if (old->snapshot != index) {
		old->snapshot = index;
		old->until_ns = f->ctx.env->now_ns + earlier(options->election_min_ns, options->request_timeout_ns / 4);
	}
	return apply_trim_log(f->ctx.apply, urgent && f->ctx.env->now_ns >= old->until_ns ? UINT64_MAX : replicated_index(f));
}

/* --- Stalled followers --- */

static bool exceeds_memory(const struct followers *f, struct peer_limits limits)
{
	struct snapshot_status snapshot = apply_snapshot_status(f->ctx.apply);

	if (limits.refused_snapshot && limits.refused_snapshot == snapshot.index)
		return true;
	return !memory_lines_fit(f->memory, snapshot.bytes, snapshot.longest, limits.load_room);
}

bool followers_may_send_snapshot(const struct followers *f, const char *peer)
{
	const struct peer_report *p = reports_of_peer(f->reports, wire_text_of(peer));

	if (!p)
		return true;
	if (p->dispensable && p->snapshot_room > 0 && (int64_t)apply_snapshot_status(f->ctx.apply).bytes > p->snapshot_room)
		return false;
	return !exceeds_memory(f, p->limits);
}

/* A state that is small enough may still have a session whose stored replies make too long a line. */
static int64_t shortfall_of_peer(const struct followers *f, const struct peer_report *p)
{
	struct snapshot_status snapshot = apply_snapshot_status(f->ctx.apply);
	struct longest_lines session = { .of_session = snapshot.longest.of_session };
	int64_t bytes = disk_snapshot_bytes(f->disk) - p->snapshot_room;

	if (bytes <= 0 && !memory_lines_fit(f->memory, snapshot.bytes, session, p->limits.load_room))
		return (int64_t)session.of_session / 2;
	return bytes;
}

int64_t followers_shortfall(const struct followers *f)
{
	int64_t least = 0;

	for (const struct peer_report *p = f->reports->peer; p < f->reports->peer + f->reports->count; p++) {
		int64_t shortfall = p->snapshot_room > 0 ? shortfall_of_peer(f, p) : 0;

		if (shortfall > 0 && (!least || shortfall < least))
			least = shortfall;
	}
	return least;
}

/* The size of a program's state is known only after a snapshot. */
static bool state_may_fit(const struct followers *f, int64_t room)
{
	return !apply_keys(f->ctx.apply) || disk_snapshot_bytes(f->disk) <= room;
}

static void replace_log_by_snapshot(struct followers *f, uint64_t complete, const struct peer_report *p)
{
	struct snapshot_status snapshot = apply_snapshot_status(f->ctx.apply);
	int64_t room = p->snapshot_room;

	/* The peer would stall again at the next entry. */
	if (!memory_values_fit(f->memory, p->limits.load_room))
		return;
	if (snapshot.index > complete && (int64_t)snapshot.bytes <= room && !exceeds_memory(f, p->limits)) {
		if (storage_first_index(f->ctx.storage) <= snapshot.index)
			followers_trim_log(f, true);
		return;
	}
	if (snapshot.taking || f->ctx.env->now_ns < f->snapshot_for_peer_ns || !state_may_fit(f, room))
		return;
	/* The peer has stored an entry that it does not apply.  The protocol sends a snapshot only in place of entries. */
	if (complete >= storage_last_index(f->ctx.storage) && view_can_propose(consensus_view(f->ctx.consensus)) &&
	    disk_log_fits(f->disk, 2 * (size_t)RECORD_BYTES) && consensus_propose(f->ctx.consensus, &TEXT("{\"type\":\"noop\"}"), 1))
		env_repeat_turn(f->ctx.env);
	if (apply_index(f->ctx.apply) <= later(snapshot.index, complete))
		return;
	apply_request_snapshot(f->ctx.apply);
	f->snapshot_for_peer_ns = f->ctx.env->now_ns + PAUSE_TIMEOUTS * f->ctx.env->options->election_max_ns +
				  PAUSE_NS_PER_BYTE * apply_state_bytes(f->ctx.apply);
}

static bool any_peer_wants_snapshot(const struct followers *f)
{
	for (size_t i = 0; i < f->reports->count; i++)
		if (f->reports->peer[i].snapshot_room > 0)
			return true;
	return false;
}

void followers_help_stalled(struct followers *f)
{
	struct standing standing;

	if (!any_peer_wants_snapshot(f) || !consensus_view(f->ctx.consensus)->leads)
		return;
	consensus_standing(f->ctx.consensus, &standing);
	for (uint32_t i = 0; i < standing.members.count; i++) {
		const struct peer_report *p = reports_of_peer(f->reports, wire_text_of(standing.members.member[i].name));

		if (p && p->snapshot_room > 0 && standing.match[i])
			replace_log_by_snapshot(f, standing.complete[i], p);
	}
}
