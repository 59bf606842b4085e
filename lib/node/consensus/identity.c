/*
 * identity: the random id that keeps the nodes of different clusters apart.
 *
 * Two clusters can have the same node names, terms and indexes, for example after two restores of one backup.  Their logs would
 * match, and their replicas would differ unnoticed.  So each cluster agrees on an id, through its log:
 *
 *     ["version",N,ID,JUMP]                    an entry; the first committed one counts
 *     {"cluster_id":ID,"after":N}              a record in each segment
 *     {"type":...,"cluster_id":ID}             a field in each message between nodes
 *
 * N is the version of the store: see first_version.  JUMP is 0, except in a cluster that inherits entries from a former
 * one: see jump_target.
 *
 * A new cluster is FOUNDING, and serves no request until it has committed an odd id.  A cluster whose directories are older
 * than ids has the id NONE.  It keeps serving, leaves the field out, and commits an even id with its first mark (upgrade.c).
 *
 * Invariants: only a committed id appears in a message.  A node that has entries never changes its id.  A FOUNDING node holds no
 * client's entry.  A node that has entries and the id NONE never adopts an odd id, so a new cluster cannot overwrite it.
 */
#include "lib/base/clock.h"
#include "lib/node/consensus/state.h"
#include "lib/node/keys/mark.h"

#include <inttypes.h>
#include <stdio.h>

#define RECORD_BEGIN "{\"cluster_id\":"

/* --- The record --- */

void identity_record(struct consensus *c)
{
	char text[96];
	int len = snprintf(text, sizeof(text), RECORD_BEGIN "%" PRIu64 ",\"after\":%" PRIu64 "}", c->view.cluster_id,
			   c->identity.inherited);

	if (c->identity.recorded)
		storage_append_text(c->storage, (struct wire_text){ text, (size_t)len });
}

/* A directory with entries and without the record has the id NONE. */
void identity_set(struct consensus *c, uint64_t id)
{
	c->view.cluster_id = id;
	store_adopt_cluster_id(storage_store(c->storage), id);
	c->identity.recorded |= id != IDENTITY_NONE;
	identity_record(c);
	c->identity.suspect_ns = 0;
	if (id == IDENTITY_FOUNDING)
		c->identity.live_id = c->identity.nonce = 0;
	c->hooks->cluster_id_changed(c->env->node);
}

void identity_found(struct consensus *c, uint64_t inherited)
{
	c->identity.inherited = inherited;
	identity_set(c, IDENTITY_FOUNDING);
}

bool identity_parse(struct wire_text json, uint64_t *id, uint64_t *inherited)
{
	struct wire_walk w = { json.p, json.p + json.len };

	return WIRE_TAKE(&w, RECORD_BEGIN) && wire_take_u64(&w, id) && WIRE_TAKE(&w, ",\"after\":") &&
	       wire_take_u64(&w, inherited) && WIRE_TAKE(&w, "}");
}

bool identity_load(struct consensus *c, struct wire_text json)
{
	uint64_t id, inherited;

	if (!identity_parse(json, &id, &inherited))
		return false;
	c->view.cluster_id = id;
	c->identity.inherited = inherited;
	c->identity.recorded = true;
	return true;
}

/* --- Snapshots --- */

/* Only a cluster with a restore id can have inherited the snapshot of a former one. */
static bool is_own_label(const struct consensus *c, uint64_t label)
{
	return !label || label == c->view.cluster_id || c->view.restore_id;
}

bool identity_owns_loaded_snapshot(const struct consensus *c)
{
	return is_own_label(c, c->identity.snapshot_label);
}

bool consensus_owns_snapshot(const struct consensus *c, struct wire_text header)
{
	return !header.len || is_own_label(c, store_snapshot_label(header.p, header.len));
}

/* --- The entry --- */

uint64_t identity_of_entry(struct consensus *c, uint64_t index)
{
	struct mark mark;

	return index > c->identity.inherited && mark_parse(storage_entry(c->storage, index), &mark) ? mark.id : 0;
}

