/* guard: see guard.h */
#include "cmd/kv/lock/guard.h"
#include "lib/base/buf.h"
#include "lib/base/os/descriptor.h"
#include "lib/base/os/pidfd.h"
#include "lib/client/link.h"

#include <errno.h>
#include <glob.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <unistd.h>

enum { TEXT_BYTES = 128, STAT_BYTES = 1024, REAP_BATCH = 100 };
static const uint64_t NEVER = UINT64_MAX, LEFTOVER_NS = SECOND_NS, GRACE_NS = 5 * SECOND_NS, POLL_NS = 10 * MS_NS;

/* --- Descendants --- */

struct child { pid_t pid, parent; };

/* True if the process still has that parent, or the caller has adopted it. */
static bool is_ours(struct child *c)
{
	char text[TEXT_BYTES] = "";
	const char *name_end;
	FILE *file;
	long parent;

	snprintf(text, sizeof(text), "/proc/%d/stat", c->pid);
	file = fopen(text, "re");
	if (!file)
		return false;
	name_end = memrchr(text, ')', fread(text, 1, sizeof(text) - 1, file));
	fclose(file);
	parent = name_end ? strtol(name_end + strlen(") S"), nullptr, 10) : 0;
	c->pid = (pid_t)strtol(text, nullptr, 10);         /* simtime translates pids here, but not in the lists */
	return parent == c->parent || parent == getpid();
}

static void add_children(struct buf *queue, pid_t parent)
{
	char text[TEXT_BYTES];
	glob_t lists = {};

	snprintf(text, sizeof(text), "/proc/%d/task/*/children", parent);
	glob(text, GLOB_NOSORT, nullptr, &lists);
	for (size_t i = 0; i < lists.gl_pathc; i++) {
		FILE *file = fopen(lists.gl_pathv[i], "re");

		while (file && fscanf(file, "%20s", text) == 1)
			buf_add(queue, &(struct child){ (pid_t)strtol(text, nullptr, 10), parent }, sizeof(struct child));
		if (file)
			fclose(file);
	}
	globfree(&lists);
}

/* Returns an array of struct child, which is empty without /proc.  The caller releases it. */
static struct buf list_descendants(void)
{
	char self[TEXT_BYTES] = "";
	struct buf queue = {};

	/* The /proc of another pid namespace has the same numbers for other processes. */
	if (readlink("/proc/self", self, sizeof(self) - 1) > 0 && strtol(self, nullptr, 10) == getpid())
		add_children(&queue, getpid());
	for (size_t at = 0; at < queue.len; at += sizeof(struct child)) {
		struct child *c = (void *)(queue.at + at);

		if (is_ours(c))
			add_children(&queue, c->pid);
	}
	return queue;
}

/* False if the thread with this stat file is a zombie, is exiting, or has received a fatal signal. */
static bool is_thread_running(const char *path)
{
	enum { FLAGS_FIELD = 9, PENDING_FIELD = 31 };           /* in proc(5), where the name is field 2 */
	enum { FLAG_EXITING = 0x4, FLAG_SIGNALED = 0x400 };     /* the kernel's PF_EXITING and PF_SIGNALED */
	unsigned long long field[PENDING_FIELD + 1] = {};
	char text[STAT_BYTES] = "";
	FILE *file = fopen(path, "re");
	const char *at;

	if (!file)
		return false;
	at = memrchr(text, ')', fread(text, 1, sizeof(text) - 1, file));
	fclose(file);
	for (int i = 3; at && i <= PENDING_FIELD; i++) {
		at = strchr(at + 1, ' ');
		if (at)
			field[i] = strtoull(at, nullptr, 10);
	}
	/* The kernel turns a fatal signal into a pending SIGKILL for each thread. */
	return at && !(field[FLAGS_FIELD] & (FLAG_EXITING | FLAG_SIGNALED)) && !(field[PENDING_FIELD] & 1U << (SIGKILL - 1));
}

/* A process looks like a zombie after its first thread has exited, so all threads count. */
static bool is_running(pid_t pid)
{
	char pattern[TEXT_BYTES];
	glob_t threads = {};
	bool found = false;

	snprintf(pattern, sizeof(pattern), "/proc/%d/task/*/stat", pid);
	glob(pattern, GLOB_NOSORT, nullptr, &threads);
	for (size_t i = 0; i < threads.gl_pathc && !found; i++)
		found = is_thread_running(threads.gl_pathv[i]);
	globfree(&threads);
	return found;
}

