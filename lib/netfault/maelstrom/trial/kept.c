/*
 * kept: what is left of a run: log, trace, history, results.json and picture.svg.
 *
 * In real time nodes run there; in virtual time they run in a directory of their own, which is copied there in the end.  So they find
 * nothing that others have left, which would be wrong answers.
 */
#include "lib/base/err.h"
#include "lib/base/path.h"
#include "lib/netfault/lockstep/lockstep.h"
#include "lib/netfault/words.h"
#include "lib/netfault/maelstrom/trial/inside.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static const char nothing[] = "/dev/null";

/* As the workload is called, or with a number behind it: broadcast, broadcast.2. */
static void make(struct trial *t)
{
	const char *keep = t->net.keep;

	t->folder = keep ? must_strdup(keep) : path_make_new(t->name);
	t->made = keep ? !mkdir(keep, 0777) || (errno == EEXIST && !rmdir(keep) && !mkdir(keep, 0777)) : t->folder != NULL;
	if (t->made || (keep && t->net.lockstep && errno == ENOTEMPTY))
		return;
	/* Nodes would read what others have left there. */
	if (keep && errno == ENOTEMPTY)
		die(EXIT_USAGE, "'%s' is not empty", keep);
	die(EXIT_USAGE, "cannot make '%s': %s", keep ? keep : t->name, strerror(errno));
}

/* For a history that is judged, and then gone. */
static char *make_for_now(void)
{
	const char *parent = getenv("TMPDIR");
	char *path = path_of(parent && *parent ? parent : "/tmp", "netfault.XXXXXX");

	if (!mkdtemp(path))
		die(EXIT_SYSTEM, "cannot make '%s': %s", path, strerror(errno));
	return path;
}

static void open_log(const char *folder)
{
	char *path = path_of(folder, "log");
	int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_APPEND | O_CLOEXEC, 0666);

	if (fd < 0)
		die(EXIT_USAGE, "cannot open '%s': %s", path, strerror(errno));
	words_into(fd);
	free(path);
}

/* Nodes run there, with the words of their command as they are here. */
static void run_in(struct net_options *o, const char *folder)
{
	size_t count = 0;
	char **argv;

	while (o->argv[count])
		count++;
	argv = must_calloc(count + 1, sizeof(*argv));
	for (size_t i = 0; i < count; i++)
		argv[i] = must_strdup(o->argv[i]);
	scratch_home();
	scratch_words(argv);
	o->argv = argv;
	o->directory = folder;
}

void kept_open(struct trial *t)
{
	bool kept = !t->net.keep || strcmp(t->net.keep, nothing) != 0;

	if (kept)
		make(t);
	else if (!t->net.lockstep)
		t->folder = make_for_now();
	t->made |= !kept;
	if (kept)
		open_log(t->folder);
	t->net.keep = kept ? t->folder : NULL;
	if (t->net.lockstep)
		return;
	run_in(&t->net, t->folder);
	t->history = path_of(t->folder, "history");
	/* One that nobody keeps is written all the same: the router counts messages then. */
	t->trace = kept ? path_of(t->folder, "trace") : must_strdup(nothing);
}

void kept_forget(struct trial *t)
{
	struct stat st;

	/* Where clients were answered, but not all of it could be written, the rest is of use. */
	if (!t->made || (t->net.keep && t->history && !stat(t->history, &st) && st.st_size))
		return;
	scratch_remove_tree(t->folder);
	t->made = false;
}

bool kept_has(const char *directory, const char *name)
{
	char *path = path_of(directory, name);
	bool has = !access(path, F_OK);

	free(path);
	return has;
}
