/* child: see child.h */
#include "cmd/netfault/realtime/ends/child.h"
#include "lib/base/os/headroom.h"
#include "lib/base/os/memory_limit.h"
#include "lib/base/os/spawn.h"
#include "cmd/netfault/cluster/exits.h"
#include "cmd/netfault/cluster/siblings.h"
#include "cmd/netfault/cluster/store_hints.h"
#include "cmd/netfault/evidence/words.h"
#include "cmd/netfault/realtime/port/backpressure.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/wait.h>

enum {
	PIPE_BYTES = 1 << 16,           /* Linux's default */
	PIPES_BYTES_MAX = 1 << 25,      /* of all pipes to and from nodes */
	START_MS = 10000,               /* a node that fails sooner has failed to start */
	FAILED_STARTS_MAX = 5,
	PENDING_MAX = 1024,
	GRACE_MS = 2000,
};

/* A crash or a restart that waits for the exit of the process. */
struct pending_order {
	bool restart;
	struct deferred_reply *reply;   /* NULL unless a client has requested it */
};

struct child {
	struct port port;
	struct children *all;
	struct member *member;
	char name[WIRE_NAME_BYTES_MAX + 1];
	pid_t pid;                      /* 0: there is no process */
	bool is_stopping;               /* netfault has sent it a fatal signal */
	bool by_fault;                  /* a plan or the nemesis has done that, so the exit is not logged */
	bool outlasted_input;           /* it went down while netfault drained stdin's client */
	bool overdue;                   /* it still ran when the grace period expired */
	struct watch *err;
	struct words words;
	struct pending_order pending[PENDING_MAX];
	size_t pending_count;
	struct timer *restart;          /* for --restart */
	struct timer *silence;          /* repeats while it is unclear whether the process will reply to init */
	uint64_t lines_before;          /* that its earlier processes wrote */
	unsigned failed_starts;         /* --supervise: in a row */
	bool has_served;                /* --supervise: one of its processes started well */
};

static const struct port_kind child_kind;

static struct child *child_of(struct port *p)
{
	assert(p->kind == &child_kind);
	return (struct child *)p;
}

/* --- stderr --- */

static void end_stderr(struct child *c)
{
	words_end(&c->words);
	watch_free(&c->err);
}

static void on_stderr(void *owner)
{
	struct child *c = owner;

	run_update_clock(c->all->run);
	if (!words_read(&c->words, c->err->fd))
		end_stderr(c);
}

/* Reads only as much as the pipe holds, because a process that the node has left behind may write for ever. */
static void drain_stderr(struct child *c)
{
	if (!c->err)
		return;
	words_drain(&c->words, c->err->fd, PIPE_BYTES);
	end_stderr(c);
}

/* --- Starting --- */

/* Large pipes save turns, but the total of a user's pipes is limited (pipe(7): 64 MiB). */
static void enlarge(const struct children *all, int fd)
{
	int bytes = (int)(PIPES_BYTES_MAX / (2 * all->count));

	if (bytes > PIPE_BYTES)
		fcntl(fd, F_SETPIPE_SZ, bytes < PORT_PIPE_BYTES ? bytes : PORT_PIPE_BYTES);
}

static bool has_read_input(const struct port *p)
{
	int unread;

	return !p->io.out || (!p->queue.len && !ioctl(p->io.out->fd, FIONREAD, &unread) && !unread);
}

static void on_silence_check(void *owner)
{
	struct child *c = owner;
	const bool has_sent_message = c->port.end.lines > c->lines_before && !c->port.end.malformed;

	if (!siblings_check_silence(&c->all->cluster->members, c->member, has_sent_message || has_read_input(&c->port)))
		timer_free(&c->silence);
}

