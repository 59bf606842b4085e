/*
 * recovery: loads the protocol's state from the log at a start, and appends what a later start will need.
 *
 * The runtime's own records lie between those of the protocol.  Each is repeated in every segment, so that older
 * segments can be dropped.
 */
#include "lib/base/err.h"
#include "lib/node/consensus/restore_id.h"
#include "lib/node/consensus/state.h"

#include <assert.h>
#include <stdio.h>

void consensus_open(struct consensus *c, const struct members *initial)
{
	const char *why = nullptr;

	assert(!c->driver);
	initial_members_open(c, initial);
	c->driver = c->protocol->open(c->env->node, c->env->options, initial, &why);
	if (!c->driver)
		die_usage("%s", why);
}

void consensus_load_snapshot(struct consensus *c, struct wire_text header, uint64_t bytes)
{
	const char *why = c->protocol->load_snapshot(c->driver, header, bytes);

	if (why)
		node_die(STORE_ECORRUPT, "cannot load the newest snapshot of '%s': %s", c->env->id, why);
	c->identity.snapshot_label = store_snapshot_label(header.p, header.len);
	lineage_load_snapshot(c, header);
}

const char *consensus_load_record(struct consensus *c, struct wire_text json, struct store_pos pos)
{
	struct wire_walk walk = { json.p, json.p + json.len };

	assert(!c->started);
	if (restore_id_parse(json, &c->view.restore_id) || identity_load(c, json))
		return nullptr;
	if (commit_record_load(c, json)) {
		lineage_load_commit(c);
		return nullptr;
	}
	if (lineage_load(c, json) || upgrade_load(c, json))
		return nullptr;
	c->loaded_promise |= WIRE_TAKE(&walk, "{\"promised\":");
	return c->protocol->load_record(c->driver, json, pos);
}

int consensus_check_loaded(const struct consensus *c, struct store_report *report)
{
	uint64_t missing = c->protocol->missing_entry ? c->protocol->missing_entry(c->driver) : 0;

	if (!identity_owns_loaded_snapshot(c)) {
		snprintf(report->text, sizeof(report->text), "the newest snapshot and the log of node '%s' belong to different clusters",
			 c->env->id);
		return STORE_EFOREIGN;
	}
	if (!missing)
		return 0;
	snprintf(report->text, sizeof(report->text), "entry %ju is missing from the log", (uintmax_t)missing);
	return STORE_ECORRUPT;
}

void consensus_load_finished(struct consensus *c)
{
	uint64_t last = storage_last_index(c->storage);

	if (view_is_founding(&c->view) && c->identity.inherited > last)
		die(EXIT_USAGE, "the restore of node '%s' was interrupted: start it with --restore again", c->env->id);
	if (!c->identity.recorded && !last && !c->loaded_promise)
		c->view.cluster_id = IDENTITY_FOUNDING;
	lineage_load_finished(c);
	commit_record_loaded(c);
}

void consensus_start(struct consensus *c)
{
	assert(c->driver);
	assert(!c->started);
	c->started = true;
	c->started_ns = c->env->now_ns;
	versions_start(c);
	consensus_step(c, &(struct event){ .kind = EVENT_START });
}

void consensus_segment_started(struct consensus *c)
{
	consensus_step(c, &(struct event){ .kind = EVENT_ROTATED });
	restore_id_record(c);
	identity_record(c);
	upgrade_record(c);
}

/* --- New clusters --- */

void consensus_found_cluster(struct consensus *c, uint64_t restore_id, uint64_t inherited)
{
	restore_id_set(c, restore_id);
	identity_found(c, inherited);
}

bool consensus_is_founding_record(struct wire_text json, uint64_t *restore_id)
{
	uint64_t id, inherited;

	return restore_id_parse(json, restore_id) || identity_parse(json, &id, &inherited);
}

bool consensus_force_new_cluster(struct consensus *c)
{
	uint64_t index;

	assert(!c->started);
	index = c->protocol->alone(c->driver);
	if (index)
		identity_found(c, index);
	return index != 0;
}