/* True if the caller may kill a running descendant in the process group or, with `anywhere`, also outside it. */
static bool has_running_descendant(pid_t group, bool anywhere)
{
	struct buf all = list_descendants();
	bool found = !all.len && group && !kill(-group, 0);     /* without /proc, only the group is visible */

	for (size_t at = 0; at < all.len && !found; at += sizeof(struct child)) {
		const struct child *c = (void *)(all.at + at);

		found = (anywhere || getpgid(c->pid) == group) && !kill(c->pid, 0) && is_running(c->pid);
	}
	buf_release(&all);
	return found;
}

/* Signals and continues all descendants.  `group` (0: none) needs no /proc, and is skipped if the signal was typed. */
static void signal_descendants(int sig, pid_t group, bool typed)
{
	/* The list is completed first, because a signal can orphan a process before it is found. */
	struct buf queue = list_descendants();

	if (group && !typed && !kill(-group, sig))
		kill(-group, SIGCONT);
	/* A pid may be reused at any time, so a pidfd pins each process before its parent is verified. */
	for (size_t at = 0; at < queue.len; at += sizeof(struct child)) {
		struct child *c = (void *)(queue.at + at);
		int fd = pidfd_of(c->pid);

		if (is_ours(c) && (!group || getpgid(c->pid) != group) && !pidfd_kill(fd, sig))
			pidfd_kill(fd, SIGCONT);
		close(fd);
	}
	buf_release(&queue);
}

/* A pass can miss a process that is forked meanwhile, but the caller then adopts it. */
void guard_kill_descendants(void)
{
	pid_t pid = 0;

	for (uint64_t pause_ns = MS_NS / 10; !pid; pause_ns = earlier(pause_ns + pause_ns / 16, SECOND_NS)) {
		signal_descendants(SIGKILL, 0, false);
		link_sleep_until(monotonic_ns() + pause_ns);
		while ((pid = waitpid(-1, nullptr, WNOHANG)) > 0)
			;
	}
}

/* --- The guard --- */

struct guard {
	struct run_limit limit;
	pid_t command;                  /* 0: reaped */
	pid_t group;                    /* the command's own process group; 0: it has none, or the group is empty */
	pid_t kv_group;
	int status;
	bool leased, cut;
	bool interrupted;               /* the command did not end on its own, so no descendant may outlive it */
	bool terminated;                /* all descendants got SIGTERM */
	bool killed_leftovers;          /* a process that outlived the command got SIGTERM or SIGKILL */
	uint64_t kill_ns;               /* when the remaining processes are killed, if that is before the limit */
};

/* A stopped kv must not block the guard while the command runs, but kv needs the last report. */
static void report(struct guard_report r)
{
	(void)!send(STDIN_FILENO, &r, sizeof(r), MSG_NOSIGNAL | (r.kind == GUARD_ENDED ? 0 : MSG_DONTWAIT));
}

static void take_order(struct guard *g, struct guard_order order)
{
	g->interrupted |= !g->leased || order.signal == SIGTERM || order.signal == SIGINT || order.signal == SIGQUIT;
	if (!g->leased) {
		g->kill_ns = earlier(g->kill_ns, run_now_ns() + GRACE_NS);
		g->terminated |= order.signal == SIGTERM;
		signal_descendants(order.signal, order.typed ? g->kv_group : 0, order.typed);
	} else if (order.signal && g->command) {
		kill(order.job_control ? -g->command : g->command, order.signal);
	} else if (!order.signal && !g->cut) {
		g->limit = order.limit;
	}
}

/* Passes on the signals of the command, as in `kill $PPID`.  Another sender, such as systemd, signals kv as well. */
static void relay_signals(const struct guard *g, int signals)
{
	for (struct signalfd_siginfo info; read(signals, &info, sizeof(info)) > 0;) {
		pid_t group = getpgid((pid_t)info.ssi_pid);     /* -1: the sender has exited */

		if (info.ssi_signo != SIGCHLD && (group < 0 || group == getpgid(g->command)))
			report((struct guard_report){ .kind = GUARD_SIGNALLED, .value = (int)info.ssi_signo });
	}
}

