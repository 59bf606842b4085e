/* outside: see outside.h. */
#include "cmd/netfault/crashtest/outside.h"
#include "lib/base/err.h"
#include "lib/base/path.h"
#include "cmd/netfault/sandbox/scratch.h"

#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>

static uint64_t key_of(const char *path)
{
	return fault_stream(0, path, "", 0, "", 0).key;
}

/* An object of shm_open is memory, which no program expects to survive. */
static bool is_outside(const char *path)
{
	const char *shared = path_below(path, "/dev/shm");

	return shared ? strchr(shared, '/') != nullptr : *path == '/' || path_below(path, SHOWN_TMPDIR);
}

/* `created` has the outside paths that the program has created so far.  A directory brings its files along. */
static bool is_created(const char *path, const struct numbering *created)
{
	char above[PATH_MAX], *slash;

	snprintf(above, sizeof(above), "%s", path);
	for (; (slash = strrchr(above, '/')); *slash = '\0')
		if (!strcmp(slash + 1, CALL_REPORT_UNNAMED) || numbering_find(created, key_of(above)) != INDEX_NONE)
			return true;
	return false;
}

/* New files in the test's own TMPDIR vanish with it. */
static bool is_lasting(const char *path, const struct numbering *created)
{
	struct stat st;

	return is_outside(path) && (!is_created(path, created) || (*path == '/' && !lstat(path, &st)));
}

const char *outside_find_lasting(const struct execution *p)
{
	struct numbering created = {};
	struct memory memory = {};
	const char *found = nullptr;

	for (const struct program_call *c = p->call; c < p->call + p->calls && !found; c++) {
		const char *made = c->type == FAULT_CALL_CREATE ? c->path : c->new_path;

		if (is_outside(made) && numbering_add(&created, &memory, key_of(made)) == INDEX_NONE)
			die_of_memory(created.count * sizeof(uint64_t));
		if (c->type == FAULT_CALL_FLUSH)
			continue;
		if (is_lasting(c->new_path, &created))
			found = c->new_path;
		else if (is_lasting(c->path, &created))
			found = c->path;
	}
	memory_release(&memory);
	return found;
}

static bool is_changed_by_call(const struct execution *p, const char *path)
{
	for (const struct program_call *c = p->call; c < p->call + p->calls; c++)
		if (c->type == FAULT_CALL_RENAME ? path_below(path, c->path) || path_below(path, c->new_path) :
						   c->type != FAULT_CALL_FLUSH && !strcmp(path, c->path))
			return true;
	return false;
}

/* The bind that creates a socket is not a file call. */
static const char *find_untraced(const struct execution *p, const struct file_tree *tree, const struct file_tree *other)
{
	for (size_t i = 0; i < tree->count; i++) {
		const struct tree_file *file = &tree->file[i], *twin = file_tree_find(other, file->path);

		if (!S_ISSOCK(file->mode) && (!twin || twin->hash != file->hash) && !is_changed_by_call(p, file->path))
			return file->path;
	}
	return nullptr;
}

const char *outside_find_untraced(const struct execution *p, const struct file_tree *initial, const struct file_tree *final)
{
	const char *written = find_untraced(p, final, initial);

	return written ? written : find_untraced(p, initial, final);
}

static bool is_found_through(const char *name, const char *path)
{
	const char *variable = getenv(name), *caller = getenv("FAULTLINE_HOME");
	char home[PATH_MAX];

	if (!variable || !realpath(variable, home) || !path_below(path, home))
		return false;
	/* A project in the home directory is not found through $HOME. */
	return !caller || !strcmp(caller, home) || !path_below(caller, home) || !path_below(path, caller);
}

static void explain(const struct crash_options *o, const char *path)
{
	static const char *const names[] = { "HOME", "XDG_CONFIG_HOME", "XDG_DATA_HOME", "XDG_STATE_HOME", "XDG_CACHE_HOME", "XDG_RUNTIME_DIR" };
	const char *name = nullptr, *assignments = "";
	struct buf command = {};

	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++) {
		if (!is_found_through(names[i], path))
			continue;
		assignments = scratch_text("%s%s%s=$PWD", assignments, name ? " " : "", names[i]);
		name = names[i];
	}
	if (!name) {
		warn("hint: give the setup, the program and the check a relative path, or one below \"$PWD\" in single quotes, "
		     "as in: -- sh -c 'PROGRAM \"$PWD/file\"'");
		return;
	}
	for (char **word = o->argv; *word; word++)
		buf_put_shell_word(&command, *word);
	warn("hint: if the program finds that file through $%s, start the setup and the check with 'export %s;', and run: "
	     "-- sh -c '%s exec \"$@\"' sh%.*s", name, assignments, assignments, (int)command.len, command.at);
	warn("hint: otherwise give all three a relative path");
	buf_release(&command);
}

void outside_refuse_if_changed(const struct execution *p)
{
	const char *path = outside_find_lasting(p);

	for (size_t i = 0; i < p->calls && !path; i++)
		if (p->call[i].type != FAULT_CALL_FLUSH && p->call[i].is_elsewhere)
			path = p->call[i].path;
	if (!path)
		return;
	warn("nothing was tested: the program changes only files outside the scratch directory, such as '%s'", path);
	explain(&p->workspace->options, path);
	die_silently(EXIT_USAGE);
}
