/*
 * workspace: the scratch directory of a crash test, and the setup that fills it.
 *
 * An *image* is a directory with the program's files, its journal and its output.  The program runs in the image `live`.
 */
#ifndef CRASHTEST_WORKSPACE_H
#define CRASHTEST_WORKSPACE_H

#include "cmd/netfault/crashtest/options.h"

#define IMAGE_FILES "files"
#define IMAGE_JOURNAL "journal"
#define IMAGE_STDOUT "stdout"
#define IMAGE_STDERR "stderr"

struct workspace {
	struct crash_options options;
	bool has_background;            /* a process of the setup is still running */
	bool is_isolated;               /* each check has namespaces of its own: see checks.h */
	uint64_t start_ns, deadline_ns; /* monotonic */
	uint64_t check_ns_max;
	const char *live, *live_files;
	const char *temporary;          /* the TMPDIR that the test has created; or nullptr */
	const char *initial_files;      /* as the setup has left them */
};

/* Runs the setup.  Exits if it fails. */
void workspace_set_up(struct workspace *);
/* Leaves an empty directory at the path of the live image. */
void workspace_empty_live(void);
/* Gives the live image its initial files, and an empty journal. */
void workspace_reset(const struct workspace *);
/* As unsynced_clone, but exits on failure. */
void workspace_copy(const char *from, const char *to, const char *journal);
/* Opens a file, which it creates if needed, or exits. */
int workspace_open(const char *path, int flags);
/* Appends the last lines of a log, each after the prefix. */
void workspace_quote(struct buf *, const char *prefix, const char *log);
/* Reports what has failed without a crash, with the end of its log, and exits with status 2, or 4 if simtime has failed. */
[[noreturn]] void workspace_refuse(const char *what, int status, const char *when, const char *log);

#endif