/* Returns 0 or an errno value. */
static int start_process(struct child *c)
{
	struct children *all = c->all;
	char variable[] = "FAULTLINE_NETFAULT=1", part[sizeof(MEMORY_PART_VARIABLE "=18446744073709551615")];
	char *const environment[] = { variable, part, NULL };
	struct spawned s;
	int why;

	snprintf(part, sizeof(part), MEMORY_PART_VARIABLE "=%ju", (uintmax_t)all->ports->budget.node_bytes);
	why = spawn_process(&(struct spawn){ .argv = c->member->argv, .more = environment, .directory = c->member->directory }, &s);
	if (why)
		return why;
	c->pid = s.pid;
	c->lines_before = c->port.end.lines;
	c->is_stopping = c->by_fault = false;
	timer_free(&c->restart);
	c->port.end.up = true;
	all->up++;
	all->alive++;
	enlarge(all, s.in);
	enlarge(all, s.out);
	port_open(&c->port, (struct socket){ .fd = s.out }, s.in);
	c->words.name = c->port.end.name;
	c->err = watch_new(all->ports->loop, s.err, on_stderr, c);
	watch_for(c->err, UV_READABLE);
	c->port.is_paused = false;
	cluster_node_started(all->cluster, c->member);
	if (c->member->command != COMMAND_STORE)
		timer_set(&c->silence, all->ports->loop, SIBLINGS_CHECK_MS, true, on_silence_check, c);
	host_report_send(all->report, &c->port);
	return 0;
}

/* --- Faults --- */

/* Signals the whole process group, and cancels a scheduled restart. */
static void send_signal(struct child *c, int sig)
{
	timer_free(&c->restart);
	if (!c->pid)
		return;
	kill(-c->pid, sig);
	if (sig != SIGKILL)
		kill(-c->pid, SIGCONT);         /* a stopped process does not handle signals */
}

/* Call once the node has no process. */
static void complete_orders(struct child *c)
{
	struct children *all = c->all;
	bool restart = false;
	int why = 0;

	for (size_t i = 0; i < c->pending_count; i++)
		restart |= c->pending[i].restart;
	if (restart) {
		why = all->run->over ? ECANCELED : start_process(c);
		if (why && !all->run->over)
			exit_report_start_error(c->member, why);
	}
	for (size_t i = 0; i < c->pending_count; i++)
		request_complete(&all->cluster->requests, c->pending[i].reply, c->pending[i].restart ? why : 0);
	c->pending_count = 0;
}

static void kill_process(struct child *c, bool restart)
{
	bool is_requested = c->all->cluster->requests.current;

	if ((restart || (c->pid && is_requested)) && c->pending_count < PENDING_MAX)
		c->pending[c->pending_count++] = (struct pending_order){ restart, request_defer(&c->all->cluster->requests) };
	c->by_fault = !is_requested;
	c->is_stopping = true;
	send_signal(c, SIGKILL);
	if (!c->pid)
		complete_orders(c);
}

static const char *refuse(struct router_end *e, enum fault_kind kind)
{
	const struct child *c = child_of(port_of(e));

	if (kind == FAULT_ORDER_CRASH && !c->pid && !c->restart)
		return "the node is down";
	return c->pending_count >= PENDING_MAX ? "too many such requests are pending" : NULL;
}

static void pause_or_resume(struct child *c, bool pause)
{
	if (c->pid)
		kill(-c->pid, pause ? SIGSTOP : SIGCONT);
	c->port.is_paused = pause && c->pid;
	if (c->port.is_paused)
		backpressure_release(&c->port);
}

static void apply_fault(struct router_end *e, const struct fault_order *o)
{
	struct child *c = child_of(port_of(e));

	if (c->all->run->over)
		return;
	if (o->kind == FAULT_ORDER_CRASH)
		kill_process(c, false);
	else if (o->kind == FAULT_ORDER_PAUSE || o->kind == FAULT_ORDER_RESUME)
		pause_or_resume(c, o->kind == FAULT_ORDER_PAUSE);
	/* The end of a timed crash does not affect a node that was restarted meanwhile. */
	else if (o->kind == FAULT_ORDER_RESTART && (!o->ends || !c->pid || c->is_stopping))
		kill_process(c, true);
}

/* --- Exits --- */

/* That node may have exited too, and these lines must not count as lost then. */
static void notify_last_node(struct children *all, const struct router_group *g)
{
	uint64_t *lost = &all->cluster->router.losses.count[LOSS_DOWN], before = *lost;
	struct router_end *last = cluster_announce_to_last(all->cluster, g);

	if (last)
		port_flush(port_of(last), false);
	*lost = before;
}

