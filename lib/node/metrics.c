/* metrics: see metrics.h */
#include "lib/node/metrics.h"
#include "lib/base/buf.h"
#include "lib/base/err.h"
#include "lib/base/write.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

enum { METRIC_BYTES = 64 };

/* --- Words --- */

struct help { const char *name, *text; };

static const struct help helps[] = {
	{ "role", "1 for the node's current role, 0 for each other role." },
	{ "leader", "1 if the node knows a leader, which the leader label names; otherwise 0." },
	{ "term", "Latest Raft term that the node has seen." },
	{ "ballot", "Round of the Paxos ballot that the node leads or follows." },
	{ "promised", "Round of the highest Paxos ballot that the node has promised." },
	{ "registers", "Number of Paxos registers on this node." },
	{ "commit_index", "Highest index known to be committed." },
	{ "last_applied", "Highest index applied to the state machine." },
	{ "first_index", "Lowest index in the log." },
	{ "last_index", "Highest index in the log." },
	{ "last_term", "Term or ballot round of the last log entry." },
	{ "snapshot_index", "Last index included in the newest snapshot; 0 if there is none." },
	{ "voters", "Number of voting members." },
	{ "learners", "Number of non-voting members." },
	{ "member_voter", "1 if the member is a voter, 0 if it is a learner." },
	{ "follower_index", "Index up to which the leader knows that the follower's log is complete." },
	{ "follower_lag_entries", "Committed entries that the follower has not confirmed to the leader." },
	{ "follower_silence_ns", "Time since the follower last replied to the leader, at most since the election." },
	{ "metrics_timestamp_us", "Unix time at which the node wrote these metrics." },
	{ "waiting", "Requests that are waiting for a reply." },
	{ "log_bytes", "Size of the records in the log." },
	{ "lines", "Input lines read." },
	{ "bad_lines", "Input lines that were not valid messages." },
	{ "not_mine", "Messages ignored because they were addressed to another node." },
	{ "requests", "Client requests received." },
	{ "request_duration_ns", "Time from receiving a client's read or write to replying, including error replies." },
	{ "errors", "Requests that failed with an error of the node, not of the state machine." },
	{ "forwarded", "Requests forwarded to the leader." },
	{ "flushes", "Completed flushes of the log to disk." },
	{ "flushed_bytes", "Bytes of the log flushed to disk." },
	{ "flush_us", "Total duration of the completed log flushes." },
	{ "flush_max_us", "Duration of the slowest log flush since the node started." },
	{ "flush_duration_ns", "Duration of the completed log flushes." },
	{ "flush_in_progress_ns", "Time that the current write to the log has taken so far; 0 if there is none." },
	{ "reads", "Linearizable reads served." },
	{ "stale_reads", "Reads served from local state without confirmation by a quorum." },
	{ "snapshots", "Snapshots taken." },
	{ "snapshots_installed", "Snapshots received from another node and installed." },
	{ "leader_changes", "Changes of the known leader, including each change to or from no leader." },
	{ "leader_elections", "Elections whose winner the node has seen, excluding the first since it started." },
	{ "dropped_lines", "Messages dropped because the output or the disk was too far behind." },
	{ "dropped_bytes", "Bytes of output dropped because the reader was too far behind." },
	{ "strangers", "Messages ignored because they came from another cluster." },
	{ "understands", "Newest version of the log's commands that the node supports." },
	{ "cluster_id", "Random identifier of the cluster." },
	{ "cluster", "Identifier of the backup or the forced restart from which the cluster was created." },
	{ "bytes_in", "Bytes read from standard input." },
	{ "bytes_out", "Bytes written to standard output." },
	{ "entries_applied", "Log entries applied to the state machine." },
	{ "keys", "Number of keys in the store." },
	{ "state_bytes", "Total size of the keys and values in the store." },
	{ "sessions", "Client sessions retained to detect retries." },
	{ "stamp", "Highest session stamp of any applied request; 0 if there is none." },
	{ "leases", "Number of active leases." },
	{ "machine_commands", "Commands sent to the --machine program." },
	{ "answers_differ", "Commands for which the local --machine program's reply differed from the leader's." },
};

static const char *help_of(const char *name)
{
	for (size_t i = 0; i < sizeof(helps) / sizeof(*helps); i++)
		if (!strcmp(helps[i].name, name))
			return helps[i].text;
	return NULL;
}

/* A name's end, the unit it stands for in a metric's name, and how many make one of those. */
struct unit { const char *end, *unit; double parts; };

