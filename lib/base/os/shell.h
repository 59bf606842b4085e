/*
 * shell: runs a shell command as a coprocess, connected by pipes. The command and its children are killed when this
 * process exits, however it exits.
 */
#ifndef BASE_SHELL_H
#define BASE_SHELL_H

#include "lib/base/buf.h"

#include <stddef.h>
#include <sys/types.h>

/* The exit statuses of a shell whose command is not executable, or is missing. */
enum { SHELL_CANNOT_RUN = 126, SHELL_NOT_FOUND = 127 };

struct shell {
	const char *command;            /* not copied */
	pid_t pid;                      /* it leads a process group */
	int ended;                      /* a pidfd, readable once it has exited */
	int to, from;                   /* its stdin and stdout; nonblocking */
	int to_far;                     /* the read end of `to`, held open to prevent SIGPIPE */
};

/* Returns 0 or an errno value. The command is killed when the calling thread exits. */
[[nodiscard]]
int shell_start(struct shell *, const char *command);

/* Closes the command's stdin. */
void shell_hang_up(struct shell *);
/* Kills the command's process group, reaps the command, and closes the descriptors. */
void shell_stop(struct shell *);

/* True if the command exits within this time. -1 waits indefinitely. */
int shell_has_ended(const struct shell *, int patience_ms);
/* Call after EOF on its stdout. Writes the reason, such as `ended with status 3`. */
void shell_say_end(const struct shell *, char *why, size_t room);

/* --- Running a command to completion --- */

/*
 * Runs the command with `argument` as $0, and appends its stdout to `printed`. Returns false if it fails. Unless
 * `directory` is nullptr, it runs there, stderr is captured too, and this program's directory is first in PATH.
 */
bool shell_reads(const char *directory, const char *command, const char *argument, struct buf *printed);
/* The same for a program, without a shell. Returns the status of waitpid. */
int shell_runs(const char *directory, const char *const *argv, struct buf *printed);

#endif
