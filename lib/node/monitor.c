/* monitor: see monitor.h. */
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/kit/host.h"
#include "lib/node/runtime.h"
#include "lib/node/startup/damaged.h"

#include <inttypes.h>
#include <stdlib.h>

static void set(json_t *object, const char *name, uint64_t value)
{
	json_object_set_new(object, name, json_integer((json_int_t)value));
}

/* Adds a metric that has a label, and returns the object for its samples. */
static json_t *add_family(json_t *status, const char *name)
{
	json_t *samples = json_object();

	json_object_set_new(status, name, samples);
	return samples;
}

static void add_members(struct node *n, json_t *status)
{
	json_t *voter = add_family(status, "member_voter"), *lag = add_family(status, "follower_lag_entries");
	json_t *index = add_family(status, "follower_index"), *silence = add_family(status, "follower_silence_ns");
	struct standing is;

	consensus_standing(n->consensus, &is);
	for (uint32_t i = 0; i < is.members.count; i++) {
		const char *name = is.members.member[i].name;

		set(voter, name, is.members.member[i].voter);
		if (!is.match[i] || !strcmp(name, n->env.id))
			continue;
		set(index, name, apply_visible_index(n->apply, is.complete[i]));
		set(lag, name, storage_commands_between(n->storage, is.complete[i], is.commit));
		set(silence, name, n->env.now_ns - earlier(is.heard_ns[i], n->env.now_ns));
	}
}

static void write_metrics(struct node *n, json_t *status, uint64_t cluster_id)
{
	const char *include = getenv("FAULTLINE_METRICS_INCLUDE");
	struct store_report report = {};
	char label[24] = "";
	bool failed;

	if (identity_is_id(cluster_id))
		snprintf(label, sizeof(label), "%" PRIu64, cluster_id);
	set(add_family(status, "metrics_timestamp_us"), label, realtime_us());
	set(status, "flush_in_progress_ns", storage_is_busy(n->storage) ? n->env.now_ns - storage_busy_since_ns(n->storage) : 0);
	set(json_object_get(status, "counters"), "leader_elections", n->monitor.elections);
	set(status, "checksum_mismatch", json_object_get(status, "differs") != nullptr);
	set(status, "repair_pending", json_object_get(status, "repairing") != nullptr);
	host_put_metrics(&n->counters, status);
	failed = metrics_write(n->env.options->metrics, status, &n->counters.latency, include, &report);
	json_decref(status);
	n->monitor.due_ns = n->env.now_ns + n->env.options->metrics_every_ns;
	/* A damaged node's exit status has to report the damage. */
	if (n->damaged)
		return;
	if (failed && !report.no_room)
		node_die(STORE_ESYSTEM, "%s", report.text);
	if (failed && !n->monitor.no_room)
		warn("%s; the metrics file is not updated until disk space is available", report.text);
	n->monitor.no_room = failed;
}

void monitor_damaged_turn(struct node *n)
{
	if (n->monitor.due_ns <= n->env.now_ns)
		write_metrics(n, damaged_status(n), damaged_cluster_id(n));
}

void monitor_turn(struct node *n)
{
	const struct consensus_view *view = consensus_view(n->consensus);
	struct monitor *m = &n->monitor;
	json_t *status;

	/* The first leader does not count: it may have led long before this process started. */
	if (view->epoch > m->elected_epoch && *view->leader) {
		m->elections += m->elected_epoch != 0;
		m->elected_epoch = view->epoch;
	}
	if (m->due_ns > n->env.now_ns)
		return;
	status = requests_status(n->requests);
	add_members(n, status);
	write_metrics(n, status, view->cluster_id);
}
