/* metrics: see metrics.h */
#include "lib/node/kit/metrics.h"
#include "lib/base/buf.h"
#include "lib/base/err.h"
#include "lib/base/path.h"
#include "lib/base/write.h"
#include "lib/format/log/folder.h"

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

enum { METRIC_BYTES = 64, INCLUDE_BYTES_MAX = 64 << 10 };

/* --- Histograms --- */

/* Each bucket's inclusive upper bound, from 100 microseconds to 10 seconds. */
static const uint64_t bound_ns[METRICS_BUCKETS] = {
	100000, 250000, 500000, 1000000, 2500000, 5000000, 10000000, 25000000, 50000000, 100000000, 250000000,
	500000000, 1000000000, 2500000000, 5000000000, 10000000000, UINT64_MAX,
};

void metrics_observe(struct metrics_histogram *h, uint64_t ns)
{
	size_t i = 0;

	while (ns > bound_ns[i])
		i++;
	h->count[i]++;
	h->sum_ns += (double)ns;
}

/* --- Words --- */

struct help { const char *name, *text; };

static const struct help helps[] = {
	{ "role", "1 for the node's current role, 0 for each other role." },
	{ "leader", "1 if the node has a leader, whose name is in the leader label; otherwise 0." },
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
	{ "follower_index", "Highest index that the leader knows to be replicated on the follower." },
	{ "follower_lag_entries", "Committed entries that the follower has not confirmed to the leader." },
	{ "follower_silence_ns",
		"Time since the follower last replied to the leader, or since the election if that is later." },
	{ "metrics_timestamp_us", "Unix time at which the node wrote these metrics." },
	{ "priority", "The --priority of this node as a leader." },
	{ "waiting", "Requests that are waiting for a reply." },
	{ "watches", "Watches that the node holds." },
	{ "watch_bytes", "Memory that the watches take." },
	{ "log_bytes", "Size of the records in the log." },
	{ "disk_free_bytes", "Free space on the file system of the node's directory." },
	{ "disk_needed_bytes", "Free space that the node needs for its next snapshot, with a margin." },
	{ "disk_advised_bytes", "Free space with which the volume has room for three times the state." },
	{ "rights_checksum", "Checksum of the allow lines of this host; absent without such lines." },
	{ "disk_low", "1 if the node has too little disk space for its state to grow; otherwise 0." },
	{ "memory_used_bytes", "Memory that the state needs, with its reserve for peaks. Growth is refused at the budget." },
	{ "memory_budget_bytes", "Memory that the node may use." },
	{ "memory_low", "1 if the node has too little memory for its state to grow; otherwise 0." },
	{ "checksum_mismatch", "1 if the node and a peer have different entries or states; otherwise 0." },
	{ "repair_pending", "1 if the node has a damaged file that it has not replaced yet, or is rejoining; otherwise 0." },
	{ "scrubs", "Completed checks of all files of the node's directory." },
	{ "damaged_files", "Damaged or missing files that the node has found." },
	{ "repairs", "Completed repairs, from memory or by rejoining the cluster." },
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
	{ "plain_writes", "Write requests in the compact form that the node parses fastest." },
	{ "stale_reads", "Reads served from local state without confirmation by a quorum." },
	{ "snapshots", "Snapshots taken." },
	{ "snapshots_installed", "Snapshots received from another node and installed." },
	{ "leader_changes", "Changes of the known leader, including each change to or from no leader." },
	{ "leader_elections", "Completed elections that the node has observed, excluding the first after it started." },
	{ "dropped_lines", "Messages dropped because the output or the disk was too far behind, or the disk was full." },
	{ "dropped_bytes", "Bytes of output dropped because the reader was too far behind." },
	{ "revocations", "Names that this host has revoked; absent without any." },
	{ "revocations_checksum", "Checksum of the names that this host has revoked; absent without any." },
	{ "revoked_certificates", "Certificates that this host's revocation lists name; absent without any." },
	{ "revocation_lists_checksum", "Checksum of the certificates that this host's revocation lists name; 0 without any." },
	{ "certificate_expiry_timestamp_seconds", "Unix time at which this host's certificate, or an authority that it needs, expires." },
	{ "certificate_renewal_timestamp_seconds", "Unix time by which that certificate or authority should have been renewed." },
	{ "shared_authority", "1 if one authority can issue certificates for both hosts and clients; otherwise 0." },
	{ "refusing_clients", "1 if this host lacks its allow lines, a valid certificate or its address; otherwise 0." },
	{ "client_connections", "Open connections of the client at this host." },
	{ "client_connections_refused", "Connections of the client that this host refused, displaced or revoked." },
	{ "client_requests_refused", "Requests of the client that this host refused for lack of a right." },
	{ "rights_refusals", "Requests that this host refused because the client lacked the right." },
	{ "strangers", "Messages ignored because they came from another cluster." },
	{ "watches_canceled", "Watches ended because the node reached its limit for their number or their memory." },
	{ "understands", "Newest version of the log command format that the node supports." },
	{ "store_version", "Version of the store that the node has applied." },
	{ "cluster_id", "Random identifier of the cluster." },
	{ "cluster", "Identifier of the backup or the forced restart from which the cluster was created." },
	{ "bytes_in", "Bytes read from standard input." },
	{ "bytes_out", "Bytes written to standard output." },
	{ "entries_applied", "Log entries applied to the state machine, counting each command of a batch." },
	{ "keys", "Number of keys in the store." },
	{ "state_bytes", "Total size of the keys and values in the store." },
	{ "sessions", "Client sessions retained to detect retries." },
	{ "stamp", "Highest session stamp of any applied request; 0 if there is none." },
	{ "leases", "Number of active leases." },
	{ "lease_limited_clients", "Clients that hold leases and cannot create another; those without a name count as one." },
	{ "leases_exhausted", "1 if no client can create a lease or get a lock; otherwise 0." },
	{ "timers", "Number of keys with a time to live." },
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

/* --- Lines --- */

struct text {
	struct buf b;
	const char *id;
	char metric[METRIC_BYTES];      /* the name of the current metric */
	double divisor;                 /* converts its values to seconds, or is 1 */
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

/* Writes the TYPE and HELP lines, and makes the metric the current one. */
static void begin_metric(struct text *t, const char *name, const char *type)
{
	const char *unit = strrchr(name, '_');
	bool is_time = unit && (!strcmp(unit, "_us") || !strcmp(unit, "_ns"));
	size_t stem = is_time ? (size_t)(unit - name) : strlen(name);

	t->divisor = !is_time ? 1 : !strcmp(unit, "_us") ? 1e6 : 1e9;
	snprintf(t->metric, METRIC_BYTES, "faultline_%.*s%s%s", (int)stem, name, is_time ? "_seconds" : "",
		 !strcmp(type, "counter") ? "_total" : "");
	buf_printf(&t->b, "# TYPE %s %s\n# HELP %s %s\n", t->metric, type, t->metric, help_of(name));
}

/* Writes a sample of the current metric.  The label is left out if `text` is NULL. */
static void put_sample(struct text *t, const char *suffix, const char *label, const char *text, double value)
{
	buf_printf(&t->b, "%s%s{id=\"", t->metric, suffix);
	put_escaped(&t->b, t->id);
	if (text) {
		buf_printf(&t->b, "\",%s=\"", label);
		put_escaped(&t->b, text);
	}
	buf_printf(&t->b, "\"} %.16g\n", value);        /* exact for integers up to 2^53 */
}

static void put_number(struct text *t, const char *name, const char *type, double value)
{
	begin_metric(t, name, type);
	put_sample(t, "", NULL, NULL, value / t->divisor);
}

/* The label is the first word of the name, as in follower_index.  The timestamp carries the cluster's id. */
static void put_family(struct text *t, const char *name, const char *type, json_t *samples)
{
	char label[METRIC_BYTES] = "cluster_id";
	const char *key;
	json_t *number;

	if (strcmp(name, "metrics_timestamp_us") != 0)
		snprintf(label, sizeof(label), "%.*s", (int)strcspn(name, "_"), name);
	begin_metric(t, name, type);
	json_object_foreach(samples, key, number)
		put_sample(t, "", label, key, json_number_value(number) / t->divisor);
}

static void put_histogram(struct text *t, const char *name, const struct metrics_histogram *h)
{
	double count = 0;
	char bound[16];

	begin_metric(t, name, "histogram");
	for (size_t i = 0; i < METRICS_BUCKETS; i++) {
		count += (double)h->count[i];
		snprintf(bound, sizeof(bound), "%g", (double)bound_ns[i] / t->divisor);
		put_sample(t, "_bucket", "le", bound_ns[i] == UINT64_MAX ? "+Inf" : bound, count);
	}
	put_sample(t, "_sum", NULL, NULL, h->sum_ns / t->divisor);
	put_sample(t, "_count", NULL, NULL, count);
}

static void put_role(struct text *t, const char *role)
{
	static const char *const roles[] = { "follower", "candidate", "leader", "learner" };
	bool known = false;

	begin_metric(t, "role", "gauge");
	for (size_t i = 0; i < sizeof(roles) / sizeof(*roles); i++) {
		known |= !strcmp(roles[i], role);
		put_sample(t, "", t->metric, roles[i], !strcmp(roles[i], role));
	}
	if (!known)
		put_sample(t, "", t->metric, role, 1);
}

static void put_leader(struct text *t, const char *leader)
{
	begin_metric(t, "leader", "gauge");
	put_sample(t, "", "leader", leader, leader != NULL);
}

static void put_list(struct text *t, const char *name, const json_t *list)
{
	const json_t *first = json_array_get(list, 0);

	put_number(t, name, "gauge", json_is_number(first) ? json_number_value(first) : (double)json_array_size(list));
}

static void put_member(struct text *t, const char *name, json_t *value)
{
	if (!strcmp(name, "role") && json_is_string(value))
		put_role(t, json_string_value(value));
	else if (!strcmp(name, "leader"))
		put_leader(t, json_string_value(value));
	else if (json_is_number(value))
		put_number(t, name, "gauge", json_number_value(value));
	else if (json_is_boolean(value))
		put_number(t, name, "gauge", json_is_true(value));
	else if (json_is_array(value))
		put_list(t, name, value);
	else if (json_object_size(value))
		put_family(t, name, "gauge", value);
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
			put_number(t, name, "counter", json_number_value(value));
		else if (help_of(name) && json_object_size(value))
			put_family(t, name, "counter", value);
}

/* --- The file --- */

/* Appends the whole text of the file, or nothing. */
static void put_include(struct buf *b, const char *path)
{
	static bool logged;
	char *text = buf_room(b, INCLUDE_BYTES_MAX + 1);
	int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);         /* a FIFO must not block the node */
	ssize_t len = fd < 0 ? -1 : pread(fd, text, INCLUDE_BYTES_MAX + 1, 0);
	bool unusable = len < 0 ? errno != ENOENT : len > INCLUDE_BYTES_MAX;

	if (unusable && !logged)
		warn("cannot include '%s' in the metrics: %s", path,
		     len < 0 ? strerror(errno) : "the file is larger than 64 KiB");
	logged = unusable;
	if (fd >= 0)
		close(fd);
	if (unusable || len <= 0)
		return;
	b->len += (size_t)len;
	if (text[len - 1] != '\n')
		buf_putc(b, '\n');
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

/* Replaces the file at `target`, which is not a symbolic link. */
static int replace_file(const char *target, const struct buf *b, struct store_report *report)
{
	struct stat st;
	char *aside;
	int rc = 0;

	if (!stat(target, &st) && !S_ISREG(st.st_mode) && !S_ISDIR(st.st_mode)) {
		snprintf(report->text, sizeof(report->text), "cannot write '%.400s': it is not a regular file", target);
		return STORE_ESYSTEM;
	}
	aside = path_with_suffix(target, PATH_TEMPORARY ".new");
	if (write_file(aside, b) < 0 || rename(aside, target) < 0) {
		report->no_room = folder_is_full(errno);
		snprintf(report->text, sizeof(report->text), "cannot write '%.400s': %s", target, strerror(errno));
		unlink(aside);
		rc = STORE_ESYSTEM;
	}
	free(aside);
	return rc;
}

int metrics_write(const char *path, json_t *status, const struct metrics_latency *latency, const char *include,
		  struct store_report *report)
{
	const char *id = json_string_value(json_object_get(status, "id"));
	struct text t = { .id = id ? id : "" };
	char *target = path_follow(path);
	int rc;

	if (!target) {
		snprintf(report->text, sizeof(report->text), "cannot follow the link '%.400s': %s", path,
			 strerror(errno));
		return STORE_ESYSTEM;
	}
	put_status(&t, status);
	put_histogram(&t, "request_duration_ns", &latency->request);
	put_histogram(&t, "flush_duration_ns", &latency->flush);
	if (include)
		put_include(&t.b, include);
	buf_puts(&t.b, "# EOF\n");
	rc = replace_file(target, &t.b, report);
	free(target);
	buf_release(&t.b);
	return rc;
}
