/* keep: see keep.h */
#include "cmd/netfault/keep/keep.h"
#include "cmd/netfault/keep/ledger.h"
#include "cmd/netfault/keep/owner.h"
#include "cmd/netfault/sandbox/scratch.h"
#include "lib/base/err.h"
#include "lib/base/path.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

/* One name of the results, with all below it. */
struct entry {
	const char *name;
	const char *from;               /* the directory that has it; nullptr: it has not been written */
	struct listing tree;            /* starts with `name`, which without `from` is a directory if more follows */
};

static struct {
	char *directory;                /* nullptr: closed */
	char *stage;                    /* or nullptr */
	bool recorded;
	int ledger;                     /* open and locked while the directory changes; otherwise -1 */
	struct owner owner;
	struct listing early;           /* the paths that this run has written */
	struct listing asked, given;    /* the names that were chosen before keep_publish, and their choices */
} keep;

struct keep_name keep_alternative(const char *name, unsigned number)
{
	char prefix[32] = KEEP_PREFIX, *fitting;
	struct keep_name other;

	if (number > 1)
		snprintf(prefix, sizeof(prefix), KEEP_PREFIX "%u-", number);
	else if (!number)
		*prefix = '\0';
	/* This shortens a long name by the room that the prefix needs. */
	fitting = path_with_suffix(name, prefix);
	snprintf(other.s, sizeof(other.s), "%s%.*s", prefix, (int)(strlen(fitting) - strlen(prefix)), fitting);
	free(fitting);
	return other;
}

/* Returns the index of the path, or the count. */
static size_t find(const struct listing *l, const char *path)
{
	size_t i = 0;

	while (i < l->count && strcmp(l->path[i], path))
		i++;
	return i;
}

static bool contains(const struct listing *l, const char *path)
{
	return find(l, path) < l->count;
}

/* --- Whose a file is --- */

static enum owner_right right_to(const char *path)
{
	return contains(&keep.early, path) ? OWNER_LEAVE : owner_right(&keep.owner, path);
}

/* True if the path, and all below it, is an unchanged result of an earlier run. */
static bool is_replaceable(const char *path)
{
	struct listing tree = { .count = 0 };
	bool all = true;

	listing_add_tree(&tree, keep.directory, path);
	for (size_t i = 0; all && i < tree.count; i++)
		all = right_to(tree.path[i]) == OWNER_REPLACE;
	listing_release(&tree);
	return all;
}

/* A directory goes only if it is empty. */
static void remove_path(const char *path)
{
	char *whole = path_of(keep.directory, path);

	(void)remove(whole);
	free(whole);
}

static void remove_replaceable(const char *path)
{
	struct listing tree = { .count = 0 };

	if (is_replaceable(path))
		listing_add_tree(&tree, keep.directory, path);
	for (size_t i = tree.count; i--;)
		remove_path(tree.path[i]);
	listing_release(&tree);
}

/* Renames the file to PATH.old, or PATH.old.2 and so on.  That file is then the user's. */
static void set_aside(const char *path)
{
	char *from = path_of(keep.directory, path), *to = path_unused(from, ".old");

	if (!rename(from, to))
		warn("the earlier '%s' is now '%s'", from, to);
	free(to);
	free(from);
}

/* --- The ledger --- */

static bool record(const char *mark, const char *path)
{
	return !keep.recorded || ledger_add(keep.ledger, mark, path);
}

/* Locks the directory against other runs, and finds out which files are netfault's now. */
static bool lock(void)
{
	if (!keep.recorded || keep.ledger >= 0)
		return true;
	keep.ledger = ledger_open(keep.directory);
	if (keep.ledger < 0)
		return false;
	return owner_read(&keep.owner, keep.ledger) || owner_write(&keep.owner, keep.ledger);
}

static void unlock(void)
{
	if (keep.ledger >= 0)
		close(keep.ledger);
	keep.ledger = -1;
}

/* --- Names --- */

static bool is_directory(const struct entry *e, size_t i)
{
	struct stat st;

	if (!e->from)
		return !i && e->tree.count > 1;
	return listing_stat(e->from, e->tree.path[i], &st) && S_ISDIR(st.st_mode);
}

/* Returns the path of a part of the entry, if the entry has that name.  The caller frees it. */
static char *renamed(const struct entry *e, size_t i, const char *name)
{
	return i ? path_of(name, e->tree.path[i] + strlen(e->name) + 1) : must_strdup(name);
}

static bool is_writable_directory(const char *path)
{
	char *whole = path_of(keep.directory, path);
	struct stat st;
	const bool writable = !lstat(whole, &st) && S_ISDIR(st.st_mode) && st.st_mode & S_IWUSR && !access(whole, W_OK | X_OK);

	free(whole);
	return writable;
}

