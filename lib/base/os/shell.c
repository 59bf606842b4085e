/* shell: see shell.h */
#include "lib/base/os/shell.h"
#include "lib/base/err.h"
#include "lib/base/os/descriptor.h"
#include "lib/base/os/pidfd.h"
#include "lib/base/os/spawn.h"
#include "lib/base/os/script.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

enum { READ_BYTES = 1 << 16 };
enum { EXIT_PATIENCE_MS = 1000 };       /* from EOF on its stdout to its exit */

/*
 * A shell may fork the command instead of executing it, and the parent-death signal reaches only the direct child. That
 * child is therefore a supervisor: on SIGHUP it kills the whole process group.
 */
static const char keeper[] =
	"trap 'kill -KILL 0' HUP\n"
	"exec 3<&0 4>&1 </dev/null >/dev/null\n"
	"sh -c \"$1\" <&3 >&4 3<&- 4>&- &\n"
	"exec 3<&- 4>&- 2>/dev/null\n"
	"wait $!";

/* A shell cannot trap a signal that was ignored at its start.  The command inherits no descriptor but stderr. */
static void prepare_child(void *unused)
{
	(void)unused;
	for (int sig = 1; sig < NSIG; sig++)
		signal(sig, SIG_DFL);
	descriptor_close_from(STDERR_FILENO + 1);
}

static void close_all(const int *fd, int count)
{
	for (int i = 0; i < count; i++)
		if (fd[i] >= 0)
			close(fd[i]);
}

int shell_start(struct shell *s, const char *command)
{
	struct spawn keep = { SPAWN_SHELL(keeper, "sh", command), .function = prepare_child, .out = SPAWN_PIPE,
			      .own_group = true, .death_signal = SIGHUP };
	struct spawned child;
	int in[2], why;

	*s = (struct shell){ .ended = -1 };
	if (pipe2(in, O_CLOEXEC))
		return errno;
	keep.in = in[0];
	why = spawn_start(&keep, &child);
	if (why) {
		close_all(in, 2);
		return why;
	}
	*s = (struct shell){ .pid = child.pid, .to = in[1], .to_far = in[0], .from = child.out };
	s->command = command;
	s->ended = pidfd_of(s->pid);
	if (s->ended < 0) {
		why = errno;
		shell_stop(s);
		return why;
	}
	fcntl(s->to, F_SETFL, O_NONBLOCK);
	fcntl(s->from, F_SETFL, O_NONBLOCK);
	return 0;
}

void shell_hang_up(struct shell *s)
{
	close_all((const int[]){ s->to, s->to_far }, 2);
	s->to = s->to_far = -1;
}

void shell_stop(struct shell *s)
{
	kill(-s->pid, SIGKILL);
	spawn_wait(s->pid);
	close_all((const int[]){ s->to, s->to_far, s->from, s->ended }, 4);
}

/* --- Exit --- */

int shell_has_ended(const struct shell *s, int patience_ms)
{
	struct pollfd fd = { .fd = s->ended, .events = POLLIN };

	return poll(&fd, 1, patience_ms) > 0;
}

void shell_say_end(const struct shell *s, char *why, size_t room)
{
	siginfo_t end = {};
	const char *fault;
	int sig = 0;

	if (!shell_has_ended(s, EXIT_PATIENCE_MS)) {
		snprintf(why, room, "closed its stdout");
		return;
	}
	/* WNOWAIT keeps the pid reserved for shell_stop. */
	while (waitid(P_PID, (id_t)s->pid, &end, WEXITED | WNOWAIT) && errno == EINTR)
		;
	/* A shell exits with 128 + N if signal N killed its program. */
	if (end.si_code != CLD_EXITED)
		sig = end.si_status;
	else if (end.si_status > 128 && end.si_status - 128 < NSIG)
		sig = end.si_status - 128;
	if (sig)
		snprintf(why, room, "killed by signal %d (%s)", sig, strsignal(sig));
	else if (end.si_status && (fault = script_fault_of_command(s->command, nullptr)))
		snprintf(why, room, "ended with status %d: %s", end.si_status, fault);
	else
		snprintf(why, room, "ended with status %d", end.si_status);
}

/* --- Running a command to completion --- */

/* Puts this program's directory first in PATH. */
static void find_own_tools(void *unused)
{
	const char *path = getenv("PATH");
	struct buf b = {};
	char own[PATH_MAX];
	ssize_t len = readlink("/proc/self/exe", own, sizeof(own) - 1);

	(void)unused;
	own[len > 0 ? len : 0] = '\0';
	buf_printf(&b, "%.*s:%s", (int)(strrchr(own, '/') ? strrchr(own, '/') - own : 0), own, path ? path : "");
	buf_putc(&b, '\0');
	setenv("PATH", b.at, 1);
	buf_release(&b);
}

int shell_runs(const char *directory, const char *const *argv, struct buf *printed)
{
	const struct spawn s = { .argv = (char *const *)(uintptr_t)argv, .directory = directory, .out = SPAWN_PIPE,
				 .err = directory ? STDOUT_FILENO : 0, .function = directory ? find_own_tools : nullptr };
	struct spawned child;
	int why = spawn_start(&s, &child);
	ssize_t got;

	if (why && directory && access(directory, X_OK))
		return -1;
	if (why)
		die(EXIT_SYSTEM, "cannot run '%s': %s", argv[0], script_strerror(argv[0], directory, why));
	while ((got = read(child.out, buf_room(printed, READ_BYTES), READ_BYTES)) > 0 || (got < 0 && errno == EINTR))
		printed->len += got > 0 ? (size_t)got : 0;
	close(child.out);
	return spawn_wait(child.pid);
}

bool shell_reads(const char *directory, const char *command, const char *argument, struct buf *printed)
{
	return !shell_runs(directory, (const char *[]){ "/bin/sh", "-c", command, argument, nullptr }, printed);
}
