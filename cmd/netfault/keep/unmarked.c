/* unmarked: see unmarked.h */
#include "cmd/netfault/keep/unmarked.h"
#include "cmd/netfault/keep/keep.h"
#include "lib/base/buf.h"
#include "lib/base/path.h"

#include <fnmatch.h>
#include <stdio.h>

/* How long a run may have needed to copy its directory, and to draw its report. */
#define COPY_NS INT64_C(10000000000)
#define REPORT_NS INT64_C(120000000000)
/* The time between two small files of one copy. */
#define ADJACENT_NS INT64_C(10000000)

#define JSON_LINE "{*}"
#define MESSAGE_LINE "{*\"dest\":*\"body\":*}"
#define LOG_LINE "*: *"
#define NODE_LOG_LINE "*[0-9].[0-9][0-9][0-9][0-9][0-9][0-9] *"
#define TRACE_HEADER "{\"trace\":[0-9]*,\"version\":*"
#define PAGE_STYLE "<style>:root{color-scheme:light dark}h2{font-size:17px;*"
#define COMMAND_LINE "<pre id='command'>*"

enum where { FIRST_LINE, ANY_LINE, EACH_LINE, LAST_LINE };

struct run {
	const char *directory;
	const struct listing *listed;   /* the paths of later runs, or nullptr */
	bool has_trace;
	const char *page;               /* the name of its index.html, or nullptr */
	int64_t at_ns;
	int64_t last_ns;                /* when its page or its last log was written */
	struct listing *owned;
};

/* Returns 0 unless the path is a regular file that its owner may write. */
static int64_t time_ns(const char *directory, const char *path)
{
	struct stat st;

	if (!listing_stat(directory, path, &st) || !S_ISREG(st.st_mode) || !(st.st_mode & S_IWUSR))
		return 0;
	return (int64_t)st.st_mtim.tv_sec * 1000000000 + st.st_mtim.tv_nsec;
}

/* True if those lines of a regular file match the pattern. */
static bool has(const char *directory, const char *path, enum where where, const char *pattern)
{
	char *whole = path_of(directory, path), *line = nullptr;
	struct stat st;
	FILE *file = !stat(whole, &st) && S_ISREG(st.st_mode) ? fopen(whole, "re") : nullptr;
	bool matched = where == EACH_LINE;
	size_t room = 0;

	free(whole);
	if (!file)
		return false;
	while (getline(&line, &room, file) > 0) {
		line[strcspn(line, "\n")] = '\0';
		matched = !fnmatch(pattern, line, 0);
		if (where == FIRST_LINE || (where == ANY_LINE && matched) || (where == EACH_LINE && !matched))
			break;
	}
	free(line);
	fclose(file);
	return matched;
}

bool unmarked_is_log(const char *directory, const char *path)
{
	return time_ns(directory, path) && has(directory, path, EACH_LINE, strchr(path, '/') ? NODE_LOG_LINE : LOG_LINE);
}

static bool is_listed(const struct run *r, const char *path)
{
	return r->listed && listing_has(r->listed, path);
}

static bool is_results(const struct run *r)
{
	return !is_listed(r, "results.json") && has(r->directory, "results.json", LAST_LINE, "{\"workload\":\"*\",\"valid\":*}");
}

static void find_page(struct run *r)
{
	static const char *const names[] = { "index.html", KEEP_PREFIX "index.html" };

	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++)
		if (!is_listed(r, names[i]) && has(r->directory, names[i], ANY_LINE, PAGE_STYLE))
			r->page = names[i];
}

static void find_logs(const struct run *r, struct listing *logs)
{
	struct listing all = { .count = 0 };

	listing_add_entries(&all, r->directory, "node-logs");
	for (size_t i = 0; i < all.count; i++)
		if (!fnmatch("node-logs/?*.log", all.path[i], 0) && !is_listed(r, all.path[i]) &&
		    unmarked_is_log(r->directory, all.path[i]))
			listing_add(logs, all.path[i]);
	listing_release(&all);
}

/* --- The time of the run --- */

