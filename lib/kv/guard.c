/* guard: see guard.h */
#include "lib/kv/guard.h"
#include "lib/kv/descendants.h"
#include "lib/kv/link.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <unistd.h>

enum { ORDERS, SIGNALS, TIMER, INPUTS };
enum { REAP_BATCH = 100 };
static const uint64_t LEFTOVER_NS = SECOND_NS, GRACE_NS = 5 * SECOND_NS, POLL_NS = 10 * MS_NS;

struct guard {
	struct pollfd input[INPUTS];
	struct run_limit limit;
	bool leased;
	pid_t command, group;
	bool running;                   /* the command is not reaped, so its pid and process group are its own */
	int status;
	bool interrupted;               /* the command did not end on its own, so no descendant may outlive it */
	bool terminated;                /* all descendants got SIGTERM */
	uint64_t kill_ns;               /* when the remaining processes are killed, if that is before the limit */
};

static void report(const struct guard *g, struct guard_report r)
{
	(void)!send(g->input[ORDERS].fd, &r, sizeof(r), MSG_NOSIGNAL | MSG_DONTWAIT);
}

/* Without /proc, only the command and its process group can be found. */
static void signal_all(struct guard *g, int sig)
{
	if (!descendants_signal(sig) && g->running)
		kill(g->leased ? -g->command : g->command, sig);
	g->terminated |= sig == SIGTERM;
}

static void take_signal(struct guard *g, const struct guard_order *order)
{
	int sig = order->signal;

	g->interrupted |= !g->leased || sig == SIGTERM || sig == SIGINT || sig == SIGQUIT;
	if (!g->leased) {
		g->kill_ns = earlier(g->kill_ns, run_now_ns() + GRACE_NS);
		if (!order->delivered)
			signal_all(g, sig);
	} else if (g->running) {
		kill(order->job_control ? -g->command : g->command, sig);
	}
}

static void take_orders(struct guard *g)
{
	struct guard_order order;
	ssize_t got;

	while ((got = recv(g->input[ORDERS].fd, &order, sizeof(order), MSG_DONTWAIT)) == sizeof(order)) {
		if (order.signal)
			take_signal(g, &order);
		else if (g->limit.term_ns != UINT64_MAX)
			g->limit = order.limit;
	}
	if (got >= 0 || errno != EAGAIN)
		g->limit.kill_ns = 0;
}

/* Passes on the signals of the command, as in `kill $PPID`.  Another sender, such as systemd, signals kv as well. */
static void relay_signals(const struct guard *g)
{
	struct signalfd_siginfo info;

	while (read(g->input[SIGNALS].fd, &info, sizeof(info)) == sizeof(info)) {
		pid_t group = getpgid((pid_t)info.ssi_pid);     /* -1: the sender has exited */

		if (info.ssi_signo != SIGCHLD && (group < 0 || group == g->group))
			report(g, (struct guard_report){ GUARD_SIGNALLED, (int)info.ssi_signo });
	}
}

/* Returns true if a descendant remains. */
static bool reap(struct guard *g)
{
	for (int i = 0, status; i < REAP_BATCH; i++) {
		pid_t pid = waitpid(-1, &status, WNOHANG | WUNTRACED);

		if (pid <= 0)
			return descendants_exist();
		if (pid != g->command || !g->running)
			continue;
		if (WIFSTOPPED(status)) {
			report(g, (struct guard_report){ GUARD_STOPPED, WSTOPSIG(status) });
			continue;
		}
		g->running = false;
		g->status = status;
		g->interrupted |= WIFSIGNALED(status);
		g->kill_ns = earlier(g->kill_ns, run_now_ns() + LEFTOVER_NS);
	}
	raise(SIGCHLD);         /* continue after a look at the deadline */
	return true;
}