void consensus_entry_loaded(struct consensus *c, uint64_t index, struct wire_text command)
{
	struct identity *identity = &c->identity;
	struct mark mark;

	if (!mark_parse(command, &mark))
		return;
	versions_note_mark(c, &mark);
	if (!mark.has_id)
		return;
	/* Paxos may load a proposal that lost after the one that was chosen. */
	if (identity->jump.id == c->view.cluster_id && identity_is_id(c->view.cluster_id))
		return;
	identity->jump.id = mark.id;
	identity->jump.index = index;
	identity->jump.target = mark.jump;
}

void consensus_find_cluster_id(struct consensus *c, uint64_t index)
{
	uint64_t id = identity_of_entry(c, index);

	if (identity_is_id(id))
		identity_set(c, id);
}

/* The entry with the cluster's id is committed, even if a restarted node has not applied it yet. */
uint64_t consensus_pending_index_offset(const struct consensus *c, uint64_t applied)
{
	const struct identity *identity = &c->identity;
	uint64_t unshifted;

	if (identity->jump.id != c->view.cluster_id || applied >= identity->jump.index)
		return 0;
	unshifted = applied + storage_commands_between(c->storage, applied, identity->jump.index);
	return identity->jump.target - earlier(unshifted, identity->jump.target);
}

/*
 * Clients hold indexes of the former cluster that the inherited state has never reached.  The indexes of the new cluster start at
 * the time in microseconds, which is greater if the clock is right and no cluster averages a million commands per second.
 */
static uint64_t jump_target(const struct consensus *c)
{
	const uint64_t lockstep_base = UINT64_C(1) << 50, most = WIRE_NUMBER_MAX / 4 * 3;
	uint64_t us = c->env->options->lockstep ? lockstep_base + c->env->now_ns / 1000 : realtime_us();
	uint64_t next = c->hooks->visible_index(c->env->node, storage_last_index(c->storage) + 1);

	/* The clock is behind an earlier jump: the indexes still skip 2^32 entries or more. */
	if (us <= next)
		us = next + UINT32_MAX + us % UINT32_MAX;
	return earlier(us, most);
}

/* The state of a --machine program has no version beyond that of the id. */
static unsigned first_version(const struct consensus *c)
{
	if (c->env->options->machine)
		return MARK_ID_VERSION;
	return view_is_founding(&c->view) ? NODE_VERSION : NODE_BASE_VERSION;
}

static void propose_id(struct consensus *c)
{
	bool founding = view_is_founding(&c->view);
	/* All ids have 16 digits, so message sizes do not depend on the random number. */
	uint64_t id = (WIRE_NUMBER_MAX / 4 + env_random_id(c->env) % (WIRE_NUMBER_MAX / 4)) * 2 + founding;
	char text[96];
	int len = snprintf(text, sizeof(text), MARK_BEGIN "%u,%" PRIu64 ",%" PRIu64 "]", first_version(c), id,
			   founding && c->identity.inherited ? jump_target(c) : 0);

	if (!consensus_propose(c, &(struct wire_text){ text, (size_t)len }, 1))
		return;
	c->identity.proposed_epoch = c->view.epoch;
	env_repeat_turn(c->env);
}

static bool may_propose_id(struct consensus *c)
{
	return view_is_founding(&c->view) ? consensus_may_create_data(c) : consensus_may_log_mark(c);
}

void consensus_propose_cluster_id(struct consensus *c, uint64_t submitted)
{
	const struct consensus_view *view = &c->view;
	uint64_t examined = submitted;

	/* A --machine program can be stuck on an inherited command, which only a cluster with an id can skip. */
	if (c->env->options->machine) {
		examined = later(submitted, c->identity.inherited);
		while (view_is_founding(view) && examined < view->commit)
			consensus_find_cluster_id(c, ++examined);
	}
	/* Wait until the entries of earlier leaders are examined: one of them may have proposed an id. */
	if (identity_is_id(view->cluster_id) || !view->leads || c->identity.proposed_epoch == view->epoch ||
	    examined < view->inherited)
		return;
	if (may_propose_id(c))
		propose_id(c);
}