static int64_t time_by_trace(const char *directory)
{
	const int64_t trace_ns = time_ns(directory, "trace"), output_ns = time_ns(directory, "output");

	/* An edit makes a file newer, so the older of the two dates the run. */
	if (output_ns && (!trace_ns || output_ns < trace_ns) && has(directory, "output", EACH_LINE, JSON_LINE))
		return output_ns;
	return trace_ns ? trace_ns : time_ns(directory, "results.json");
}

static bool precedes(int64_t first_ns, int64_t second_ns, int64_t most_ns)
{
	return first_ns && first_ns <= second_ns && second_ns - first_ns <= most_ns;
}

/* Two of three must agree in time: the logs, the page, and the output or the results.  Returns 0 otherwise. */
static int64_t time_without_trace(const struct run *r, const struct listing *logs)
{
	const int64_t page_ns = r->page ? time_ns(r->directory, r->page) : 0;
	int64_t logs_ns = 0, record_ns = 0;

	for (size_t i = 0; i < logs->count; i++)
		if (time_ns(r->directory, logs->path[i]) > logs_ns)
			logs_ns = time_ns(r->directory, logs->path[i]);
	/* A ledger omits a page that the user has edited, but keeps every log of its own runs. */
	if (r->listed && !logs_ns)
		return 0;
	if (!is_listed(r, "output") && has(r->directory, "output", EACH_LINE, MESSAGE_LINE))
		record_ns = time_ns(r->directory, "output");
	else if (is_results(r))
		record_ns = time_ns(r->directory, "results.json");
	if (precedes(record_ns, page_ns, REPORT_NS))
		return record_ns;
	if (precedes(logs_ns, page_ns, REPORT_NS))
		return logs_ns;
	return precedes(record_ns, logs_ns, COPY_NS) || precedes(logs_ns, record_ns, COPY_NS) ? record_ns : 0;
}

/* --- The files that netfault itself writes --- */

static bool is_within(const struct run *r, const char *path, int64_t after_ns)
{
	const int64_t ns = time_ns(r->directory, path);

	return ns && ns <= r->at_ns + after_ns;
}

static bool is_page(const struct run *r, const char *name)
{
	static const char *const endings[] = { "<img alt='*\">", "*</pre>", "<p><a href='node-logs/*", "<p><i class=*" };

	for (size_t i = 0; i < sizeof(endings) / sizeof(*endings); i++)
		if (has(r->directory, name, LAST_LINE, endings[i]))
			return is_within(r, name, REPORT_NS);
	return false;
}

/* True if a line of the page has the name between these two patterns. */
static bool is_in_page(const struct run *r, const char *before, const char *name, const char *after)
{
	struct buf pattern = {};
	bool found;

	buf_printf(&pattern, "%s%s%s%c", before, name, after, '\0');
	found = r->page && has(r->directory, r->page, ANY_LINE, pattern.at);
	buf_release(&pattern);
	return found;
}

static bool is_search(const struct run *r)
{
	return time_ns(r->directory, "log") && is_in_page(r, "<title>seed [0-9]*", " fails: ", "*");
}

static bool has_time_of_copy(const struct run *r, const char *name)
{
	const int64_t ns = time_ns(r->directory, name);

	return ns >= r->at_ns - ADJACENT_NS && ns <= r->last_ns;
}

/* The processes decide the format of such a file.  If it is unusual, the file must have the very time of the copy. */
static bool is_record(const struct run *r, const char *name, const char *usual_line)
{
	return has_time_of_copy(r, name) || (is_within(r, name, REPORT_NS) && has(r->directory, name, EACH_LINE, usual_line));
}

/* True if the run has certainly written that file.  A run without a workload has a history only if a process writes one. */
static bool is_expected(const struct run *r, const char *name)
{
	const bool is_output = !strcmp(name, "output");

	if (r->has_trace && is_output)
		return has(r->directory, "trace", FIRST_LINE, "*\"lockstep\":true*");
	if (r->has_trace)
		return is_results(r) || has(r->directory, "trace", FIRST_LINE, "*[ \"=>]history[ \";]*");
	if (is_output)
		return has(r->directory, name, FIRST_LINE, MESSAGE_LINE) || has(r->directory, name, EACH_LINE, MESSAGE_LINE);
	return is_results(r) || is_in_page(r, COMMAND_LINE "[ =;]", name, "[ <&';]*");
}