/* Sends the signals that are due.  Returns when to look again, or 0 if the guard's work is done. */
static uint64_t enforce(struct guard *g)
{
	uint64_t now = run_now_ns(), kill_ns = earlier(g->kill_ns, g->limit.kill_ns);

	if (!g->running && !g->interrupted && (!g->leased || kill(-g->command, 0)))
		return 0;
	if (now >= earlier(g->limit.term_ns, g->limit.kill_ns)) {
		report(g, (struct guard_report){ .kind = GUARD_CUT });
		g->limit.term_ns = UINT64_MAX;          /* a late renewal cannot undo this */
		g->interrupted = true;
	}
	if (now >= kill_ns) {
		/* No fork escapes a signal to a group.  The checks above have just shown that the group exists. */
		if (g->running || !g->interrupted)
			kill(g->leased ? -g->command : g->command, SIGKILL);
		if (!g->interrupted)
			return now < kill_ns + LEFTOVER_NS ? now + POLL_NS : 0;
		descendants_kill();
		return 0;
	}
	if (g->interrupted && !g->terminated && (!g->running || (g->leased && g->limit.term_ns == UINT64_MAX)))
		signal_all(g, SIGTERM);
	/* The last member of the command's group need not be the guard's child, so its exit may bring no SIGCHLD. */
	return earlier(earlier(kill_ns, g->limit.term_ns), g->running ? UINT64_MAX : now + POLL_NS);
}

/* Starts the command, and then closes all that the guard has inherited, so that it keeps no pipe or connection open. */
static void start(struct guard *g, const struct guard_setup *s)
{
	sigset_t signals = run_forwarded_signals();

	prctl(PR_SET_NAME, "kv-guard");
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	g->command = spawn_must_start(&s->command, "start the command");
	g->group = getpgid(g->command);
	setpgid(0, 0);          /* in kv's session: the command's group must not be orphaned, or it could not stop */
	dup2(s->socket, STDIN_FILENO);
	close_range(STDOUT_FILENO, ~0u, 0);
	sigaddset(&signals, SIGCHLD);
	g->input[ORDERS] = (struct pollfd){ .fd = STDIN_FILENO, .events = POLLIN };
	g->input[SIGNALS] = (struct pollfd){ .fd = signalfd(-1, &signals, SFD_NONBLOCK), .events = POLLIN };
	g->input[TIMER] = (struct pollfd){ .fd = timerfd_create(CLOCK_BOOTTIME, 0), .events = POLLIN };
	if (g->input[SIGNALS].fd < 0 || g->input[TIMER].fd < 0)
		g->limit.kill_ns = 0;
	report(g, (struct guard_report){ GUARD_STARTED, g->command });
}

static void guard(void *setup)
{
	const struct guard_setup *s = setup;
	struct guard g = { .limit = s->limit, .leased = s->command.own_group, .running = true, .status = SIGKILL,
			   .kill_ns = UINT64_MAX };
	struct guard_order ignored;
	uint64_t due_ns;

	start(&g, s);
	for (take_orders(&g); reap(&g) && (due_ns = enforce(&g)); take_orders(&g)) {
		timerfd_settime(g.input[TIMER].fd, TFD_TIMER_ABSTIME,
				&(struct itimerspec){ .it_value = link_timespec(due_ns == UINT64_MAX ? 0 : due_ns) }, NULL);
		poll(g.input, INPUTS, -1);
		relay_signals(&g);
	}
	relay_signals(&g);
	report(&g, (struct guard_report){ GUARD_ENDED, g.status });
	while (recv(g.input[ORDERS].fd, &ignored, sizeof(ignored), 0) > 0)
		;
}

/* Waits for the guard, and kills its descendants if it is killed.  kv sees the end of the socket only after that. */
static void keep(struct guard_setup *s)
{
	struct spawn child = { .function = guard, .with = s, .own_group = s->command.own_group, .keep_signals = true };
	int status = 0;
	pid_t pid;

	prctl(PR_SET_NAME, "kv-keeper");
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	pid = spawn_must_start(&child, "start the command");
	setpgid(0, 0);
	dup2(s->socket, STDIN_FILENO);
	close_range(STDOUT_FILENO, ~0u, 0);
	while (waitpid(pid, &status, WUNTRACED) == pid && WIFSTOPPED(status))
		kill(pid, SIGCONT);
	if (status)
		descendants_kill();
}

void guard_main(void *setup)
{
	struct guard_setup *s = setup;

	if (s->keeper)
		keep(s);
	else
		guard(s);
}
