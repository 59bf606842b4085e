/* owner: see owner.h */
#include "cmd/netfault/keep/owner.h"
#include "cmd/netfault/keep/keep.h"
#include "cmd/netfault/keep/ledger.h"
#include "cmd/netfault/keep/unmarked.h"

#include <fnmatch.h>

void owner_init(struct owner *w, const char *directory, const struct net_options *o)
{
	*w = (struct owner){ .directory = directory };
	inputs_init(&w->inputs, o);
	for (size_t i = 0; i < o->topology.nodes; i++)
		listing_add(&w->processes, o->topology.node[i].name);
	for (size_t i = 0; i < o->topology.clients; i++)
		listing_add(&w->processes, o->topology.client[i].name);
}

void owner_release(struct owner *w)
{
	inputs_release(&w->inputs);
	listing_release(&w->processes);
	listing_release(&w->owned);
	listing_release(&w->edited);
}

/* --- Kinds of results --- */

/* True if the path matches one of the patterns, with or without a prefix of keep_alternative. */
static bool is_among(const char *const *patterns, const char *path)
{
	if (!strncmp(path, KEEP_PREFIX, strlen(KEEP_PREFIX))) {
		path += strlen(KEEP_PREFIX);
		path += strspn(path, "0123456789-");
	}
	while (*patterns && fnmatch(*patterns, path, FNM_PATHNAME))
		patterns++;
	return *patterns;
}

static bool is_report(const char *path)
{
	return is_among((const char *[]){ "index.html", "player.html", "why.svg", "picture.svg", "crash-point.svg", nullptr }, path);
}

/* True if the report's command reads the file. */
static bool is_source(const char *path)
{
	return is_among((const char *[]){ "input", "plan", "plan.[1-9]*", "regression-plan", nullptr }, path);
}

/* True if the path is below the directory of one of this run's nodes or clients. */
static bool is_process_file(const struct owner *w, const char *path)
{
	for (size_t i = 0; i < w->processes.count; i++) {
		const size_t len = strlen(w->processes.path[i]);

		if (strncmp(path, w->processes.path[i], len))
			continue;
		if (path[len] == '/' || !fnmatch(".raft/*", path + len, 0) || !fnmatch(".paxos/*", path + len, 0))
			return true;
	}
	return false;
}

/* --- Rights --- */

static bool is_used(const struct owner *w, const char *path, enum input_use use)
{
	return inputs_have(&w->inputs, w->directory, path, use);
}

static bool is_needed(const struct owner *w, const char *path)
{
	return is_used(w, path, INPUT_WRITTEN) || (is_source(path) && is_used(w, path, INPUT_NAMED));
}

/* The user may have written a page or a plan of their own over the result, and a link or a read-only file is deliberate. */
static bool is_edited(const struct owner *w, const char *path)
{
	struct stat st;

	if (!listing_has(&w->edited, path) || listing_has(&w->owned, path) || is_report(path) || is_source(path))
		return false;
	return listing_stat(w->directory, path, &st) && S_ISREG(st.st_mode) && st.st_mode & S_IWUSR;
}

enum owner_right owner_right(const struct owner *w, const char *path)
{
	if (is_needed(w, path))
		return OWNER_LEAVE;
	if (listing_has(&w->owned, path))
		return is_used(w, path, INPUT_REPLAYED) ? OWNER_RENAME : OWNER_REPLACE;
	if (is_edited(w, path) || (w->unmarked_ns && unmarked_is_from_process(w->directory, w->unmarked_ns, path)))
		return OWNER_RENAME;
	return OWNER_LEAVE;
}

bool owner_is_stale(const struct owner *w, const char *path)
{
	if (is_used(w, path, INPUT_NAMED) || is_used(w, path, INPUT_WRITTEN))
		return false;
	return is_report(path) || !strcmp(path, "trace.2") || !strncmp(path, KEEP_PREFIX, strlen(KEEP_PREFIX)) ||
	       is_process_file(w, path);
}

/* --- The ledger --- */

/* Adds the results of a run that the ledger lacks.  Returns false if there is no such run. */
static bool adopt(struct owner *w, bool has_ledger)
{
	struct listing listed = { .count = 0 }, found = { .count = 0 };
	int64_t run_ns;

	for (size_t i = 0; i < w->owned.count; i++)
		listing_add(&listed, w->owned.path[i]);
	for (size_t i = 0; i < w->edited.count; i++)
		listing_add(&listed, w->edited.path[i]);
	listing_sort(&listed);
	run_ns = unmarked_find(w->directory, has_ledger ? &listed : nullptr, &found, &w->edited);
	if (run_ns)
		w->unmarked_ns = run_ns;
	/* A file that the command needs may be the user's although an earlier command has used it too. */
	for (size_t i = 0; i < found.count; i++)
		if (!is_needed(w, found.path[i]) && !listing_has(&listed, found.path[i]))
			listing_add(&w->owned, found.path[i]);
	listing_sort(&w->owned);
	listing_sort(&w->edited);
	listing_release(&listed);
	listing_release(&found);
	return run_ns;
}

bool owner_read(struct owner *w, int ledger)
{
	bool has_ledger;

	listing_release(&w->owned);
	listing_release(&w->edited);
	has_ledger = ledger_read(ledger, w->directory, &w->owned, &w->edited);
	return !adopt(w, has_ledger) && has_ledger;
}

bool owner_write(const struct owner *w, int ledger)
{
	bool written = ledger_clear(ledger) && ledger_add_existing(ledger, w->directory, &w->owned);

	for (size_t i = 0; written && i < w->edited.count; i++)
		if (is_edited(w, w->edited.path[i]))
			written = ledger_add(ledger, LEDGER_EDITED, w->edited.path[i]);
	return written;
}
