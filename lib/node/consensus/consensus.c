/* consensus: passes events to the protocol, and updates the view from the results that both cores have in common. */
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/consensus/state.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

enum { RETURNED_BYTES = 64 << 10 };

/* The texts of permanent refusals.  Other refusals depend on which node leads, or on timing. */
static const char *const permanent[REFUSALS] = {
	[REFUSED_NO_SUCH_MEMBER] = "the named node is not a voter",
	[REFUSED_LAST_VOTER] = "the last voter cannot leave",
	[REFUSED_TOO_MANY] = "a cluster has at most 64 members",
	[REFUSED_NO_TARGET] = "no other voter can take over the leadership",
	[REFUSED_QUORUMS] = "the configured quorums would not intersect after this change",
};

struct consensus *consensus_new(const struct node_env *env, const struct consensus_hooks *hooks, struct storage *storage,
				struct outbox *outbox)
{
	struct consensus *c = must_calloc(1, sizeof(*c));

	c->env = env;
	c->hooks = hooks;
	c->storage = storage;
	c->outbox = outbox;
	c->protocol = env->options->protocol;
	c->view.leader = "";
	return c;
}

void consensus_free(struct consensus *c)
{
	if (c->driver)
		c->protocol->close(c->driver);
	buf_release(&c->founding.text);
	free(c);
}

const struct consensus_view *consensus_view(const struct consensus *c)
{
	return &c->view;
}

bool consensus_can_forward(const struct consensus *c)
{
	return *c->view.leader && !view_is_founding(&c->view) && !env_is_self(c->env, c->view.leader);
}

/* --- Steps --- */

const struct outcome *consensus_step(struct consensus *c, const struct event *event)
{
	struct outcome *outcome = &c->outcome;
	bool was_transferring = c->view.transferring;

	assert(c->started);
	assert(!c->stepping);
	outcome->unknown = outcome->elsewhere = false;
	outcome->refused = REFUSED_NOT;
	outcome->why = nullptr;
	outcome->number = 0;
	if (event->kind != EVENT_ROTATED && lineage_stopping(c)) {
		outcome->refused = REFUSED_NOT_LEADER;
	} else {
		c->stepping = true;
		c->protocol->event(c->driver, event, outcome);
		c->stepping = false;
	}
	if (event->kind == EVENT_ROTATED) {
		lineage_record(c);
		commit_record_write(c, true);
	}
	if (outcome->refused) {
		outcome->number = 0;
		if (!outcome->why)
			outcome->why = permanent[outcome->refused];
		outcome->elsewhere = !outcome->why && outcome->refused != REFUSED_ALREADY;
	} else if (event->kind == EVENT_TRANSFER) {
		c->view.transferring = c->view.leads;
	}
	if (was_transferring && !c->view.transferring && c->view.leads)
		drain_note_failure(c);
	return outcome;
}

uint64_t consensus_propose(struct consensus *c, const struct wire_text *commands, size_t count)
{
	assert(count > 0);
	return consensus_step(c, &(struct event){ .kind = EVENT_PROPOSE, .commands = { commands, count } })->number;
}

/* The step's own messages have not been sent yet. */
static void cancel_messages_of_past_term(struct consensus *c, const struct progress *progress)
{
	if (progress->term == c->lane.term && !strcmp(progress->proposer, c->lane.proposer) &&
	    (progress->leads || !c->view.leads))
		return;
	outbox_cancel(c->outbox, nullptr, LANE_ENTRIES);
	c->lane.term = progress->term;
	snprintf(c->lane.proposer, sizeof(c->lane.proposer), "%s", progress->proposer);
}

/* A former leader returns the forwards of its epoch, so that they need not fail.  That is worth a short wait for its link. */
static void cancel_long_forwards(struct consensus *c)
{
	struct flow_load load = outbox_link_load(c->outbox, c->lane.leader, LANE_FORWARDS);

	if (load.unsent > later(link_bytes_in(load.rate, c->env->options->request_timeout_ns / 2), RETURNED_BYTES))
		outbox_cancel(c->outbox, c->lane.leader, LANE_FORWARDS);
}

/* A leader ignores the forwards of other epochs, and needs no further promise. */
static void cancel_messages_for_past_leader(struct consensus *c, const struct stepped *step)
{
	if (step->epoch != c->view.epoch)
		cancel_long_forwards(c);
	if (*step->leader && step->epoch != c->lane.leader_epoch) {
		snprintf(c->lane.leader, sizeof(c->lane.leader), "%s", step->leader);
		c->lane.leader_epoch = step->epoch;
		outbox_cancel(c->outbox, step->leader, LANE_FORWARDS);
	}
	if (*step->leader && !c->lane.has_leader && !step->leads)
		outbox_cancel(c->outbox, nullptr, LANE_ENTRIES);
	c->lane.has_leader = *step->leader;
}