/* True if the file at `path` can stand for the part, as it does after `--trace DIR/trace`. */
static bool is_equal(const struct entry *e, size_t i, const char *path)
{
	struct ledger_mark mark;

	if (!e->from || is_directory(e, i))
		return false;
	mark = ledger_mark(keep.directory, path);
	return *mark.s && !strcmp(mark.s, ledger_mark(e->from, e->tree.path[i]).s);
}

static bool fits(const struct entry *e, const char *name)
{
	bool all = strncmp(name, LEDGER_NAME, strlen(LEDGER_NAME)) != 0;
	struct stat st;

	for (size_t i = 0; all && i < e->tree.count; i++) {
		char *path = renamed(e, i, name);

		all = !listing_stat(keep.directory, path, &st) || (is_directory(e, i) && is_writable_directory(path)) ||
		      ((!S_ISDIR(st.st_mode) || is_writable_directory(path)) && is_replaceable(path)) ||
		      right_to(path) == OWNER_RENAME || is_equal(e, i, path);
		free(path);
	}
	return all;
}

/* A name that was printed stays, unless a file has taken it since. */
static struct keep_name choose(const struct entry *e)
{
	const size_t asked = find(&keep.asked, e->name);
	struct keep_name name;
	struct stat st;

	if (asked < keep.asked.count && fits(e, keep.given.path[asked]))
		return keep_alternative(keep.given.path[asked], 0);
	for (unsigned number = 0;; number++) {
		name = keep_alternative(e->name, number);
		if (!contains(&keep.given, name.s) && !(number && e->from && listing_stat(e->from, name.s, &st)) && fits(e, name.s))
			return name;
	}
}

static struct entry entry_of(const char *from, const char *name)
{
	struct entry e = { .name = name };
	struct stat st;

	if (from && listing_stat(from, name, &st)) {
		e.from = from;
		listing_add_tree(&e.tree, from, name);
	} else {
		listing_add(&e.tree, name);
	}
	return e;
}

struct keep_name keep_name(const char *from, const char *name)
{
	struct keep_name chosen;
	struct entry e;

	if (!keep.directory || (from && !strcmp(from, keep.directory)))
		return keep_alternative(name, 0);
	if (contains(&keep.asked, name))
		return keep_alternative(keep.given.path[find(&keep.asked, name)], 0);
	/* The run has ended, and the user may have changed a file meanwhile. */
	if (from)
		(void)lock();
	e = entry_of(from, name);
	chosen = choose(&e);
	listing_release(&e.tree);
	listing_add(&keep.asked, name);
	listing_add(&keep.given, chosen.s);
	return chosen;
}

/* A node's file can have the name of the search's own log or plan.  That concerns no file of the user. */
static void warn_if_renamed(const struct entry *e, const char *name)
{
	if (strcmp(name, e->name) && !contains(&keep.early, e->name))
		warn("'%s/%s' is not replaced; this run's %s is '%s/%s'", keep.directory, e->name, e->name, keep.directory, name);
}

/* Frees the path for a part of the entry.  Creates it if the part is a directory. */
static bool make_room(const struct entry *e, size_t i, const char *path)
{
	struct stat st = { .st_mode = 0777 };
	char *whole;
	bool made;

	if (is_directory(e, i) && is_writable_directory(path))
		return true;
	if (right_to(path) == OWNER_RENAME)
		set_aside(path);
	else
		remove_replaceable(path);
	if (!is_directory(e, i))
		return true;
	if (e->from)
		(void)listing_stat(e->from, e->tree.path[i], &st);
	whole = path_of(keep.directory, path);
	made = record(LEDGER_DIRECTORY, path) && !mkdir(whole, (st.st_mode & 0777) | S_IRWXU);
	free(whole);
	return made;
}

/* --- Files that are needed before the run ends --- */

/* Returns the name of the entry, whose files are then absent, and holds the lock.  An error shows at the first write. */
static struct keep_name claim(struct entry *e, bool is_log)
{
	struct keep_name name;

	(void)lock();
	name = choose(e);
	warn_if_renamed(e, name.s);
	for (size_t i = 0; i < e->tree.count; i++) {
		char *path = renamed(e, i, name.s);

		if (make_room(e, i, path) && !is_directory(e, i) && is_log)
			(void)record(LEDGER_OPEN, path);
		listing_add(&keep.early, path);
		free(path);
	}
	listing_release(&e->tree);
	listing_add(&keep.asked, e->name);
	listing_add(&keep.given, name.s);
	return name;
}

static char *claim_logs(struct entry *e)
{
	const struct keep_name name = claim(e, true);

	if (!keep.stage)
		unlock();
	return path_of(keep.directory, name.s);
}

char *keep_log(void)
{
	struct entry e = entry_of(nullptr, "log");

	return claim_logs(&e);
}

