/* init: see init.h. */
#include "lib/base/os/init.h"
#include "lib/base/err.h"
#include "lib/base/os/descriptor.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

enum { GRACE_STEPS = 100, GRACE_STEP_US = 10000, SIGNALLED = 128 };

/* A terminal signals the whole process group, except for a hangup.  So does a tool that calls kill(0, ...). */
static bool reached_tool(const siginfo_t *info, pid_t tool)
{
	if (info->si_code == SI_KERNEL)
		return info->si_signo != SIGHUP;
	return info->si_pid == tool;
}

/* Returns the tool's wait status. */
static int supervise(pid_t tool, const sigset_t *signals)
{
	for (;;) {
		siginfo_t info;
		pid_t child;
		int status;

		while ((child = waitpid(-1, &status, WNOHANG)) > 0)
			if (child == tool)
				return status;
		if (sigwaitinfo(signals, &info) > 0 && info.si_signo != SIGCHLD && !reached_tool(&info, tool))
			kill(tool, info.si_signo);
	}
}

/* The exit of process 1 kills all others.  The tool's helpers first get a second to clean up and to log. */
static void await_orphans(void)
{
	for (int step = 0; step < GRACE_STEPS; step++) {
		pid_t child;

		do
			child = waitpid(-1, nullptr, WNOHANG);
		while (child > 0);
		if (child < 0)
			return;
		usleep(GRACE_STEP_US);
	}
}

[[noreturn]]
static void run_init(pid_t tool, const sigset_t *signals)
{
	int status;

	/* Standard output and error stay open, because scripts in containers log to /proc/1/fd. */
	close(STDIN_FILENO);
	descriptor_close_from(STDERR_FILENO + 1);
	status = supervise(tool, signals);
	await_orphans();
	_exit(WIFSIGNALED(status) ? SIGNALLED + WTERMSIG(status) : WEXITSTATUS(status));
}

/* In init's group, a signal to the group would arrive twice.  But only that group can read the terminal. */
static void leave_group(void)
{
	int terminal = open("/dev/tty", O_RDONLY | O_NONBLOCK | O_CLOEXEC);

	if (terminal < 0)
		setpgid(0, 0);
	else
		close(terminal);
}

void init_if_first(char **argv)
{
	sigset_t all, former;
	pid_t tool;

	if (getpid() != 1)
		return;
	sigfillset(&all);
	sigprocmask(SIG_BLOCK, &all, &former);
	signal(SIGCHLD, SIG_DFL);       /* if it is ignored, the tool's exit status is lost */
	tool = fork();
	if (tool < 0)
		die(EXIT_SYSTEM, "cannot run as process 1: fork: %s", strerror(errno));
	if (tool > 0)
		run_init(tool, &all);
	leave_group();
	sigprocmask(SIG_SETMASK, &former, nullptr);
	if (!getenv("FAULTLINE_INIT") || !argv[1])
		return;
	unsetenv("FAULTLINE_INIT");
	execv(argv[1], argv + 1);
	die(EXIT_SYSTEM, "cannot run '%s': %s", argv[1], strerror(errno));
}
