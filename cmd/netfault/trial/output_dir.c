/*
 * output_dir: the output directory of a run, with its logs, trace, history, results and report.
 *
 * In real time the nodes run in this directory. In virtual time they run in a scratch directory, which is copied here
 * at the end. In both cases they cannot find files of an earlier run, which would cause wrong replies.
 */
#include "lib/base/cli/overwrite.h"
#include "lib/base/err.h"
#include "lib/base/path.h"
#include "cmd/netfault/evidence/blame.h"
#include "cmd/netfault/sandbox/scratch.h"
#include "cmd/netfault/keep/ledger.h"
#include "cmd/netfault/evidence/words.h"
#include "cmd/netfault/trial/inside.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static const char nothing[] = "/dev/null";

/* Returns false with errno set, which is ENOTEMPTY for a directory with entries. */
static bool is_empty(const char *directory)
{
	struct listing entries = { .count = 0 };
	DIR *d = opendir(directory);
	bool empty;

	if (!d)
		return false;
	closedir(d);
	listing_add_entries(&entries, directory, nullptr);
	/* A shell pattern that removes all files leaves the hidden list of an earlier run. */
	empty = !entries.count || (entries.count == 1 && !strcmp(entries.path[0], LEDGER_NAME) && ledger_remove(directory));
	listing_release(&entries);
	errno = ENOTEMPTY;
	return empty;
}

/* Creates the directory of --keep, or one named after the workload: broadcast, broadcast.2 and so on. */
static void make(struct trial *t)
{
	const char *keep = t->net.trial.keep;

	t->directory = keep ? must_strdup(keep) : path_make_new(t->name);
	t->made = keep ? !mkdir(keep, 0777) : t->directory != nullptr;
	t->was_empty = t->made || (keep && errno == EEXIST && is_empty(keep));
	if (t->was_empty || (keep && t->net.lockstep && errno == ENOTEMPTY))
		return;
	/* The nodes would read the files of an earlier run. */
	if (keep && errno == ENOTEMPTY)
		die(EXIT_USAGE, "'%s' is not empty", keep);
	die(EXIT_USAGE, "cannot create '%s': %s", keep ? keep : t->name, strerror(errno));
}

/* Creates a temporary directory, for a history that is checked but not kept. */
static char *make_temporary(void)
{
	const char *parent = getenv("TMPDIR");
	char *path = path_of(parent && *parent ? parent : "/tmp", "netfault.XXXXXX");

	if (!mkdtemp(path))
		die(EXIT_SYSTEM, "cannot create '%s': %s", path, strerror(errno));
	return path;
}

static void open_logs(const struct net_options *o)
{
	char *path = keep_log();
	int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_APPEND | O_CLOEXEC, 0666);

	if (fd < 0)
		die(EXIT_USAGE, "cannot open '%s': %s", path, strerror(errno));
	words_into(fd);
	free(path);
	path = keep_node_logs(o);
	words_keep(path, o);
	free(path);
}

/* Makes the nodes run in `directory`. Paths in their command still refer to the current directory. */
static void run_in(struct net_options *o, const char *directory)
{
	char **argv = net_argv(o, &(struct net_node){ .name = (char[]){ "{id}" } });        /* an unchanged copy */

	scratch_home();
	scratch_words(argv);
	o->topology.argv = argv;
	o->real_time.directory = directory;
}

void output_dir_open(struct trial *t)
{
	bool kept = !t->net.trial.keep || strcmp(t->net.trial.keep, nothing) != 0;

	if (kept) {
		make(t);
		/* The nodes of real time run in the directory, and a search keeps the results of its runs itself. */
		keep_open(t->directory, &t->net, t->net.lockstep && !failure_is_wanted());
		open_logs(&t->net);
	} else if (!t->net.lockstep) {
		t->directory = make_temporary();
		t->made = t->was_empty = true;
	}
	t->net.trial.keep = kept ? t->directory : nullptr;
	if (t->net.lockstep)
		return;
	run_in(&t->net, t->directory);
	blame_watch(t->directory, "give --keep a directory with more room");
	t->history = path_of(t->directory, "history");
	overwrite_refuse(t->net.faults.trace, t->net.faults.trace, t->history);
	/* The verdict reads its faults from the trace. Even a discarded trace makes the router count messages. */
	kept |= t->net.faults.model.nemesis || t->net.faults.model.order_count || t->net.faults.model.settings.set ||
		t->net.faults.replay;
	t->trace = kept ? path_of(t->directory, "trace") : must_strdup(nothing);
}

void output_dir_discard(struct trial *t)
{
	struct listing entries = { .count = 0 };
	struct stat st;

	/* A partly written history is still useful, so keep it. */
	if (!t->was_empty || (t->net.trial.keep && t->history && !stat(t->history, &st) && st.st_size))
		return;
	listing_add_entries(&entries, t->directory, nullptr);
	for (size_t i = 0; i < entries.count; i++) {
		char *path = path_of(t->directory, entries.path[i]);

		scratch_remove_tree(path);
		free(path);
	}
	listing_release(&entries);
	if (t->made)
		(void)rmdir(t->directory);
	t->was_empty = false;
}

void output_dir_link_trace(const struct trial *t)
{
	char target[PATH_MAX];
	struct stat st;

	if (t->trace && t->net.faults.trace != t->trace && realpath(t->net.faults.trace, target) &&
	    !stat(target, &st) && S_ISREG(st.st_mode))
		(void)!symlink(target, t->trace);
}
