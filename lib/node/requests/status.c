/* status: collects the fields of `status_ok` from all modules.  The metrics file is made from the same fields. */
#include "lib/node/requests/status.h"
#include "lib/node/kit/host.h"
#include "lib/node/kit/repair.h"
#include "lib/node/requests/client_shares.h"
#include "lib/node/requests/preference.h"
#include "lib/node/requests/progress.h"

#include <stdlib.h>

static void add(json_t *to, const char *name, uint64_t value)
{
	json_object_set_new(to, name, json_integer((json_int_t)value));
}

/* Releases the array or object. */
static void add_unless_empty(json_t *to, const char *name, json_t *value)
{
	if (json_object_size(value) || json_array_size(value))
		json_object_set(to, name, value);
	json_decref(value);
}

/* A follower replies to each heartbeat, so a shorter silence is normal. */
enum { SILENT_HEARTBEATS = 3 };

static json_t *followers(const struct requests *r, const struct standing *standing)
{
	json_t *all = json_object();

	for (uint32_t i = 0; i < standing->members.count; i++) {
		const char *name = standing->members.member[i].name;
		const char *obstacle = preference_obstacle(r, name);
		uint64_t silent_ns = r->env->now_ns - standing->heard_ns[i];
		json_t *follower;

		if (!standing->match[i] || !strcmp(name, r->view->leader))
			continue;
		follower = json_object();
		add(follower, "match_index", apply_visible_index(r->apply, standing->match[i] - 1));
		if (silent_ns >= SILENT_HEARTBEATS * r->env->options->heartbeat_ns)
			add(follower, "silent_ms", silent_ns / 1000000);
		if (obstacle)
			json_object_set_new(follower, "obstacle", json_string(obstacle));
		json_object_set_new(all, name, follower);
	}
	return all;
}

/* The index of the entry's first command. */
static uint64_t first_visible_index(const struct requests *r, uint64_t index)
{
	return apply_visible_index(r->apply, index) - (storage_commands_between(r->storage, index - 1, index) - 1);
}

static void add_protocol(const struct requests *r, json_t *status)
{
	static const char *const role[] = {
		[IS_FOLLOWER] = "follower", [IS_CANDIDATE] = "candidate", [IS_LEADER] = "leader", [IS_LEARNER] = "learner",
	};
	const struct apply *apply = r->apply;
	struct standing standing;

	consensus_status(r->consensus, &standing);
	json_object_set_new(status, "role", json_string(role[standing.role]));
	json_object_update(status, standing.own);
	json_object_set_new(status, "leader", *r->view->leader ? json_string(r->view->leader) : json_null());
	add(status, "commit_index", apply_visible_index(apply, standing.commit));
	add(status, "last_applied", apply_visible_index(apply, apply_index(apply)));
	add(status, "first_index", first_visible_index(r, standing.first));
	add(status, "last_index", apply_visible_index(apply, standing.last));
	add(status, "last_term", standing.last_term);
	add(status, "snapshot_index", apply_visible_index(apply, apply_snapshot_status(apply).index));
	json_object_set_new(status, "voters", members_names(&standing.members, true));
	json_object_set_new(status, "learners", members_names(&standing.members, false));
	if (standing.more)
		json_object_update(status, standing.more);
	if (standing.role == IS_LEADER && standing.commit < r->view->inherited)
		json_object_set_new(status, "awaits_commit", json_true());
	if (standing.role == IS_LEADER)
		json_object_set_new(status, "followers", followers(r, &standing));
	json_decref(standing.own);
	json_decref(standing.more);
}

