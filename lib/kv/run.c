/* run: see run.h */
#include "lib/kv/run.h"
#include "lib/base/spawn.h"
#include "lib/kv/link.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <unistd.h>

enum { NOT_FOUND = 127, NOT_RUN = 126, SIGNALLED = 128 };       /* exit statuses, as in shells */
/* How long the command's leftover processes have to exit, and how often kv checks after killing them. */
static const uint64_t REST_NS = SECOND_NS, PAUSE_NS = SECOND_NS / 100;

uint64_t run_now_ns(void)
{
	struct timespec t;

	clock_gettime(CLOCK_BOOTTIME, &t);
	return (uint64_t)t.tv_sec * SECOND_NS + (uint64_t)t.tv_nsec;
}

/* --- Signals --- */

static const int sent_by_people[] = { SIGTERM, SIGINT, SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2 };
enum { SENT_BY_PEOPLE = sizeof sent_by_people / sizeof *sent_by_people };

static volatile sig_atomic_t command, news, last, continued;

/* Signals are forwarded in the handler, because the main loop may be blocked on a name server. */
static void on_signal(int sig)
{
	int saved = errno;

	news = 1;
	if (sig == SIGCONT)
		continued = 1;
	if (sig != SIGCONT && sig != SIGCHLD) {
		if (command)
			kill(command, sig);
		if (!command || sig == SIGTERM)
			last = sig;
	}
	errno = saved;
}

void run_catch_signals(void)
{
	struct sigaction action = { .sa_handler = on_signal, .sa_flags = SA_RESTART }, old;

	sigemptyset(&action.sa_mask);
	sigaction(SIGCHLD, &action, NULL);
	sigaction(SIGCONT, &action, NULL);
	for (size_t i = 0; i < SENT_BY_PEOPLE; i++)
		if (!sigaction(sent_by_people[i], NULL, &old) && old.sa_handler == SIG_DFL)
			sigaction(sent_by_people[i], &action, NULL);
}

void run_leave_signals(void)
{
	struct sigaction old;

	for (size_t i = 0; i < SENT_BY_PEOPLE; i++)
		if (!sigaction(sent_by_people[i], NULL, &old) && old.sa_handler == on_signal)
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

	if (!news)
		ppoll(&(struct pollfd){ .fd = fd, .events = POLLIN }, 1, &left, &old);
	news = 0;
	sigprocmask(SIG_SETMASK, &old, NULL);
}

/* --- The guard --- */

struct order { pid_t group; struct run_limit limit; };

static void set_timer(int timer, uint64_t ns)
{
	timerfd_settime(timer, TFD_TIMER_ABSTIME, &(struct itimerspec){ .it_value = link_timespec(ns) }, NULL);
}

/* Runs in a process of its own, with all signals blocked, and reads orders from standard input. */
static void guard(void *unused)
{
	struct order now = { 0 }, next;
	struct pollfd fd[2] = { { .fd = STDIN_FILENO, .events = POLLIN }, { .events = POLLIN } };
	bool ending = false;

	(void)unused;
	prctl(PR_SET_NAME, "kv-guard");
	setsid();
	close_range(STDOUT_FILENO, ~0u, 0);
	fd[1].fd = timerfd_create(CLOCK_BOOTTIME, 0);
	while (fd[1].fd >= 0 && poll(fd, 2, -1) >= 0) {
		if (fd[0].revents) {
			if (read(fd[0].fd, &next, sizeof next) != sizeof next)
				break;          /* kv has exited */
			if (!ending)
				now = next;
			set_timer(fd[1].fd, ending ? now.limit.kill_ns : now.limit.term_ns);
		} else if (ending) {
			break;
		} else {
			ending = true;
			(void)!write(fd[0].fd, "", 1);          /* tells kv that the deadline has passed */
			kill(-now.group, SIGTERM);
			kill(-now.group, SIGCONT);      /* a stopped process cannot handle SIGTERM */
			set_timer(fd[1].fd, now.limit.kill_ns);
		}
	}
	if (now.group)
		kill(-now.group, SIGKILL);
}

static void tell_guard(const struct run *r, pid_t group, struct run_limit limit)
{
	const struct order order = { group, limit };

	/* If the guard has died, run_has_ended notices. */
	(void)!send(r->to_guard, &order, sizeof order, MSG_NOSIGNAL | MSG_DONTWAIT);
}

void run_extend(struct run *r, struct run_limit limit)
{
	tell_guard(r, r->pid, limit);
}

/* --- The terminal --- */

static bool are_in_front(const struct run *r)
{
	return r->terminal >= 0 && tcgetpgrp(r->terminal) == getpgrp();
}