static void set_down(struct child *c)
{
	struct children *all = c->all;
	const struct port *stdio = all->ports->stdio;

	if (!c->port.end.up)
		return;
	c->port.end.up = false;
	c->outlasted_input = stdio && !stdio->io.in;
	all->up--;
	if (!all->run->over)
		cluster_announce_down(all->cluster, &c->port.end);
	else
		notify_last_node(all, c->port.end.in);
	ports_touch_clients(all->ports);        /* a draining client may have nobody left to wait for */
}

/* --restart: the timer repeats until a process starts. */
static void on_restart_due(void *owner)
{
	struct child *c = owner;
	struct children *all = c->all;
	int why = start_process(c);

	if (!why)
		return;
	exit_report_start_error(c->member, why);
	run_fail(all->run, EXIT_NO);
}

/* A store with a wrong list of members writes lines and runs for a long time, because it first waits for the listed nodes. */
static bool has_refused_members(const struct child *c, int status, bool replied_to_init)
{
	return !replied_to_init && WIFEXITED(status) && WEXITSTATUS(status) == EXIT_USAGE && store_hints_classify(c->member) == COMMAND_STORE;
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
	bool wrote = e->lines > c->lines_before;
	bool lasted = !refused_data && (c->member->run->now_ns - c->member->started_ns) / 1000000 >= START_MS;
	bool killed = WIFSIGNALED(status) && exit_is_expected(status);

	/* It has already waited for longer than five quick starts would take. */
	if (lasted && has_refused_members(c, status, replied_to_init))
		return true;
	c->has_served |= wrote && lasted;
	if ((wrote && (lasted || killed)) || (c->has_served && WIFEXITED(status) && WEXITSTATUS(status) == EXIT_SYSTEM))
		c->failed_starts = 0;
	else
		c->failed_starts++;
	return c->failed_starts >= FAILED_STARTS_MAX;
}

/* Logs an unexpected exit, and schedules a restart or fails the run. */
static void handle_exit(struct child *c, int status)
{
	struct children *all = c->all;
	/* A node that exits after its last line can itself complete the drain, and so start the shutdown. */
	bool has_finished = all->run->over && c->outlasted_input && WIFEXITED(status) && WEXITSTATUS(status) == 0;
	bool is_expected = has_finished || (c->is_stopping && exit_is_expected(status));
	bool restarts = all->run->options->cluster.restart && !c->is_stopping && !all->run->over;
	bool fails = !restarts && !is_expected && !(c->is_stopping && all->run->over && all->run->options->cluster.workload);
	bool replied_to_init = c->member->has_started;

	cluster_node_exited(all->cluster, c->member, status, c->is_stopping);
	if (restarts && all->run->options->real_time.supervise && cannot_start(c, status, replied_to_init)) {
		exit_report(c->member, status, true, false);
		if (c->failed_starts < FAILED_STARTS_MAX)
			warn("%s failed to start: giving up", c->port.end.label);
		else
			warn("%s failed to start %d times in a row: giving up", c->port.end.label, FAILED_STARTS_MAX);
		all->run->status = EXIT_NO;
		run_end(all->run);
		return;
	}
	if (is_expected && (all->run->over || c->by_fault))
		return;
	if (!is_expected)
		words_last(&c->words);
	exit_report(c->member, status, fails, restarts);
	if (restarts)
		timer_set(&c->restart, all->ports->loop, c->member->restart_ms, true, on_restart_due, c);
}

static void on_reaped(struct child *c, int status)
{
	struct children *all = c->all;

	c->pid = 0;
	/* The next process needs the same memory. */
	if (headroom_is_limited())
		headroom_set_claim((struct headroom_claim){ .needed_bytes = headroom_get_claim().needed_bytes });
	timer_free(&c->silence);
	all->alive--;
	port_read_rest(&c->port);
	set_down(c);
	assert(all->up <= all->alive);
	drain_stderr(c);
	exit_keep_message(c->member, c->words.last);
	/* A process may only have been slow to exit, for example on a busy disk.  SIGKILL then changed nothing. */
	if (c->overdue && WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL)
		warn("%s did not end within %d ms of SIGTERM: sending SIGKILL", c->port.end.label, GRACE_MS);
	handle_exit(c, status);
	port_lose_queue(&c->port, LOSS_DOWN);
	port_close(&c->port);
	complete_orders(c);
}