/* Returns the name without the prefix that it gets if the run has a file of its own with that name. */
static const char *plain_name(const char *name)
{
	return strncmp(name, KEEP_PREFIX, strlen(KEEP_PREFIX)) ? name : name + strlen(KEEP_PREFIX);
}

/* The page's command names the user's own plan too, if the run has read that. */
static bool is_written_plan(const struct run *r, const char *name)
{
	struct buf given = {};
	bool written;

	/* A search writes its plan just before its last run. */
	if (!strcmp(name, "plan"))
		return is_search(r) &&
		       (time_ns(r->directory, name) >= r->at_ns - REPORT_NS || is_in_page(r, "*", "shrunk in ", "[0-9]* runs*"));
	/* A single run copies only the plans that it has read from pipes. */
	if (!r->has_trace && !has_time_of_copy(r, name))
		return false;
	buf_printf(&given, "*\"--plan\",*%s\"*%c", name, '\0');
	written = !fnmatch("plan.[1-9]", plain_name(name), 0) && !has(r->directory, "trace", FIRST_LINE, given.at);
	buf_release(&given);
	return written;
}

static bool is_report_file(const struct run *r, const char *name)
{
	const char *plain = plain_name(name);

	if (!strcmp(plain, "index.html"))
		return r->page && !strcmp(name, r->page) && is_page(r, name);
	if (!strcmp(plain, "why.svg") || !strcmp(plain, "picture.svg") || !strcmp(plain, "crash-point.svg"))
		return is_in_page(r, "*<h2>* (", name, ")</h2>") && has(r->directory, name, LAST_LINE, "*</svg>");
	if (!strcmp(plain, "player.html"))
		return is_in_page(r, "<p><a id='player' href='", name, "#*") && has(r->directory, name, LAST_LINE, "</html>");
	if (!strcmp(plain, "input"))
		return is_in_page(r, COMMAND_LINE "&lt; */", name, "*") && has(r->directory, name, EACH_LINE, JSON_LINE);
	if (!fnmatch("plan*", plain, 0) && is_written_plan(r, name))
		return is_in_page(r, COMMAND_LINE " --plan */", name, "[ <&']*") &&
		       has(r->directory, name, EACH_LINE, "{\"*}");
	return false;
}

static bool is_own_file(const struct run *r, const char *name)
{
	if (!strcmp(name, "trace") || !strcmp(name, "trace.2"))
		return is_within(r, name, COPY_NS) && has(r->directory, name, FIRST_LINE, TRACE_HEADER) &&
		       has(r->directory, name, LAST_LINE, "{\"[at][tr]*}");
	/* Without a trace, the evidence is too weak to delete a record that is newer than the run. */
	if ((!strcmp(name, "output") || !strcmp(name, "history")) && !r->has_trace && time_ns(r->directory, name) > r->last_ns)
		return false;
	if (!strcmp(name, "output") || !strcmp(name, "history"))
		return is_expected(r, name) && time_ns(r->directory, name) >= r->at_ns - COPY_NS && is_record(r, name, JSON_LINE);
	if (!strcmp(name, "log"))
		return (is_search(r) || is_results(r)) && is_record(r, name, LOG_LINE);
	if (!strcmp(name, "results.json"))
		return is_within(r, name, REPORT_NS) && is_results(r);
	return is_within(r, name, REPORT_NS) && is_report_file(r, name);
}

/* --- The files of the processes --- */

bool unmarked_is_from_process(const char *directory, int64_t run_ns, const char *path)
{
	static const char *const formatted[] = {
		"trace", "trace.2", "output", "history", "log", "results.json", "index.html", "why.svg", "picture.svg",
		"crash-point.svg", "player.html", "input", "plan", "plan.[1-9]", "node-logs/*",
	};
	const int64_t ns = time_ns(directory, path);

	for (size_t i = 0; i < sizeof(formatted) / sizeof(*formatted); i++)
		if (!fnmatch(formatted[i], plain_name(path), 0))
			return false;
	return ns >= run_ns - COPY_NS && ns <= run_ns + COPY_NS;
}