/* Signals are blocked, because tcsetpgrp would stop a background process with SIGTTOU. */
static void put_in_front(const struct run *r, pid_t group)
{
	sigset_t old = block_signals();

	tcsetpgrp(r->terminal, group);
	sigprocmask(SIG_SETMASK, &old, NULL);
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
	if (!wants || !are_in_front(r)) {
		if (tcgetpgrp(r->terminal) == r->pid)
			put_in_front(r, getpgrp());
		continued = 0;
		kill(0, wants ? sig : SIGTSTP);
		/* kv's group is orphaned, so it did not stop.  The command gets SIGHUP, as it would from the kernel. */
		if (wants && !continued)
			kill(-r->pid, SIGHUP);
	}
	if (are_in_front(r))
		put_in_front(r, r->pid);
	kill(-r->pid, SIGCONT);
}

/* --- The command --- */

struct start { const struct run *run; char **argv; struct run_limit limit; sigset_t mask; };

/* Runs in the child.  It calls exec itself, so that a command which cannot be run exits as it does in a shell. */
static void become(void *with)
{
	const struct start *s = with;
	int error;

	/* A pipe's reader, such as a pager, may need the terminal.  The command then gets it only on demand. */
	if (are_in_front(s->run) && !is_pipe(STDOUT_FILENO))
		tcsetpgrp(s->run->terminal, getpid());
	tell_guard(s->run, getpid(), s->limit);
	run_leave_signals();
	sigprocmask(SIG_SETMASK, &s->mask, NULL);
	execvp(*s->argv, s->argv);
	error = errno;
	warn("cannot run '%s': %s", *s->argv, strerror(error));
	_exit(error == ENOENT ? NOT_FOUND : NOT_RUN);
}

void run_start(struct run *r, char **argv, struct run_limit limit)
{
	struct start start = { r, argv, limit, block_signals() };
	struct spawn child = { .function = become, .with = &start, .own_group = true, .keep_signals = true };
	char what[PIPE_BUF];
	int pair[2];

	*r = (struct run){ .terminal = open("/dev/tty", O_RDWR | O_CLOEXEC), .next_ns = UINT64_MAX };
	snprintf(what, sizeof(what), "run '%s'", *argv);
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair))
		die(EXIT_SYSTEM, "cannot %s: %s", what, strerror(errno));
	r->to_guard = pair[0];
	prctl(PR_SET_CHILD_SUBREAPER, 1);       /* so that kv can reap the whole group */
	r->guard = spawn_must_start(&(struct spawn){ .function = guard, .in = pair[1], .keep_signals = true }, what);
	close(pair[1]);
	command = r->pid = spawn_must_start(&child, what);
	if (last)
		kill(r->pid, last);     /* it arrived after the caller's last check */
	sigprocmask(SIG_SETMASK, &start.mask, NULL);
}

void run_kill(struct run *r)
{
	r->cut = true;
	kill(-r->pid, SIGKILL);
}

/* Forwarding stops before waitpid frees the pid for reuse. */
static void reap(struct run *r)
{
	command = 0;
	waitpid(r->pid, &r->status, 0);
	r->next_ns = run_now_ns() + REST_NS;
	if (WIFSIGNALED(r->status))
		kill(-r->pid, SIGTERM);         /* a killed shell does not signal its children */
}

/* Reaps all dead children, including the command's orphans, whose zombies would keep the group alive. */
static void reap_all(struct run *r)
{
	siginfo_t dead = { 0 };

	while (!waitid(P_ALL, 0, &dead, WEXITED | WNOHANG | WNOWAIT) && dead.si_pid) {
		if (dead.si_pid == r->pid)
			reap(r);
		else
			waitpid(dead.si_pid, NULL, 0);
		if (dead.si_pid == r->guard) {
			r->guard = 0;
			run_kill(r);            /* the command must not run unguarded */
		}
		dead.si_pid = 0;
	}
}

/* Cleans up after the group has exited, the guard last. */
static void end(struct run *r)
{
	char told;

	r->cut = r->cut || recv(r->to_guard, &told, 1, MSG_DONTWAIT) == 1;
	if (r->guard)
		kill(r->guard, SIGKILL);        /* reaped later, so as not to delay the next holder */
	close(r->to_guard);
	if (r->terminal >= 0) {
		if (tcgetpgrp(r->terminal) == r->pid)
			put_in_front(r, getpgrp());
		close(r->terminal);
	}
}

bool run_has_ended(struct run *r)
{
	siginfo_t stopped = { 0 };

	while (command && !waitid(P_PID, (id_t)r->pid, &stopped, WSTOPPED | WNOHANG) && stopped.si_pid) {
		follow_stop(r, stopped.si_status);
		stopped.si_pid = 0;
	}
	reap_all(r);
	if (command)
		return false;
	if (!kill(-r->pid, 0)) {
		if (run_now_ns() >= r->next_ns) {
			kill(-r->pid, SIGKILL);
			r->next_ns = run_now_ns() + PAUSE_NS;
		}
		return false;
	}
	end(r);
	return true;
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
