/* run: see run.h */
#include "cmd/kv/lock/run.h"
#include "lib/base/clock.h"
#include "lib/base/os/spawn.h"
#include "cmd/kv/lock/guard.h"
#include "lib/client/link.h"
#include "lib/base/os/script.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

enum { NOT_FOUND = 127, NOT_RUN = 126, SIGNALLED = 128 };       /* exit statuses, as in shells */

uint64_t run_now_ns(void)
{
	return clock_read_ns(CLOCK_BOOTTIME);
}

/* --- Signals --- */

static const int sent_by_people[] = { SIGTERM, SIGINT, SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2 };
enum { SENT_BY_PEOPLE = sizeof sent_by_people / sizeof *sent_by_people };

static volatile sig_atomic_t to_guard = -1, leased, news, last, continued;

/* If the guard has died, run_has_ended notices. */
static void tell_guard(struct guard_order order)
{
	(void)!send(to_guard, &order, sizeof order, MSG_NOSIGNAL | MSG_DONTWAIT);
}

/* Signals are forwarded in the handler, because the main loop may be blocked on a name server. */
static void on_signal(int sig, siginfo_t *info, void *context)
{
	bool typed = info->si_code == SI_KERNEL && (sig == SIGINT || sig == SIGQUIT);
	int saved = errno;

	(void)context;
	news = 1;
	if (sig == SIGCONT)
		continued = 1;
	if (sig != SIGCONT && sig != SIGCHLD) {
		tell_guard((struct guard_order){ .signal = sig, .typed = typed });
		if (!leased || sig == SIGTERM)
			last = sig;
	}
	errno = saved;
}

void run_catch_signals(void)
{
	struct sigaction action = { .sa_sigaction = on_signal, .sa_flags = SA_RESTART | SA_SIGINFO }, old;

	sigemptyset(&action.sa_mask);
	sigaction(SIGCHLD, &action, nullptr);
	sigaction(SIGCONT, &action, nullptr);
	for (size_t i = 0; i < SENT_BY_PEOPLE; i++)
		if (!sigaction(sent_by_people[i], nullptr, &old) && old.sa_handler == SIG_DFL)
			sigaction(sent_by_people[i], &action, nullptr);
}

void run_leave_signals(void)
{
	struct sigaction old;

	for (size_t i = 0; i < SENT_BY_PEOPLE; i++)
		if (!sigaction(sent_by_people[i], nullptr, &old) && old.sa_sigaction == on_signal)
			signal(sent_by_people[i], SIG_DFL);
}

int run_signal(void)
{
	return last;
}

/* Blocks all signals, and returns the previous mask. */
static sigset_t block_signals(void)
{
	sigset_t all, old;

	sigfillset(&all);
	sigprocmask(SIG_SETMASK, &all, &old);
	return old;
}

void run_wait(int fd, uint64_t until_ns)
{
	sigset_t old = block_signals();
	uint64_t now = run_now_ns();
	struct timespec left = link_timespec(until_ns > now ? until_ns - now : 0);
	struct pollfd fds[2] = { { .fd = fd, .events = POLLIN }, { .fd = to_guard, .events = POLLIN } };

	if (!news)
		ppoll(fds, 2, until_ns == UINT64_MAX ? nullptr : &left, &old);
	news = 0;
	sigprocmask(SIG_SETMASK, &old, nullptr);
}

/* --- The terminal --- */

static bool is_foreground(const struct run *r)
{
	return r->terminal >= 0 && tcgetpgrp(r->terminal) == getpgrp();
}

/* Signals are blocked, because tcsetpgrp would stop a background process with SIGTTOU. */
static void put_in_front(const struct run *r, pid_t group)
{
	sigset_t old = block_signals();

	tcsetpgrp(r->terminal, group);
	sigprocmask(SIG_SETMASK, &old, nullptr);
}

static bool is_pipe(int fd)
{
	struct stat s;

	return !fstat(fd, &s) && S_ISFIFO(s.st_mode);
}

/*
 * Handles a stop of the command.  If it needs the terminal and kv has it, the command gets it.  Otherwise kv stops too,
 * so that the shell regains control, and both continue when the shell resumes kv.
 */
static void follow_stop(struct run *r, int sig)
{
	bool wants = sig == SIGTTIN || sig == SIGTTOU;

	if (r->terminal < 0)
		return;
	if (!wants || !is_foreground(r)) {
		if (tcgetpgrp(r->terminal) == r->pid)
			put_in_front(r, getpgrp());
		continued = 0;
		kill(0, wants ? sig : SIGTSTP);
		/* kv's group is orphaned, so it did not stop.  The command gets SIGHUP, as it would from the kernel. */
		if (wants && !continued)
			tell_guard((struct guard_order){ .signal = SIGHUP, .job_control = true });
	}
	if (is_foreground(r))
		put_in_front(r, r->pid);
	tell_guard((struct guard_order){ .signal = SIGCONT, .job_control = true });
}

/* --- The command --- */

struct start { char *const *argv; const char *program; int terminal; sigset_t mask; };