/* The name of a file of raft-node or paxos-node is evidence.  Any other file must have the very time of the copy. */
static bool is_data(const struct run *r, const char *path, bool has_store)
{
	static const char *const stored[] = {
		"*/[0-9][0-9][0-9][0-9][0-9][0-9][0-9][0-9].log", "*/[0-9]*[0-9].snapshot", "*/manifest", "*/lock", "*/disk-reserve",
	};
	struct stat st;

	if (listing_stat(r->directory, path, &st) && S_ISDIR(st.st_mode))
		return st.st_mtime >= (r->at_ns - COPY_NS) / 1000000000;
	if (!has_store)
		return has_time_of_copy(r, path);
	for (size_t i = 0; i < sizeof(stored) / sizeof(*stored); i++)
		if (!fnmatch(stored[i], path, FNM_PATHNAME))
			return unmarked_is_from_process(r->directory, r->at_ns, path);
	return false;
}

/* Adds the files of the directory that has the name of the log's node, and the suffix. */
static void find_data(const struct run *r, const char *log, const char *suffix)
{
	const char *node = log + strlen("node-logs/");
	struct listing tree = { .count = 0 };
	struct buf name = {};
	struct stat st;

	buf_printf(&name, "%.*s%s%c", (int)(strlen(node) - strlen(".log")), node, suffix, '\0');
	if (*name.at != '.' && listing_stat(r->directory, name.at, &st) && S_ISDIR(st.st_mode))
		listing_add_tree(&tree, r->directory, name.at);
	for (size_t i = 0; i < tree.count; i++)
		if (is_data(r, tree.path[i], *suffix))
			listing_add(r->owned, tree.path[i]);
	listing_release(&tree);
	buf_release(&name);
}

/* Keeps the logs that are not newer than the run, and sets the time of the run's last file. */
static void find_end(struct run *r, const struct listing *all, struct listing *logs)
{
	r->last_ns = r->page && is_page(r, r->page) ? time_ns(r->directory, r->page) : r->at_ns;
	for (size_t i = 0; i < all->count; i++) {
		if (!is_within(r, all->path[i], COPY_NS))
			continue;
		listing_add(logs, all->path[i]);
		if (time_ns(r->directory, all->path[i]) > r->last_ns)
			r->last_ns = time_ns(r->directory, all->path[i]);
	}
}

static void find_files(struct run *r, const struct listing *all_logs, struct listing *edited)
{
	struct listing names = { .count = 0 }, logs = { .count = 0 };

	find_end(r, all_logs, &logs);
	listing_add(r->owned, "node-logs");
	for (size_t i = 0; i < logs.count; i++) {
		listing_add(r->owned, logs.path[i]);
		find_data(r, logs.path[i], "");
		find_data(r, logs.path[i], ".raft");
		find_data(r, logs.path[i], ".paxos");
	}
	listing_add_entries(&names, r->directory, nullptr);
	for (size_t i = 0; i < names.count; i++)
		if (is_own_file(r, names.path[i]))
			listing_add(r->owned, names.path[i]);
	if (is_expected(r, "history") || has_time_of_copy(r, "history"))
		listing_add(edited, "history");
	if (is_expected(r, "output"))
		listing_add(edited, "output");
	listing_release(&names);
	listing_release(&logs);
}

int64_t unmarked_find(const char *directory, const struct listing *listed, struct listing *owned, struct listing *edited)
{
	struct run r = { .directory = directory, .listed = listed, .owned = owned };
	struct listing logs = { .count = 0 };
	struct stat st;

	r.has_trace = !listed && listing_stat(directory, "node-logs", &st) && S_ISDIR(st.st_mode) &&
		      has(directory, "trace", FIRST_LINE, TRACE_HEADER);
	find_page(&r);
	find_logs(&r, &logs);
	r.at_ns = r.has_trace ? time_by_trace(directory) : time_without_trace(&r, &logs);
	if (r.at_ns)
		find_files(&r, &logs, edited);
	listing_release(&logs);
	return r.at_ns;
}
