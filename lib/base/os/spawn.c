/* spawn: see spawn.h */
#include "lib/base/os/spawn.h"
#include "lib/base/buf.h"
#include "lib/base/err.h"
#include "lib/base/write.h"
#include "lib/base/os/aslr.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

/* The channels between parent and child.  REPORT carries the errno of a failed start; a successful one closes it. */
enum { REPORT = STDERR_FILENO + 1, CHANNELS };

struct channel {
	int parent, child;              /* descriptors; -1: none */
	bool opened;                    /* `child` was opened here, and is not the caller's */
};

static bool open_channel(struct channel *c, int number, int wanted)
{
	int pair[2];

	if (wanted == SPAWN_PIPE) {
		if (pipe2(pair, O_CLOEXEC))
			return false;
		*c = (struct channel){ .parent = pair[number == STDIN_FILENO], .child = pair[number != STDIN_FILENO] };
	} else if (wanted == SPAWN_NULL) {
		c->child = open("/dev/null", (number == STDIN_FILENO ? O_RDONLY : O_WRONLY) | O_CLOEXEC);
	} else {
		c->child = wanted ? wanted : number;
		return true;
	}
	c->opened = c->child >= 0;
	return c->opened;
}

static void close_ends(const struct channel *c, int count, bool of_parent)
{
	for (int i = 0; i < count; i++)
		if (of_parent ? c[i].parent >= 0 : c[i].opened)
			close(of_parent ? c[i].parent : c[i].child);
}

/* Is it given anew by one of them?  Both are NAME=VALUE. */
static bool overridden(const char *variable, char *const *more)
{
	size_t name = strcspn(variable, "=") + 1;

	for (; *more; more++)
		if (!strncmp(variable, *more, name))
			return true;
	return false;
}

/* The environment of this process, with `more` over it. */
static char **environment(char *const *more)
{
	size_t count = 0, used = 0;
	char **all;

	for (char **e = environ; *e; e++)
		count++;
	for (char *const *e = more; *e; e++)
		count++;
	all = must_calloc(count + 1, sizeof(*all));
	for (char **e = environ; *e; e++)
		if (!overridden(*e, more))
			all[used++] = *e;
	for (char *const *e = more; *e; e++)
		all[used++] = *e;
	return all;
}

static void reset_signals(void)
{
	static const int ours[] = { SIGTERM, SIGINT, SIGHUP, SIGCHLD, SIGPIPE };
	struct sigaction old;
	sigset_t none;

	for (size_t i = 0; i < sizeof(ours) / sizeof(*ours); i++)
		if (!sigaction(ours[i], NULL, &old) && (old.sa_handler != SIG_IGN || ours[i] == SIGPIPE))
			signal(ours[i], SIG_DFL);
	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
}

static bool set_up(const struct spawn *s, const struct channel *c, pid_t parent, const sigset_t *mask)
{
	if (s->own_group)
		setpgid(0, 0);
	if (s->keep_signals)
		sigprocmask(SIG_SETMASK, mask, NULL);
	else
		reset_signals();
	if (s->same_addresses)
		aslr_disable();
	/* The parent may have exited before the prctl. */
	if (s->death_signal && (prctl(PR_SET_PDEATHSIG, s->death_signal) || getppid() != parent))
		return false;
	for (int fd = 0; fd < REPORT; fd++)
		if (c[fd].child != fd && dup2(c[fd].child, fd) < 0)
			return false;
	close_ends(c, CHANNELS, true);
	close_ends(c, REPORT, false);
	/* dup2 onto the same number leaves close-on-exec set. */
	if (s->inherited_as && (dup2(s->inherited, s->inherited_as) < 0 || fcntl(s->inherited_as, F_SETFD, 0)))
		return false;
	return !s->directory || !chdir(s->directory);
}

void spawn_exec(const char *program, char *const *argv, char *const *variables)
{
	const char *const shell[] = { "sh", "-c", "exec \"$0\" \"$@\"", program };
	struct buf words = { 0 };

	execvpe(program, argv, variables);
	if (errno != ENOEXEC)
		return;
	buf_add(&words, shell, sizeof(shell));
	for (; *argv; argv++)
		buf_add(&words, argv + 1, sizeof(*argv));
	execve("/bin/sh", (void *)words.at, variables);
	buf_release(&words);
	errno = ENOEXEC;
}