static const struct unit units[] = {
	{ "_us", "seconds", 1e6 }, { "_ns", "seconds", 1e9 }, { "_seconds", "seconds", 1 }, { "_bytes", "bytes", 1 },
};

static const struct unit *unit_of(const char *name)
{
	size_t len = strlen(name);

	for (size_t i = 0; i < sizeof(units) / sizeof(*units); i++) {
		size_t end = strlen(units[i].end);

		if (len > end && !strcmp(name + len - end, units[i].end))
			return &units[i];
	}
	return NULL;
}

/* --- Lines --- */

struct text {
	struct buf b;
	const char *id;
};

static void put_escaped(struct buf *b, const char *s)
{
	for (; *s; s++) {
		if (*s == '\\' || *s == '"')
			buf_putc(b, '\\');
		if (*s == '\n')
			buf_puts(b, "\\n");
		else
			buf_putc(b, *s);
	}
}

/* The lines before a metric's samples; out: its name, which ends in _total where it is a counter. */
static void begin_metric(struct text *t, const char *name, const char *type, char metric[METRIC_BYTES])
{
	const struct unit *unit = unit_of(name);
	size_t stem = strlen(name) - (unit ? strlen(unit->end) : 0);

	snprintf(metric, METRIC_BYTES, "faultline_%.*s%s%s%s", (int)stem, name, unit ? "_" : "", unit ? unit->unit : "",
		 *type == 'c' ? "_total" : "");
	buf_printf(&t->b, "# TYPE %s %s\n# HELP %s %s\n", metric, type, metric, help_of(name));
}

/* `NAME{id="ID"`, to be followed by more labels and the sample's end. */
static void begin_sample(struct text *t, const char *metric, const char *suffix)
{
	buf_printf(&t->b, "%s%s{id=\"", metric, suffix);
	put_escaped(&t->b, t->id);
	buf_putc(&t->b, '"');
}

static void put_label(struct text *t, const char *label, const char *value)
{
	buf_printf(&t->b, ",%s=\"", label);
	put_escaped(&t->b, value);
	buf_putc(&t->b, '"');
}

static void end_sample(struct text *t, const char *name, const json_t *number)
{
	const struct unit *unit = unit_of(name);
	double parts = unit ? unit->parts : 1;

	if (json_is_integer(number) && parts == 1)
		buf_printf(&t->b, "} %lld\n", (long long)json_integer_value(number));
	else
		buf_printf(&t->b, "} %.15g\n", json_number_value(number) / parts);
}

static void put_number(struct text *t, const char *name, const char *type, const json_t *number)
{
	char metric[METRIC_BYTES];

	begin_metric(t, name, type, metric);
	begin_sample(t, metric, "");
	end_sample(t, name, number);
}

/* The label is the first word of the name, as in follower_index.  The timestamp carries the cluster's id. */
static void put_family(struct text *t, const char *name, json_t *samples)
{
	char metric[METRIC_BYTES], label[METRIC_BYTES] = "cluster_id";
	const char *key;
	json_t *number;

	if (strcmp(name, "metrics_timestamp_us") != 0)
		snprintf(label, sizeof(label), "%.*s", (int)strcspn(name, "_"), name);
	begin_metric(t, name, "gauge", metric);
	json_object_foreach(samples, key, number) {
		begin_sample(t, metric, "");
		put_label(t, label, key);
		end_sample(t, name, number);
	}
}

static void put_histogram(struct text *t, const char *name, const struct histogram *h)
{
	char metric[METRIC_BYTES];
	unsigned long long count = 0;

	begin_metric(t, name, "histogram", metric);
	for (size_t i = 0; i < HISTOGRAM_BUCKETS; i++) {
		count += h->count[i];
		begin_sample(t, metric, "_bucket");
		if (i < HISTOGRAM_BUCKETS - 1)
			buf_printf(&t->b, ",le=\"%g\"} %llu\n", (double)histogram_bound_ns[i] / 1e9, count);
		else
			buf_printf(&t->b, ",le=\"+Inf\"} %llu\n", count);
	}
	begin_sample(t, metric, "_sum");
	buf_printf(&t->b, "} %.15g\n", h->sum_ns / 1e9);
	begin_sample(t, metric, "_count");
	buf_printf(&t->b, "} %llu\n", count);
}

static void put_state(struct text *t, const char *metric, const char *state, bool is_so)
{
	begin_sample(t, metric, "");
	put_label(t, metric, state);
	buf_printf(&t->b, "} %d\n", is_so);
}