char *keep_node_logs(const struct net_options *o)
{
	struct entry e = entry_of(nullptr, "node-logs");
	struct buf path = {};

	for (size_t i = 0; i < o->topology.nodes + o->topology.clients; i++) {
		path.len = 0;
		buf_printf(&path, "node-logs/%s.log%c", net_process(o, i)->name, '\0');
		listing_add(&e.tree, path.at);
	}
	buf_release(&path);
	return claim_logs(&e);
}

char *keep_write(const char *name, const struct buf *contents, bool *written)
{
	struct entry e = entry_of(nullptr, name);
	const struct keep_name chosen = claim(&e, false);

	*written &= path_write(keep.directory, chosen.s, contents->at, contents->len);
	(void)record(ledger_mark(keep.directory, chosen.s).s, chosen.s);
	if (!keep.stage)
		unlock();
	return path_of(keep.directory, chosen.s);
}

/* --- The other results --- */

static bool make_directories(char *path)
{
	for (char *slash = path; *path && (slash = strchr(slash + 1, '/'));) {
		*slash = '\0';
		(void)mkdir(path, 0777);
		*slash = '/';
	}
	return !mkdir(path, 0777) || errno == EEXIST;
}

static bool remove_stale_results(void)
{
	const struct listing *owned = &keep.owner.owned;

	for (size_t i = owned->count; i--;)
		if (owner_is_stale(&keep.owner, owned->path[i]) && !contains(&keep.early, owned->path[i]))
			remove_path(owned->path[i]);
	/* The logs are complete now, so they get checksums. */
	return !keep.recorded ||
	       (owner_write(&keep.owner, keep.ledger) && ledger_add_existing(keep.ledger, keep.directory, &keep.early));
}

const char *keep_stage(void)
{
	char *stage;

	if (!make_directories(keep.directory) || !lock() || !remove_stale_results())
		return nullptr;
	stage = path_of(keep.directory, ".netfault-XXXXXX");
	keep.stage = mkdtemp(stage);
	if (!keep.stage)
		free(stage);
	return keep.stage;
}

static bool move_file(const struct entry *e, size_t i, const char *path)
{
	char *from = path_of(e->from, e->tree.path[i]), *to = path_of(keep.directory, path);
	struct stat st;
	bool moved = false;

	if (!lstat(to, &st))
		errno = EEXIST;
	else
		moved = (!keep.recorded || record(ledger_mark(e->from, e->tree.path[i]).s, path)) && !rename(from, to);
	free(from);
	free(to);
	return moved;
}

/* A file cannot leave a directory that the run has made read-only. */
static void make_writable(const struct entry *e, size_t i)
{
	char *path = path_of(e->from, e->tree.path[i]);

	(void)chmod(path, S_IRWXU);
	free(path);
}

static bool move_entry(const char *name)
{
	struct entry e = entry_of(keep.stage, name);
	const struct keep_name chosen = choose(&e);
	bool moved = true;

	warn_if_renamed(&e, chosen.s);
	for (size_t i = 0; moved && i < e.tree.count; i++) {
		char *path = renamed(&e, i, chosen.s);

		moved = make_room(&e, i, path);
		if (is_directory(&e, i))
			make_writable(&e, i);
		else if (!is_equal(&e, i, path))
			moved = move_file(&e, i, path);
		if (!moved)
			warn("cannot keep the run in '%s': %s; its '%s' is in '%s'", keep.directory, strerror(errno), name, keep.stage);
		free(path);
	}
	/* Neither its name nor its time may make it count as a file of an earlier run. */
	listing_add(&keep.early, chosen.s);
	listing_release(&e.tree);
	return moved;
}

bool keep_publish(void)
{
	struct listing names = { .count = 0 };
	bool moved = true;

	listing_add_entries(&names, keep.stage, nullptr);
	for (size_t i = 0; i < names.count; i++)
		moved &= move_entry(names.path[i]);
	listing_release(&names);
	if (moved)
		scratch_remove_tree(keep.stage);
	free(keep.stage);
	keep.stage = nullptr;
	unlock();
	return moved;
}

void keep_open(const char *directory, const struct net_options *o, bool recorded)
{
	keep.directory = must_strdup(directory);
	keep.recorded = recorded;
	keep.ledger = -1;
	owner_init(&keep.owner, keep.directory, o);
	atexit(keep_close);
}

void keep_close(void)
{
	if (!keep.directory)
		return;
	if (keep.stage)
		scratch_remove_tree(keep.stage);
	unlock();
	free(keep.stage);
	free(keep.directory);
	owner_release(&keep.owner);
	listing_release(&keep.early);
	listing_release(&keep.asked);
	listing_release(&keep.given);
	memset(&keep, 0, sizeof(keep));
}