/* Returns true if a child remains. */
static bool reap(struct guard *g)
{
	for (int i = 0, status; i < REAP_BATCH; i++) {
		pid_t pid = waitpid(-1, &status, WNOHANG | WUNTRACED);

		if (pid <= 0)
			return !pid;
		if (pid == g->command && WIFSTOPPED(status)) {
			report((struct guard_report){ .kind = GUARD_STOPPED, .value = WSTOPSIG(status) });
		} else if (pid == g->command) {
			g->command = 0;
			g->status = status;
			g->interrupted |= WIFSIGNALED(status);
			g->kill_ns = earlier(g->kill_ns, run_now_ns() + LEFTOVER_NS);
		}
	}
	raise(SIGCHLD);         /* continue after a look at the deadline */
	return true;
}

/* Call this before the remaining processes get a signal. */
static void note_leftovers(struct guard *g)
{
	if (g->leased && !g->command && (g->group || g->interrupted))
		g->killed_leftovers |= has_running_descendant(g->group, g->interrupted);
}

/* Returns when to look again, or 0 if it is time to kill what may not outlive the command. */
static uint64_t enforce(struct guard *g)
{
	bool children = reap(g);
	uint64_t now = run_now_ns(), kill_ns = earlier(g->kill_ns, g->limit.kill_ns);

	if (!g->command && g->group && kill(-g->group, 0))
		g->group = 0;
	if (!g->command && !g->group && !(g->interrupted && children))
		return 0;
	g->cut |= now >= g->limit.term_ns;
	g->interrupted |= g->cut;
	if (now >= kill_ns)
		return 0;
	if (g->interrupted && !g->terminated && (g->cut || !g->command)) {
		g->terminated = true;
		note_leftovers(g);
		signal_descendants(SIGTERM, g->group, false);
	}
	/* The last member of the command's group need not be the guard's child, so its exit may bring no SIGCHLD. */
	return earlier(g->cut ? kill_ns : g->limit.term_ns, g->command ? kill_ns : now + POLL_NS);
}

static void supervise(struct guard *g, int signals, int timer)
{
	struct pollfd input[] = { { STDIN_FILENO, POLLIN, 0 }, { signals, POLLIN, 0 }, { timer, POLLIN, 0 } };
	struct guard_order order;
	ssize_t got;

	for (uint64_t due_ns; (due_ns = enforce(g)); relay_signals(g, signals)) {
		struct itimerspec due = { .it_value = link_timespec(due_ns == NEVER ? 0 : due_ns) };
		bool failed = signals < 0 || timerfd_settime(timer, TFD_TIMER_ABSTIME, &due, nullptr) ||
			      poll(input, 3, -1) < 0;

		while ((got = recv(STDIN_FILENO, &order, sizeof(order), MSG_DONTWAIT)) > 0)
			take_order(g, order);
		if (failed || !got || errno != EAGAIN)
			g->limit = (struct run_limit){ 0, 0 };
	}
	relay_signals(g, signals);
}

void guard_main(void *setup)
{
	const struct guard_setup *s = setup;
	struct guard g = { .limit = s->limit, .leased = s->command.own_group, .status = SIGKILL, .kill_ns = NEVER };
	sigset_t all;

	prctl(PR_SET_NAME, "kv-guard");
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	g.command = spawn_must_start(&s->command, "start the command");
	g.group = g.leased ? g.command : 0;
	g.kv_group = getpgrp();
	setpgid(0, 0);          /* in kv's session: the command's group must not be orphaned, or it could not stop */
	dup2(s->socket, STDIN_FILENO);
	descriptor_close_from(STDOUT_FILENO);
	report((struct guard_report){ .kind = GUARD_STARTED, .value = g.command });
	sigfillset(&all);
	supervise(&g, signalfd(-1, &all, SFD_NONBLOCK), timerfd_create(CLOCK_BOOTTIME, 0));
	note_leftovers(&g);
	if (g.group || g.command)
		kill(g.group ? -g.group : g.command, SIGKILL);
	if (g.interrupted)
		guard_kill_descendants();
	while (g.group && waitpid(-g.group, nullptr, 0) > 0)
		;
	report((struct guard_report){ GUARD_ENDED, g.status, g.cut, g.killed_leftovers });
	/* kv first stops being a subreaper, so that it does not adopt the daemons that the command has left. */
	for (struct guard_order order; recv(STDIN_FILENO, &order, sizeof(order), 0) > 0;)
		if (order.spare)
			return;
	g.killed_leftovers = has_running_descendant(0, true);
	guard_kill_descendants();
	if (g.killed_leftovers)
		_exit(GUARD_KILLED_DAEMONS);
}
