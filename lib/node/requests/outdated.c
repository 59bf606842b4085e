/*
 * outdated: keeps the members' versions known, and stops a member whose release is too old for the log.
 *
 * Such a member has missed the cluster's first start, or was downgraded while it was down.  It rejects the mark of the
 * cluster's version (consensus/upgrade.c), so it falls behind.  The leader asks each member that has stopped advancing for
 * its version, and logs the remedy.
 *
 * An older release keeps running when it rejects a mark, but exits with an error when it cannot load a snapshot.  So the
 * leader takes a snapshot and drops the log before it, which makes the protocol send that snapshot.  The member starts from
 * it once it is upgraded.  A release before version 3 is only reported: it would store the snapshot without the cluster id,
 * and would then belong to no cluster.
 */
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/requests/client_shares.h"
#include "lib/node/requests/upgrade_wait.h"

#include <inttypes.h>
#include <stdlib.h>

static const uint64_t CHECK_NS = UINT64_C(1000000000);
static const uint64_t REPORT_NS = 60 * UINT64_C(1000000000);

enum { VERSIONS_RECORD_BYTES = 1024 };  /* enough for a usual cluster */

struct outdated {
	uint64_t share_ns;              /* when the versions are polled next, or UINT64_MAX */

	uint64_t epoch;                 /* the leadership that the following fields belong to */
	uint64_t checked_ns;            /* the time of the last check */
	uint64_t commit;                /* the commit index at that time */
	uint64_t complete[MEMBERS_MAX]; /* each member's progress at that time, by its position in the configuration */
	uint64_t report_ns;             /* the earliest time for the next report */
	uint64_t snapshot_index;        /* the log is dropped up to here once a snapshot includes it; 0: nothing is pending */
};

/* A new cluster has a version below its own until its first mark is applied.  A node without entries may be in no cluster. */
static bool is_past_founding(const struct requests *r, const struct kv *keys)
{
	return identity_is_id(r->view->cluster_id) ? kv_version(keys) >= 3 : apply_index(r->apply) > 0;
}

static void share_versions(struct requests *r)
{
	const struct kv *keys = apply_keys(r->apply);

	r->outdated->share_ns = UINT64_MAX;
	if (keys && (kv_version(keys) < KV_FOUNDING_VERSION || client_shares_need_version(r)) &&
	    !view_is_founding(r->view) && is_past_founding(r, keys))
		r->outdated->share_ns = consensus_share_versions(r->consensus,
								 space_log_fits(r->space, VERSIONS_RECORD_BYTES));
}

/* The snapshot of a --machine program has no version. */
static void start_snapshot(struct requests *r)
{
	if (!apply_keys(r->apply) || storage_first_index(r->storage) > apply_index(r->apply))
		return;
	r->outdated->snapshot_index = apply_index(r->apply);
	apply_request_snapshot(r->apply);
}

/* Returns true if the member's reply to the last check shows that it is too old. */
static bool stop_if_outdated(struct requests *r, const char *name)
{
	struct peer_version peer = consensus_peer_version(r->consensus, name);
	uint64_t needed = upgrade_wait_needed_version(r);

	if (r->env->now_ns < r->outdated->report_ns || peer.replied_ns < r->outdated->checked_ns || peer.version >= needed)
		return false;
	warn("node '%s' runs an older release that cannot apply this cluster's log, which needs version %" PRIu64
	     " of the store: upgrade that node", name, needed);
	if (peer.version >= 3)
		start_snapshot(r);
	return true;
}

static void check_members(struct requests *r)
{
	struct outdated *o = r->outdated;
	struct standing standing;
	bool found = false;

	consensus_standing(r->consensus, &standing);
	for (uint32_t i = 0; i < standing.members.count; i++) {
		const char *name = standing.members.member[i].name;
		bool is_stuck = standing.complete[i] == o->complete[i] && standing.complete[i] < o->commit;

		o->complete[i] = standing.complete[i];
		if (!is_stuck || env_is_self(r->env, name))
			continue;
		found |= stop_if_outdated(r, name);
		consensus_ask_version(r->consensus, name);
	}
	o->commit = r->view->commit;
	o->checked_ns = r->env->now_ns;
	if (found)
		o->report_ns = r->env->now_ns + REPORT_NS;
}

/* --- The class --- */

static struct queue *open_class(struct requests *r)
{
	r->outdated = must_calloc(1, sizeof(*r->outdated));
	r->outdated->share_ns = UINT64_MAX;
	return nullptr;
}

static void close_class(struct requests *r)
{
	free(r->outdated);
}

/* The heartbeats cause enough turns at a leader, so the checks need no deadline. */
static void turn(struct requests *r)
{
	struct outdated *o = r->outdated;

	share_versions(r);
	if (!view_can_propose(r->view))
		return;
	if (o->epoch != r->view->epoch)
		*o = (struct outdated){ .share_ns = o->share_ns, .epoch = r->view->epoch, .checked_ns = r->env->now_ns };
	if (r->env->now_ns - o->checked_ns >= CHECK_NS)
		check_members(r);
	if (o->snapshot_index && apply_snapshot_is_ready(r->apply, o->snapshot_index)) {
		apply_trim_log(r->apply, o->snapshot_index);
		o->snapshot_index = 0;
	}
}

static uint64_t deadline(const struct requests *r)
{
	return r->outdated->share_ns;
}

const struct wait_class outdated_class = { .open = open_class, .close = close_class, .turn = turn, .deadline = deadline };
