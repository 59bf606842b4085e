/*
 * Nodes: processes with pipes for stdin, stdout and stderr.
 *
 * Each leads a process group of its own (spawn.h).  A node is down once its pipe closes or its process ends,
 * whichever is seen first.
 */
#include "lib/netfault/realtime/inside.h"
#include "lib/base/os/memory_limit.h"
#include "lib/base/os/spawn.h"
#include "lib/netfault/realtime/ends/restricted.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <sys/wait.h>

enum {
	PIPE_BYTES = 1 << 16,           /* Linux's, where nothing else was asked for */
	PIPES_BYTES_MAX = 1 << 25,      /* of all to and from nodes */
	START_MS = 10000,               /* a node that fails sooner has failed to start */
	FAILED_STARTS_MAX = 5,
};

/* --- stderr --- */

static void end_stderr(struct child *c)
{
	words_end(&c->words);
	watch_free(&c->err);
}

static void on_stderr(void *owner)
{
	struct child *c = owner;

	run_update_clock(&c->port.net->run);
	if (!words_read(&c->words, c->err->fd))
		end_stderr(c);
}

/* Its last words, as much as the pipe holds: what it left behind may speak on and on. */
static void last_words(struct child *c)
{
	if (!c->err)
		return;
	words_drain(&c->words, c->err->fd, PIPE_BYTES);
	end_stderr(c);
}

/* --- Start --- */

/* Large pipes save turns, but what a user may have in all pipes is bounded too (pipe(7): 64 MiB). */
static void enlarge(const struct net *n, int fd)
{
	int bytes = (int)(PIPES_BYTES_MAX / (2 * n->children));

	if (bytes > PIPE_BYTES)
		fcntl(fd, F_SETPIPE_SZ, bytes < NET_PIPE_BYTES ? bytes : NET_PIPE_BYTES);
}

int child_start(struct child *c)
{
	struct net *n = c->port.net;
	char variable[] = "FAULTLINE_NETFAULT=1", part[sizeof(MEMORY_PART_VARIABLE "=18446744073709551615")];
	char *const environment[] = { c->port.end.role == ROUTER_NODE ? variable : NULL, part, NULL };
	struct spawned s;
	int why;

	snprintf(part, sizeof(part), MEMORY_PART_VARIABLE "=%ju", (uintmax_t)n->budget.node_bytes);
	why = spawn_process(&(struct spawn){ .argv = c->member->argv, .more = environment, .directory = n->options->real_time.directory }, &s);
	if (why)
		return why;
	c->pid = s.pid;
	c->lines_before = c->port.end.lines;
	c->asked_to_end = c->by_fault = false;
	timer_free(&c->again);
	c->port.end.up = true;
	n->up++;
	n->alive++;
	enlarge(n, s.in);
	enlarge(n, s.out);
	port_open(&c->port, n, s.out, s.in);
	c->words.name = c->port.end.name;
	c->err = watch_new(&n->loop, s.err, on_stderr, c);
	watch_for(c->err, UV_READABLE);
	c->paused = false;
	cluster_node_started(&n->cluster, c->member);
	restricted_report(&c->port);
	return 0;
}

/* --- Faults --- */

/* It is down: who asked for that is told, and it starts again if that was asked. */
static void restart_or_tell(struct child *c)
{
	struct net *n = c->port.net;
	bool restart = false;
	int why = 0;

	for (size_t i = 0; i < c->ask_count; i++)
		restart |= c->ask[i].restart;
	if (restart) {
		why = n->run.over ? ECANCELED : child_start(c);
		if (why && !n->run.over)
			exit_report_start_error(c->member, why);
	}
	for (size_t i = 0; i < c->ask_count; i++)
		request_complete(&n->cluster.requests, c->ask[i].asker, c->ask[i].restart ? why : 0);
	c->ask_count = 0;
}

/* Kills it, and starts it again where that is asked for, or just that where it does not run. */
static void end(struct child *c, bool restart)
{
	bool asked = c->port.net->cluster.requests.current;

	if ((restart || (c->pid && asked)) && c->ask_count < NET_ASKS_MAX)
		c->ask[c->ask_count++] = (struct ask){ restart, request_defer(&c->port.net->cluster.requests) };
	c->by_fault = !asked;
	c->asked_to_end = true;
	child_signal(c, SIGKILL);
	if (!c->pid)
		restart_or_tell(c);
}

const char *child_refuse(struct router_end *e, enum fault_kind kind)
{
	const struct child *c = (const struct child *)e;

	if (kind == FAULT_ORDER_CRASH && !c->pid && !c->again)
		return "the node is down";
	return c->ask_count >= NET_ASKS_MAX ? "too many such requests are pending" : NULL;
}

static void pause_or_resume(struct child *c, bool pause)
{
	if (c->pid)
		kill(-c->pid, pause ? SIGSTOP : SIGCONT);
	c->paused = pause && c->pid;
	if (c->paused)
		port_release_all(&c->port);
}