void children_reap(struct children *all)
{
	for (size_t i = 0; i < all->count; i++) {
		struct child *c = all->child[i];
		int status;

		if (c->pid && spawn_reap_group(c->pid, &status))
			on_reaped(c, status);
	}
	if (all->run->over && !all->alive)
		uv_stop(all->ports->loop);
}

/* --- The port --- */

static void on_input_ended(struct port *p, int why)
{
	(void)why;
	set_down(child_of(p));
	watch_free(&p->io.in);
}

/* A node that has closed its stdin may still write. */
static void on_turn_ended(struct port *p)
{
	if (p->broken)
		watch_free(&p->io.out);
}

static const struct port_kind child_kind = {
	.end = { .put = port_put, .apply_fault = apply_fault, .refuse = refuse },
	.input_ended = on_input_ended, .turn_ended = on_turn_ended, .throttles_senders = true,
};

/* --- All nodes --- */

static struct child *add_child(struct children *all, const struct net_node *node)
{
	const struct net_options *o = all->run->options;
	struct child *c = all->child[all->count++] = must_calloc(1, sizeof(*c));

	snprintf(c->name, sizeof(c->name), "%s", node->name);
	port_init(&c->port, all->ports, &child_kind, (struct router_end){ .role = ROUTER_NODE, .name = c->name });
	linked_queue_append(&all->ports->nodes, &c->port.link);
	c->all = all;
	c->member = members_register(&all->cluster->members, &c->port.end, net_argv(o, node), o->real_time.directory);
	siblings_inspect(c->member);
	return c;
}

void children_open(struct children *all, struct cluster *cluster, struct ports *ports, const struct host_report *report)
{
	const struct net_topology *topology = &cluster->run->options->topology;

	*all = (struct children){ .run = cluster->run, .cluster = cluster, .ports = ports, .report = report };
	for (size_t i = 0; i < topology->nodes; i++)
		add_child(all, &topology->node[i]);
}

int children_add(struct children *all, char *name)
{
	struct child *c = add_child(all, &(struct net_node){ .name = name });
	int why;

	ends_trace_change(&all->cluster->router.ends, name, false);
	why = start_process(c);
	if (why)
		exit_report_start_error(c->member, why);
	return why;
}

void children_spawn(struct children *all)
{
	for (size_t i = 0; i < all->count; i++) {
		struct child *c = all->child[i];
		int why = start_process(c);

		if (!why)
			continue;
		all->run->status = exit_report_start_error(c->member, why);
		run_end(all->run);
		return;
	}
}

void children_kill(struct children *all)
{
	for (size_t i = 0; i < all->count; i++)
		send_signal(all->child[i], SIGKILL);
}

static void on_grace_over(void *children)
{
	struct children *all = children;

	children_reap(all);     /* if netfault itself was stalled, some may have exited in time */
	for (size_t i = 0; i < all->count; i++)
		all->child[i]->overdue = true;
	children_kill(all);
}

/*
 * True if the node has failed before the shutdown, and only its exit status has yet to arrive.  These are not failures:
 * - A node has closed its stdout, and still runs.
 * - A node exits right after its last reply, before netfault has seen it go down.
 * - The signal that stops netfault has also reached the node.
 */
static bool has_failed_unreaped(const struct child *c)
{
	const struct run *run = c->all->run;

	if (!c->pid || run->signal || run->options->cluster.restart)
		return false;
	return c->port.end.up ? spawn_was_killed(c->pid) : spawn_is_exiting(c->pid);
}

void children_stop(struct children *all)
{
	for (size_t i = 0; i < all->count; i++) {
		if (!has_failed_unreaped(all->child[i]))
			all->child[i]->is_stopping = true;
		send_signal(all->child[i], SIGTERM);
	}
	if (!all->alive)
		uv_stop(all->ports->loop);
	else
		timer_set(&all->grace, all->ports->loop, GRACE_MS, false, on_grace_over, all);
}

void children_close(struct children *all)
{
	for (size_t i = 0; i < all->count; i++) {
		port_close(&all->child[i]->port);
		linked_queue_remove(&all->ports->nodes, &all->child[i]->port.link);
		free(all->child[i]);
	}
	timer_free(&all->grace);
}