__attribute__((noreturn))
static void run_child(const struct spawn *s, const struct channel *c, pid_t parent, const sigset_t *mask)
{
	int report = c[REPORT].child == s->inherited_as ? fcntl(c[REPORT].child, F_DUPFD_CLOEXEC, 0) : c[REPORT].child;
	int why;

	if (set_up(s, c, parent, mask)) {
		if (!s->argv)
			close(report);
		if (s->function)
			s->function(s->with);
		if (!s->argv)
			_exit(EXIT_DONE);
		spawn_exec(s->program ? s->program : s->argv[0], s->argv, s->more ? environment(s->more) : environ);
	}
	/* EBADF means that `inherited_as` is beyond the limit of open files. */
	why = errno == EBADF ? EMFILE : errno;
	(void)!write_all(report, &why, sizeof(why));
	_exit(127);
}

/* Returns 0, or the errno of a failed start, after which the child is gone. */
static int await_start(pid_t pid, int report)
{
	int why = 0;
	ssize_t got;

	do
		got = read(report, &why, sizeof(why));
	while (got < 0 && errno == EINTR);
	if (got != sizeof(why))
		return 0;
	spawn_wait(pid);
	return why ? why : ECHILD;
}

int spawn_start(const struct spawn *s, struct spawned *out)
{
	const int wanted[CHANNELS] = { s->in, s->out, s->err, SPAWN_PIPE };
	struct channel c[CHANNELS];
	pid_t parent = getpid(), pid = -1;
	sigset_t all, before;
	int why = 0;

	for (int i = 0; i < CHANNELS; i++) {
		c[i] = (struct channel){ .parent = -1 };
		if (!why && !open_channel(&c[i], i, wanted[i]))
			why = errno;
	}
	/* Signals stay blocked until the child has dropped the parent's handlers. */
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	if (!why && (pid = fork()) < 0)
		why = errno;
	if (!pid)
		run_child(s, c, parent, &before);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	close_ends(c, CHANNELS, false);
	if (!why)
		why = await_start(pid, c[REPORT].parent);
	close_ends(why ? c : c + REPORT, why ? CHANNELS : 1, true);
	if (!why)
		*out = (struct spawned){ .pid = pid, .in = c[0].parent, .out = c[1].parent, .err = c[2].parent };
	return why;
}

int spawn_process(const struct spawn *s, struct spawned *out)
{
	struct spawn node = *s;

	node.in = node.out = node.err = SPAWN_PIPE;
	node.own_group = true;
	node.death_signal = SIGKILL;
	return spawn_start(&node, out);
}

pid_t spawn_must_start(const struct spawn *s, const char *what)
{
	struct spawned child;
	int why = spawn_start(s, &child);

	if (why)
		die(EXIT_SYSTEM, "cannot %s: %s", what, strerror(why));
	return child.pid;
}

int spawn_wait(pid_t pid)
{
	int status = 0;

	while (waitpid(pid, &status, 0) < 0 && errno == EINTR)
		;
	return status;
}

void spawn_pin(void)
{
	int here = sched_getcpu();
	cpu_set_t set;

	CPU_ZERO(&set);
	CPU_SET((size_t)(here < 0 ? 0 : here), &set);
	(void)!sched_setaffinity(0, sizeof(set), &set);
}

bool spawn_reap_group(pid_t pid, int *status)
{
	siginfo_t exit = { .si_pid = 0 };

	if (waitid(P_PID, (id_t)pid, &exit, WEXITED | WNOHANG | WNOWAIT) || !exit.si_pid)
		return false;
	/* The id cannot be reused until the leader is reaped. */
	kill(-pid, SIGKILL);
	return waitpid(pid, status, 0) == pid;
}

bool spawn_was_killed(pid_t pid)
{
	siginfo_t exit = { .si_pid = 0 };

	return !waitid(P_PID, (id_t)pid, &exit, WEXITED | WNOHANG | WNOWAIT) && exit.si_pid && exit.si_code != CLD_EXITED;
}

bool spawn_is_exiting(pid_t pid)
{
	enum { FIELDS_BEFORE_FLAGS = 7, FLAG_EXITING = 0x4 };   /* after the name, in proc(5); the kernel's PF_EXITING */
	char text[256];
	const char *field;
	FILE *file;

	snprintf(text, sizeof(text), "/proc/%d/stat", pid);
	file = fopen(text, "re");
	if (!file)
		return false;
	text[fread(text, 1, sizeof(text) - 1, file)] = '\0';
	fclose(file);
	field = strrchr(text, ')');
	for (int i = 0; field && i < FIELDS_BEFORE_FLAGS; i++)
		field = strchr(field + 1, ' ');
	return field && strtoul(field, NULL, 10) & FLAG_EXITING;
}