/* Runs in the command's process.  It calls exec itself, so that a command which cannot be run exits as in a shell. */
static void become(void *with)
{
	const struct start *s = with;
	const char *fault = script_fault_of_argv(s->argv, nullptr);
	int error;

	/* The exec may succeed and leave the failure to a shell or an interpreter, which would not name the cause. */
	if (fault)
		warn("%s", fault);
	if (s->terminal >= 0)
		tcsetpgrp(s->terminal, getpid());
	run_leave_signals();
	sigprocmask(SIG_SETMASK, &s->mask, nullptr);
	spawn_exec(s->program, s->argv, environ);
	error = errno;
	if (!fault)
		warn("cannot run '%s': %s", s->program, script_strerror(s->program, nullptr, error));
	_exit(error == ENOENT ? NOT_FOUND : NOT_RUN);
}

/* Reaps the children that have exited.  Returns true if kv has children left. */
static bool reap(struct run *r)
{
	int status;
	pid_t pid;

	while ((pid = waitpid(-1, &status, WNOHANG | WUNTRACED)) > 0) {
		if (pid == r->guard && WIFSTOPPED(status))
			kill(pid, SIGCONT);     /* a stopped guard reports nothing and enforces nothing */
		else if (pid == r->guard)
			r->guard = 0;
	}
	return !pid;
}

/* `command` gives the program, its arguments, its input and its process group. */
static void start_guard(struct run *r, const struct spawn *command, struct run_limit limit)
{
	/* A pipe's reader, such as a pager, may need the terminal.  The command then gets it only on demand. */
	int terminal = is_foreground(r) && !is_pipe(STDOUT_FILENO) ? r->terminal : -1;
	struct start start = { command->argv, command->program, terminal, block_signals() };
	struct guard_setup setup = { .limit = limit };
	struct spawn guard = { .function = guard_main, .with = &setup, .own_group = command->own_group,
			       .keep_signals = true };
	int pair[2];

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair))
		die(EXIT_SYSTEM, "cannot run '%s': %s", command->program, strerror(errno));
	setup.socket = pair[1];
	setup.command = (struct spawn){ .function = become, .with = &start, .in = command->in, .death_signal = SIGKILL,
					.own_group = command->own_group, .keep_signals = true };
	r->alone = !reap(r);
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	r->guard = spawn_must_start(&guard, "start the command");
	close(pair[1]);
	to_guard = pair[0];
	leased = command->own_group;
	if (last)
		tell_guard((struct guard_order){ .signal = last });     /* it arrived after the caller's last check */
	sigprocmask(SIG_SETMASK, &start.mask, nullptr);
}

void run_start(struct run *r, char **argv, struct run_limit limit)
{
	*r = (struct run){ .terminal = open("/dev/tty", O_RDWR | O_CLOEXEC) };
	start_guard(r, &(struct spawn){ .argv = argv, .program = *argv, .own_group = true }, limit);
}

void run_extend(struct run_limit limit)
{
	tell_guard((struct guard_order){ .limit = limit });
}

void run_kill(struct run *r)
{
	r->cut = true;
	shutdown(to_guard, SHUT_WR);
}

/* Lets the guard exit, or takes over if it has died. */
void run_dismiss(struct run *r, bool spare)
{
	prctl(PR_SET_CHILD_SUBREAPER, r->unguarded);
	tell_guard((struct guard_order){ .spare = spare });
	close(to_guard);
	to_guard = -1;
	if (r->guard)
		r->killed_leftovers |= WEXITSTATUS(spawn_wait(r->guard)) == GUARD_KILLED_DAEMONS;
	if (r->unguarded && r->pid)
		kill(-r->pid, SIGKILL);
	if (r->unguarded && r->alone)
		guard_kill_descendants();
}

bool run_has_ended(struct run *r)
{
	struct guard_report report = { .kind = GUARD_STARTED };
	ssize_t got;

	reap(r);
	while (report.kind != GUARD_ENDED &&
	       (got = recv(to_guard, &report, sizeof report, MSG_DONTWAIT)) == sizeof report) {
		switch (report.kind) {
		case GUARD_STARTED: r->pid = report.value; break;
		case GUARD_STOPPED: follow_stop(r, report.value); break;
		case GUARD_SIGNALLED: raise(report.value); break;
		case GUARD_ENDED: break;
		}
	}
	if (got < 0 && errno == EAGAIN)
		return false;
	r->unguarded = report.kind != GUARD_ENDED;
	r->status = r->unguarded ? SIGKILL : report.value;
	r->cut |= r->unguarded || report.cut;
	r->killed_leftovers = report.killed_leftovers;
	leased = false;
	if (r->terminal >= 0) {
		if (tcgetpgrp(r->terminal) == r->pid)
			put_in_front(r, getpgrp());
		close(r->terminal);
	}
	return true;
}

int run_shell(const char *line, int in)
{
	struct run r = { .terminal = -1 };

	run_catch_signals();
	start_guard(&r, &(struct spawn){ SPAWN_SHELL(line), .in = in }, (struct run_limit){ UINT64_MAX, UINT64_MAX });
	while (!run_has_ended(&r))
		run_wait(-1, UINT64_MAX);
	run_dismiss(&r, !last);     /* a command can exit on ^C before the guard hears of it */
	run_leave_signals();
	return r.status;
}

void run_exit_alike(int status)
{
	int sig = WIFSIGNALED(status) ? WTERMSIG(status) : 0;

	if (sig == SIGTERM || sig == SIGINT || sig == SIGHUP) {
		signal(sig, SIG_DFL);
		raise(sig);
	}
	finish((enum exit_status)(sig ? SIGNALLED + sig : WEXITSTATUS(status)));
}