static void put_role(struct text *t, const char *role)
{
	static const char *const roles[] = { "follower", "candidate", "leader", "learner" };
	char metric[METRIC_BYTES];
	bool known = false;

	begin_metric(t, "role", "gauge", metric);
	for (size_t i = 0; i < sizeof(roles) / sizeof(*roles); i++) {
		known |= !strcmp(roles[i], role);
		put_state(t, metric, roles[i], !strcmp(roles[i], role));
	}
	if (!known)
		put_state(t, metric, role, true);
}

static void put_leader(struct text *t, const json_t *leader)
{
	char metric[METRIC_BYTES];

	begin_metric(t, "leader", "gauge", metric);
	begin_sample(t, metric, "");
	if (json_is_string(leader))
		put_label(t, "leader", json_string_value(leader));
	buf_printf(&t->b, "} %d\n", json_is_string(leader));
}

static void put_list(struct text *t, const char *name, const json_t *list)
{
	const json_t *first = json_array_get(list, 0);
	json_t *count;

	if (json_is_number(first)) {
		put_number(t, name, "gauge", first);
		return;
	}
	count = json_integer((json_int_t)json_array_size(list));
	put_number(t, name, "gauge", count);
	json_decref(count);
}

static void put_member(struct text *t, const char *name, json_t *value)
{
	if (!strcmp(name, "role") && json_is_string(value))
		put_role(t, json_string_value(value));
	else if (!strcmp(name, "leader"))
		put_leader(t, value);
	else if (json_is_number(value))
		put_number(t, name, "gauge", value);
	else if (json_is_array(value))
		put_list(t, name, value);
	else if (json_object_size(value))
		put_family(t, name, value);
}

static void put_status(struct text *t, json_t *status)
{
	json_t *counters = json_object_get(status, "counters"), *value;
	const char *name;

	json_object_foreach(status, name, value)
		if (help_of(name) && !json_object_get(counters, name))
			put_member(t, name, value);
	json_object_foreach(counters, name, value)
		if (help_of(name) && json_is_number(value))
			put_number(t, name, "counter", value);
}

/* --- The file --- */

/* Appends the whole text of the file, or nothing.  Returns NULL or the reason. */
static const char *include_file(struct buf *b, int fd)
{
	char *text = buf_room(b, METRICS_INCLUDE_BYTES_MAX + 1);
	ssize_t len = pread(fd, text, METRICS_INCLUDE_BYTES_MAX + 1, 0);

	if (len < 0)
		return strerror(errno);
	if (len > METRICS_INCLUDE_BYTES_MAX)
		return "the file is larger than 64 KiB";
	b->len += (size_t)len;
	if (len && text[len - 1] != '\n')
		buf_putc(b, '\n');
	return NULL;
}

static void put_include(struct buf *b, const char *path)
{
	static bool logged;
	int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);         /* a FIFO must not block the node */
	const char *why = fd >= 0 ? include_file(b, fd) : errno == ENOENT ? NULL : strerror(errno);

	if (why && !logged)
		warn("cannot include '%s' in the metrics: %s", path, why);
	logged = why != NULL;
	if (fd >= 0)
		close(fd);
}

/* The directory may be shared with other users, so a leftover file or symbolic link is replaced, never opened. */
static int write_file(const char *path, const struct buf *b)
{
	int fd, rc;

	unlink(path);
	fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
	if (fd < 0)
		return -1;
	(void)fchmod(fd, 0644);         /* overrides the umask; fails on a file system without modes */
	rc = write_all(fd, b->at, b->len) ? 0 : -1;
	if (close(fd) < 0)
		rc = -1;
	return rc;
}

int metrics_write(const char *path, json_t *status, const struct metrics_latency *latency, const char *include,
		  struct store_report *report)
{
	const char *id = json_string_value(json_object_get(status, "id"));
	struct text t = { .id = id ? id : "" };
	char aside[PATH_MAX];
	int rc = 0;

	if (snprintf(aside, sizeof(aside), "%s.new", path) >= (int)sizeof(aside)) {
		snprintf(report->text, sizeof(report->text), "the name of the metrics file is too long");
		return STORE_ESYSTEM;
	}
	put_status(&t, status);
	put_histogram(&t, "request_duration_ns", &latency->request);
	put_histogram(&t, "flush_duration_ns", &latency->flush);
	if (include)
		put_include(&t.b, include);
	buf_puts(&t.b, "# EOF\n");
	if (write_file(aside, &t.b) < 0 || rename(aside, path) < 0) {
		snprintf(report->text, sizeof(report->text), "cannot write '%.400s': %s", path, strerror(errno));
		unlink(aside);
		rc = STORE_ESYSTEM;
	}
	buf_release(&t.b);
	return rc;
}