static json_t *counters(const struct counters *c)
{
	json_t *o = json_object();

	add(o, "lines", c->lines);
	add(o, "bad_lines", c->bad_lines);
	add(o, "not_mine", c->not_mine);
	add(o, "requests", c->requests);
	add(o, "plain_writes", c->plain_writes);
	add(o, "errors", c->errors);
	add(o, "forwarded", c->forwarded);
	add(o, "reads", c->reads);
	add(o, "stale_reads", c->stale_reads);
	add(o, "entries_applied", c->entries_applied);
	add(o, "flushes", c->flushes);
	add(o, "flushed_bytes", c->flushed_bytes);
	add(o, "flush_us", c->flush_ns / 1000);
	add(o, "snapshots", c->snapshots);
	add(o, "snapshots_installed", c->snapshots_installed);
	add(o, "scrubs", c->scrubs);
	add(o, "damaged_files", c->damaged_files);
	add(o, "repairs", c->repairs);
	add(o, "leader_changes", c->leader_changes);
	add(o, "dropped_lines", c->dropped_lines);
	add(o, "dropped_bytes", c->dropped_bytes);
	add(o, "strangers", c->strangers);
	add(o, "watches_canceled", c->watches_canceled);
	if (c->rights_checksum)
		add(o, "rights_refusals", c->rights_refusals);
	add(o, "bytes_in", c->bytes_in);
	add(o, "bytes_out", c->bytes_out);
	return o;
}

json_t *requests_status(struct requests *r)
{
	const char *repair = r->env->is_rejoining ? "the node is rejoining with an empty log" : apply_pending_repair(r->apply);
	json_t *status = json_object();

	json_object_set_new(status, "id", json_string(r->env->id));
	add(status, "understands", NODE_VERSION);
	if (identity_is_id(r->view->cluster_id))
		add(status, "cluster_id", r->view->cluster_id);
	if (r->view->restore_id)
		add(status, "cluster", r->view->restore_id);
	if (r->view->restore_id && r->env->options->restore)
		json_object_set_new(status, "restore", json_true());
	add_protocol(r, status);
	add(status, "priority", r->env->options->priority);
	add(status, "waiting", requests_count(r));
	add(status, "watches", requests_watch_usage(r).count);
	add(status, "watch_bytes", requests_watch_usage(r).bytes);
	add(status, "log_bytes", store_log_bytes(storage_store(r->storage)));
	add(status, "flush_max_us", r->env->counters->flush_max_ns / 1000);
	host_put_status(r->env->counters, status);
	space_put_status(r->space, status);
	if (storage_has_requested_scrub(r->storage))
		json_object_set_new(status, "scrubbing", json_true());
	if (r->env->is_rejoining)
		json_object_set_new(status, "rejoining", json_true());
	if (repair)
		json_object_set_new(status, "repairing", repair_json(repair));
	if (apply_comparison_outcome(r->apply))
		json_object_set_new(status, "comparison", json_string(apply_comparison_outcome(r->apply)));
	add_unless_empty(status, "differs", apply_checksum_differences(r->apply));
	if (apply_is_outvoted(r->apply))
		json_object_set_new(status, "outvoted", json_true());
	add_unless_empty(status, "outsiders", consensus_outsiders(r->consensus));
	add_unless_empty(status, "outdated", consensus_refused_members(r->consensus));
	apply_put_status(r->apply, status);
	client_shares_put_status(r, status);
	json_object_set_new(status, "counters", counters(r->env->counters));
	return status;
}

void status_reply(struct requests *r, const struct origin *to, struct wire_text body)
{
	json_t *status = requests_status(r);
	struct wire_value pending;
	struct buf b = {};
	char *text;

	wire_body(WIRE_NAMES("pending"), body, &pending);
	if (wire_true(&pending))
		add(status, "pending", progress_count(r, to->src));
	text = json_dumps(status, JSON_COMPACT);
	buf_puts(&b, "\"type\":\"status_ok\",");
	buf_add(&b, text + 1, strlen(text) - 2);
	consensus_put_evidence_reply(r->consensus, to->src, body, &b);
	outbox_reply(r->outbox, to, (struct wire_text){ b.at, b.len });
	buf_release(&b);
	free(text);
	json_decref(status);
}
