/* workspace: see workspace.h. */
#include "cmd/netfault/crashtest/workspace.h"
#include "lib/base/clock.h"
#include "lib/base/path.h"
#include "lib/base/visible.h"
#include "lib/format/unsynced/unsynced.h"
#include "cmd/netfault/crashtest/children.h"
#include "cmd/netfault/crashtest/scripts.h"
#include "cmd/netfault/sandbox/scratch.h"
#include "lib/format/phrases.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

enum { QUOTED_LINES = 4, QUOTED_LINE_BYTES = 200, TAIL_BYTES = 4096 };
enum { ALIVE_FD = 198, BACKGROUND_MS = 1000 };

/* --- Files --- */

void workspace_copy(const char *from, const char *to, const char *journal)
{
	const int why = unsynced_clone(from, to, journal);

	if (why)
		die(EXIT_SYSTEM, "cannot copy the files to '%s': %s%s", to, strerror(why),
		    why == ENOSPC ? "; set TMPDIR to a directory with more room" : "");
}

int workspace_open(const char *path, int flags)
{
	const int fd = open(path, flags | O_CREAT | O_CLOEXEC, 0644);

	if (fd < 0)
		die(EXIT_SYSTEM, "cannot open '%s': %s", path, strerror(errno));
	return fd;
}

void workspace_empty_live(void)
{
	chmod(scratch_fresh("live"), 0711);
}

void workspace_reset(const struct workspace *w)
{
	workspace_empty_live();
	scratch_fresh("live/" IMAGE_JOURNAL);
	workspace_copy(w->initial_files, w->live_files, nullptr);
}

/* --- Logs --- */

void workspace_quote(struct buf *b, const char *prefix, const char *log)
{
	const int fd = workspace_open(log, O_RDONLY);
	const off_t size = lseek(fd, 0, SEEK_END);
	char tail[TAIL_BYTES + 1] = "", *line[QUOTED_LINES], *rest;
	size_t count = 0;

	(void)!pread(fd, tail, TAIL_BYTES, size > TAIL_BYTES ? size - TAIL_BYTES : 0);
	close(fd);
	for (char *next = strtok_r(tail, "\n", &rest); next; next = strtok_r(nullptr, "\n", &rest))
		line[count++ % QUOTED_LINES] = next;
	for (size_t i = count - earlier(count, QUOTED_LINES); i < count; i++) {
		buf_puts(b, prefix);
		buf_excerpt(b, line[i % QUOTED_LINES], strlen(line[i % QUOTED_LINES]), QUOTED_LINE_BYTES);
		buf_putc(b, '\n');
	}
}

/* simtime shares its status with the program, so only its message distinguishes them.  A mere warning does not count. */
static bool has_simtime_failed(int status, const char *quoted)
{
	return WIFEXITED(status) && WEXITSTATUS(status) == EXIT_SYSTEM && strstr(quoted, "  simtime: ") &&
	       !strstr(quoted, PHRASE_UNREPEATABLE);
}

void workspace_refuse(const char *what, int status, const char *when, const char *log)
{
	struct buf quoted = {};
	bool is_system;

	workspace_quote(&quoted, "  ", log);
	buf_putc(&quoted, '\0');
	is_system = has_simtime_failed(status, quoted.at);
	if (is_system)
		warn("cannot run %s in virtual time", what);
	else
		warn("%s %s%s%s", what, children_describe(status), when, status == CHILD_TIMED_OUT ? ": raise --time" : "");
	visible_print(stderr, quoted.at, quoted.len - 1);
	if (strstr(quoted.at, "No such file") || strstr(quoted.at, "not found"))
		warn("hint: commands run in a scratch directory: let --setup copy your files from \"$FAULTLINE_HOME\"");
	buf_release(&quoted);
	die_silently(is_system ? EXIT_SYSTEM : EXIT_USAGE);
}

/* --- The setup --- */

/* A background process, such as git's maintenance, may still change the files.  It inherits the pipe.  A server never closes it. */
static void await_background(struct workspace *w, const int alive[2])
{
	close(alive[1]);
	w->has_background = !poll(&(struct pollfd){ .fd = alive[0], .events = POLLIN }, 1, BACKGROUND_MS);
	close(alive[0]);
}

static void run_setup(struct workspace *w)
{
	const char *log = scratch_path("setup.log");
	struct spawn shell = { SPAWN_SHELL(w->options.setup, "setup"), .directory = w->live_files, .out = workspace_open(log, O_WRONLY) };
	int alive[2], status;

	if (pipe2(alive, O_CLOEXEC))
		die(EXIT_SYSTEM, "cannot create a pipe: %s", strerror(errno));
	shell.inherited = alive[1];
	shell.inherited_as = ALIVE_FD;
	status = children_run_shell(shell, w->deadline_ns);
	await_background(w, alive);
	close(shell.out);
	if (status)
		workspace_refuse("the setup", status, "", log);
}

/* The scratch directory is in the caller's TMPDIR, if that is usable.  Either way, a rename from there stays on one file system. */
static void choose_temporary(struct workspace *w)
{
	const char *given = getenv("TMPDIR");
	char real[PATH_MAX];

	if (given && realpath(given, real) && path_below(scratch_root(), real))
		return;
	w->temporary = scratch_fresh("tmp");
	chmod(w->temporary, S_ISVTX | 0777);
	setenv("TMPDIR", w->temporary, 1);
}

void workspace_set_up(struct workspace *w)
{
	/* Root's commands may become other users. */
	chmod(scratch_path("."), geteuid() ? 0700 : 0711);
	w->live = scratch_path("live");
	w->live_files = scratch_path("live/" IMAGE_FILES);
	w->initial_files = scratch_fresh("initial");
	chmod(w->initial_files, 0755);
	setenv("PWD", w->live_files, 1);
	choose_temporary(w);
	scripts_copy(&w->options, w->initial_files);
	if (!w->options.setup)
		return;
	workspace_reset(w);
	run_setup(w);
	scratch_remove_tree(w->initial_files);
	workspace_copy(w->live_files, w->initial_files, nullptr);
}
