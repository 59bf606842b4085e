/* drain: see drain.h. */
#include "lib/base/clock.h"
#include "lib/node/consensus/state.h"

#include <stdio.h>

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

/* If the commit has taken long, the disks may be slow, and the target gets as long for its own flush. */
static bool catches_up(struct consensus *c, const char *name, uint64_t backlog)
{
	const struct node_options *options = c->env->options;
	struct flow_load load = outbox_link_load(c->outbox, name, LANE_ENTRIES);
	struct drain *d = &c->drain;
	uint64_t now_ns = c->env->now_ns, moved_ns = later(d->moved_ns, outbox_entries_delivered_ns(c->outbox, name));
	uint64_t end_ns = d->committed_ns + options->request_timeout_ns;

	d->longest = later(d->longest, load.first);
	if (!d->committed_ns)
		return now_ns - later(moved_ns, d->started_ns) < options->request_timeout_ns;
	if (now_ns >= end_ns || now_ns - moved_ns >= later(options->election_max_ns, d->committed_ns - d->started_ns))
		return false;
	/* The backlog includes the parts of a message that have already arrived. */
	return later(load.unsent, backlog - earlier(backlog, d->longest)) <= link_bytes_in(load.rate, end_ns - now_ns);
}

static enum target_state observe_target(struct consensus *c)
{
	struct drain *d = &c->drain;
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
	return catches_up(c, standing.members.member[i].name, standing.backlog[i]) ? TARGET_CATCHES_UP : TARGET_IS_LOST;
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
	c->view.draining = false;
	if (state == TARGET_IS_READY)
		successor_start_transfer(c, c->drain.target);
}
