/* drain: see drain.h. */
#include "lib/base/clock.h"
#include "lib/node/consensus/state.h"

#include <stdio.h>

static const uint64_t SECOND_NS = 1'000'000'000;

enum { THROTTLE_DIVISOR = 4, THROTTLE_TIMEOUTS = 12 };

enum target_state { TARGET_IS_READY, TARGET_CATCHES_UP, TARGET_IS_LOST };

void drain_note_transfer(struct consensus *c, const char *target)
{
	c->drain = (struct drain){ .is_allowed = true, .started_ns = c->env->now_ns, .last = storage_last_index(c->storage) };
	snprintf(c->drain.target, sizeof(c->drain.target), "%s", target);
}

/* Returns MEMBERS_MAX if the target does not reply. */
static uint32_t find_target(const struct consensus *c, const struct standing *standing)
{
	uint32_t best = MEMBERS_MAX;

	for (uint32_t i = 0; i < standing->members.count; i++) {
		const struct member *m = &standing->members.member[i];

		if (!consensus_voter_replies(c, standing, i) || (*c->drain.target && strcmp(c->drain.target, m->name)))
			continue;
		if (best == MEMBERS_MAX || standing->match[i] > standing->match[best])
			best = i;
	}
	return best;
}

struct target_progress {
	uint64_t bytes, rate;           /* what it still has to receive, and the rate of its link */
	uint64_t idle_ns;
};

/* The core's backlog includes the parts of a message that have already arrived. */
static struct target_progress measure_target(struct consensus *c, const char *name, uint64_t backlog)
{
	struct flow_load load = outbox_link_load(c->outbox, name, LANE_ENTRIES);
	struct drain *d = &c->drain;

	d->longest = later(d->longest, load.first);
	return (struct target_progress){
		.bytes = later(load.unsent, backlog - earlier(backlog, d->longest)), .rate = load.rate,
		.idle_ns = c->env->now_ns - later(d->moved_ns, outbox_entries_delivered_ns(c->outbox, name)),
	};
}

/* The snapshot's size is only an estimate.  The lower bound keeps the writes throttled, and not held, until it is installed. */
static uint64_t snapshot_backlog(struct consensus *c, const char *name)
{
	struct flow_load load = outbox_link_load(c->outbox, name, LANE_ENTRIES);
	uint64_t bytes = c->hooks->state_bytes(c->env->node);
	struct drain *d = &c->drain;

	if (!d->delivered_before_snapshot)
		d->delivered_before_snapshot = load.delivered;
	bytes -= earlier(bytes, load.delivered - d->delivered_before_snapshot);
	return later(bytes, d->longest + link_bytes_in(load.rate, c->env->options->request_timeout_ns));
}

static bool arrives_by(const struct consensus *c, struct target_progress p, uint64_t end_ns)
{
	return c->env->now_ns < end_ns && p.bytes <= link_bytes_in(p.rate, end_ns - c->env->now_ns);
}

/* --- Throttling --- */

/* The link's rate may be unknown in the first second. */
static bool throttle(struct consensus *c, struct target_progress p)
{
	uint64_t now_ns = c->env->now_ns, timeout_ns = c->env->options->request_timeout_ns, share = p.rate / THROTTLE_DIVISOR;
	struct drain *d = &c->drain;

	d->write_rate = later(share / 2, 1);
	d->started_ns = now_ns;
	d->last = storage_last_index(c->storage);
	d->committed_ns = 0;
	c->view.throttling = !arrives_by(c, p, now_ns + timeout_ns / THROTTLE_DIVISOR);
	p.rate -= share;
	return p.idle_ns < timeout_ns &&
	       (now_ns - d->throttled_ns < SECOND_NS || arrives_by(c, p, d->throttled_ns + THROTTLE_TIMEOUTS * timeout_ns));
}

/* Short and long writes each get half of the share.  A write of any size passes once the earlier ones are paid for. */
bool consensus_throttle_admits(struct consensus *c, size_t bytes, bool is_short)
{
	uint64_t now_ns = c->env->now_ns, *paid_ns = &c->drain.paid_ns[is_short];

	if (*paid_ns > now_ns + SECOND_NS)
		return false;
	*paid_ns = later(*paid_ns, now_ns) + bytes * SECOND_NS / c->drain.write_rate;
	return true;
}

/* --- Draining --- */

static bool may_throttle(const struct drain *d)
{
	return d->is_requested && *d->target;
}

/* If the commit has taken long, the disks may be slow, and the target gets as long for its own flush. */
static bool catches_up(struct consensus *c, struct target_progress p)
{
	const struct node_options *options = c->env->options;
	struct drain *d = &c->drain;

	if (c->view.throttling)
		return throttle(c, p);
	if (!d->committed_ns)
		return earlier(p.idle_ns, c->env->now_ns - d->started_ns) < options->request_timeout_ns;
	if (p.idle_ns >= later(options->election_max_ns, d->committed_ns - d->started_ns))
		return false;
	if (c->view.draining && may_throttle(d) && !d->throttled_ns && !arrives_by(c, p, c->env->now_ns + options->request_timeout_ns / 2)) {
		d->throttled_ns = c->env->now_ns;
		return throttle(c, p);
	}
	return (may_throttle(d) && !c->view.draining) || arrives_by(c, p, d->committed_ns + options->request_timeout_ns);
}

static enum target_state observe_target(struct consensus *c)
{
	struct drain *d = &c->drain;
	struct target_progress progress;
	struct standing standing;
	uint32_t i;

	consensus_standing(c, &standing);
	i = find_target(c, &standing);
	if (i == MEMBERS_MAX)
		return TARGET_IS_LOST;
	if (standing.complete[i] >= d->last)
		return TARGET_IS_READY;
	d->behind_ns = c->env->now_ns;
	if (d->position != standing.match[i] + standing.complete[i])
		d->moved_ns = c->env->now_ns;
	d->position = standing.match[i] + standing.complete[i];
	if (!d->committed_ns && c->view.commit >= d->last)
		d->committed_ns = c->env->now_ns;
	/* A client that names the target accepts the wait for a snapshot too. */
	if (standing.backlog[i] == UINT64_MAX && may_throttle(d))
		standing.backlog[i] = snapshot_backlog(c, standing.members.member[i].name);
	progress = measure_target(c, standing.members.member[i].name, standing.backlog[i]);
	return catches_up(c, progress) ? TARGET_CATCHES_UP : TARGET_IS_LOST;
}

/* A target that has caught up only just before the core's deadline has had no time for its election. */
void drain_note_failure(struct consensus *c)
{
	struct drain *d = &c->drain;

	c->view.draining = d->is_allowed && observe_target(c) != TARGET_IS_LOST && d->behind_ns &&
			   c->env->now_ns - d->behind_ns < c->env->options->election_max_ns / 2;
	d->is_allowed = false;
}

void consensus_watch_transfer(struct consensus *c)
{
	enum target_state state;

	if (!c->view.draining && !(c->view.transferring && c->drain.is_allowed))
		return;
	state = observe_target(c);
	if (!c->view.draining || state == TARGET_CATCHES_UP)
		return;
	c->view.draining = c->view.throttling = false;
	if (state == TARGET_IS_READY)
		successor_start_transfer(c, c->drain.target);
}