void child_apply_fault(struct router_end *e, const struct fault_order *o)
{
	struct child *c = (struct child *)e;

	if (c->port.net->run.over)
		return;
	if (o->kind == FAULT_ORDER_CRASH)
		end(c, false);
	else if (o->kind == FAULT_ORDER_PAUSE || o->kind == FAULT_ORDER_RESUME)
		pause_or_resume(c, o->kind == FAULT_ORDER_PAUSE);
	/* At the end of a crash: what has been started again in the meantime goes on. */
	else if (o->kind == FAULT_ORDER_RESTART && (!o->ends || !c->pid || c->asked_to_end))
		end(c, true);
}

/* --- End --- */

void child_signal(struct child *c, int sig)
{
	timer_free(&c->again);
	if (!c->pid)
		return;
	kill(-c->pid, sig);
	if (sig != SIGKILL)
		kill(-c->pid, SIGCONT);         /* a stopped one would never know */
}

static void down(struct child *c)
{
	struct net *n = c->port.net;

	if (!c->port.end.up)
		return;
	c->port.end.up = false;
	n->up--;
	if (!n->run.over)
		cluster_announce_down(&n->cluster, &c->port.end);
	for (struct port *p = n->clients; p; p = p->next)
		port_touch(p);          /* one that has ended may have nobody left to wait for */
}

void child_closed(struct child *c)
{
	down(c);
	watch_free(&c->port.in);
}

/* --restart: the timer repeats until a process starts. */
static void on_again(void *owner)
{
	struct child *c = owner;
	struct net *n = c->port.net;
	int why = child_start(c);

	if (!why)
		return;
	exit_report_start_error(c->member, why);
	run_fail(&n->run, EXIT_NO);
}

/*
 * Counts the failed starts in a row. A process that wrote no line has failed to start, however long it was loading.
 * So has one that reports bad data before its reply to init: a damaged node first waits for its peers.
 * Once the node has served, a system failure such as a full disk does not count, because it may pass.
 */
static bool cannot_start(struct child *c, int status, bool replied_to_init)
{
	const struct router_end *e = &c->port.end;
	bool refused_data = !replied_to_init && WIFEXITED(status) && WEXITSTATUS(status) == EXIT_DATA;
	bool wrote = e->lines > c->lines_before, lasted = !refused_data && (c->member->run->now_ns - c->member->started_ns) / 1000000 >= START_MS;
	bool killed = WIFSIGNALED(status) && exit_is_expected(status);

	c->has_served |= wrote && lasted;
	if ((wrote && (lasted || killed)) || (c->has_served && WIFEXITED(status) && WEXITSTATUS(status) == EXIT_SYSTEM))
		c->failed_starts = 0;
	else
		c->failed_starts++;
	return c->failed_starts >= FAILED_STARTS_MAX;
}

/* Says how it ended, where that is not just as it should be. */
static void judge(struct child *c, int status)
{
	struct net *n = c->port.net;
	bool as_asked = c->asked_to_end && exit_is_expected(status);
	bool again = n->options->cluster.restart && !c->asked_to_end && !n->run.over;
	bool fails = !again && !as_asked && !(n->run.over && n->options->cluster.workload);
	bool replied_to_init = c->member->has_started;

	cluster_node_exited(&n->cluster, c->member, status, c->asked_to_end);
	if (again && n->options->real_time.supervise && cannot_start(c, status, replied_to_init)) {
		exit_report(c->member, status, true, false);
		warn("%s failed to start %d times in a row: giving up", c->port.end.label, FAILED_STARTS_MAX);
		n->run.status = EXIT_NO;
		run_end(&n->run);
		return;
	}
	if (as_asked && (n->run.over || c->by_fault))
		return;
	if (!as_asked)
		words_last(&c->words);
	exit_report(c->member, status, fails, again);
	if (again)
		timer_set(&c->again, &n->loop, c->member->restart_ms, true, on_again, c);
}

static void buried(struct child *c, int status)
{
	struct net *n = c->port.net;

	c->pid = 0;
	n->alive--;
	port_read_rest(&c->port);
	down(c);
	last_words(c);
	exit_keep_message(c->member, c->words.last);
	/* A process may only have been slow to exit, for example on a busy disk.  SIGKILL then changed nothing. */
	if (c->overdue && WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL)
		warn("%s did not end within %d ms of SIGTERM: sending SIGKILL", c->port.end.label, NET_GRACE_MS);
	judge(c, status);
	port_lose_queue(&c->port, LOSS_DOWN);
	port_close(&c->port);
	restart_or_tell(c);
}

void child_reap(struct net *n)
{
	for (size_t i = 0; i < n->children; i++) {
		struct child *c = &n->child[i];
		siginfo_t what = { .si_pid = 0 };
		int status;

		/* Its group is ended while its number is still taken, so that it is nobody else's. */
		if (!c->pid || waitid(P_PID, (id_t)c->pid, &what, WEXITED | WNOHANG | WNOWAIT) || !what.si_pid)
			continue;
		kill(-c->pid, SIGKILL);
		if (waitpid(c->pid, &status, 0) == c->pid)
			buried(c, status);
	}
	if (n->run.over && !n->alive)
		uv_stop(&n->loop);
}