void consensus_progressed(struct consensus *c, const struct progress *progress)
{
	if (!c->started)
		return;
	cancel_messages_of_past_term(c, progress);
	lineage_step(c, progress);
	commit_record_step(c, progress);
}

void consensus_stepped(struct consensus *c, const struct stepped *step)
{
	struct consensus_view *view = &c->view;

	assert(!step->leads || env_is_self(c->env, step->leader));
	c->hooks->stepped(c->env->node, step);
	cancel_messages_for_past_leader(c, step);
	outbox_set_leading(c->outbox, step->leads);
	view->commit = later(view->commit, step->commit);
	if (step->reads_confirmed) {
		view->confirmed_round = step->reads_confirmed;
		view->read_index = step->read_index;
	}
	if (step->reads_lost)
		view->lost_round = step->reads_lost;
	if (view_wins_epoch(view, step)) {
		view->inherited = storage_last_index(c->storage);
		view->led_epoch = step->epoch;
	}
	view->leads = step->leads;
	view->transferring &= step->leads && !step->transfer_failed;
	view->draining &= step->leads;
	view->throttling &= step->leads;
	view->leader = step->leader;
	view->epoch = step->epoch;
	view->tick_ns = earlier(step->deadline_ns, commit_record_deadline(c));
}

/* --- Members --- */

void consensus_members(const struct consensus *c, struct members *members)
{
	c->protocol->members(c->driver, members);
}

enum membership consensus_membership(const struct consensus *c, const char *name)
{
	const struct member *member;
	struct members all;

	consensus_members(c, &all);
	member = members_find(&all, name);
	if (!member)
		return NOT_A_MEMBER;
	return member->voter ? VOTER : LEARNER;
}

void consensus_status(const struct consensus *c, struct standing *standing)
{
	*standing = (struct standing){};
	c->protocol->standing(c->driver, standing);
}

void consensus_standing(const struct consensus *c, struct standing *standing)
{
	consensus_status(c, standing);
	json_decref(standing->own);
	json_decref(standing->more);
	standing->own = standing->more = nullptr;
}

bool consensus_is_quorum(const struct consensus *c, uint64_t subset, uint64_t voters)
{
	assert(!(subset & ~voters));
	if (c->protocol->can_elect)
		return c->protocol->can_elect(c->driver, subset);
	return 2 * __builtin_popcountll(subset) > __builtin_popcountll(voters);
}

bool consensus_can_commit(const struct consensus *c, uint64_t subset, uint64_t voters)
{
	return c->protocol->can_commit ? c->protocol->can_commit(c->driver, subset) : consensus_is_quorum(c, subset, voters);
}

bool consensus_stays_learner(const struct consensus *c, const char *name)
{
	return c->protocol->stays_learner && c->protocol->stays_learner(c->driver, name);
}

bool consensus_change_is_stored(struct consensus *c, const char *name)
{
	return !c->protocol->may_retire || c->protocol->may_retire(c->driver, name);
}

/* --- Snapshots and backups --- */

bool consensus_put_snapshot_header(struct consensus *c, uint64_t index, struct buf *header)
{
	enum { TERMS = 3 };     /* The newest terms reveal a fork, and the header must fit into the first chunk. */

	if (!c->protocol->snapshot_header(c->driver, index, header))
		return false;
	if (identity_is_id(c->view.cluster_id))
		wire_put_unless_zero(header, "cluster_id", c->view.cluster_id);
	else
		wire_put_unless_zero(header, "cluster", c->view.restore_id);
	lineage_put_field(c, header, TERMS);
	return true;
}

struct store_pos consensus_oldest_record(const struct consensus *c)
{
	return c->protocol->keep_from ? c->protocol->keep_from(c->driver) : (struct store_pos){};
}

struct registers_extent consensus_registers(const struct consensus *c)
{
	return c->protocol->registers ? c->protocol->registers(c->driver) : (struct registers_extent){};
}

void consensus_move_registers(struct consensus *c, uint32_t segment)
{
	if (c->protocol->move_registers)
		c->protocol->move_registers(c->driver, segment);
}

struct request_cost consensus_own_request_cost(const struct consensus *c, struct wire_text type, struct wire_text body)
{
	if (!c->protocol->own_request_cost)
		return (struct request_cost){ .bytes = body.len, .grows = true };
	return c->protocol->own_request_cost(c->driver, type, body);
}

bool consensus_export_state(struct consensus *c, uint64_t before_ns, struct buf *records)
{
	return !c->protocol->beside || c->protocol->beside(c->driver, before_ns, records);
}

void consensus_snapshot_loaded(struct consensus *c, uint64_t index)
{
	c->view.commit = index;
}
