/* net: see net.h.  The loop, the signals, the beginning and the end. */
#include "lib/netfault/realtime/inside.h"
#include "lib/netfault/realtime/ends/restricted.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>

enum { IMPATIENT_MS = 500, SHOW_MS = 250 };

/* --- The end --- */

static void on_grace_over(void *owner)
{
	struct net *n = owner;

	child_reap(n);          /* where we were kept from running, some may have ended in time */
	for (size_t i = 0; i < n->children; i++) {
		n->child[i].overdue = true;
		child_signal(&n->child[i], SIGKILL);
	}
}

static void shut_down(void *owner)
{
	struct net *n = owner;

	n->cluster.router.losses.closing = !n->own;
	n->lost_down = n->cluster.router.losses.count[LOSS_DOWN];
	for (size_t i = 0; i < n->children; i++) {
		n->child[i].asked_to_end = true;
		child_signal(&n->child[i], SIGTERM);
	}
	if (!n->alive)
		uv_stop(&n->loop);
	else
		timer_set(&n->grace, &n->loop, NET_GRACE_MS, false, on_grace_over, n);
}

/* A second signal is impatient; but timeout(1) sends two at once, and a terminal may. */
static void stop(struct net *n, int sig)
{
	if (!n->run.signal) {
		n->run.signal = sig;
		n->signal_ms = uv_now(&n->loop);
		run_end(&n->run);
		return;
	}
	if (uv_now(&n->loop) < n->signal_ms + IMPATIENT_MS)
		return;
	for (size_t i = 0; i < n->children; i++)
		child_signal(&n->child[i], SIGKILL);
}

/* --- The loop --- */

static void on_turn(uv_prepare_t *handle)
{
	struct net *n = handle->data;

	net_scheduler_turn(n);
	port_turn(handle->data);
	intake_resume(handle->data);
	cluster_trim(&n->cluster);
	restricted_trim(handle->data);
}

static void on_signal(uv_signal_t *handle, int sig)
{
	if (sig == SIGCHLD)
		child_reap(handle->data);
	else
		stop(handle->data, sig);
}

static void open_loop(struct net *n)
{
	static const int signals[] = { SIGCHLD, SIGTERM, SIGINT, SIGHUP };
	int rc = uv_loop_init(&n->loop);

	if (rc)
		die(EXIT_SYSTEM, "cannot start the event loop: %s", uv_strerror(rc));
	uv_prepare_init(&n->loop, &n->turn);
	n->turn.data = n;
	uv_prepare_start(&n->turn, on_turn);
	for (size_t i = 0; i < sizeof(signals) / sizeof(*signals); i++) {
		struct sigaction old;

		uv_signal_init(&n->loop, &n->on_signal[i]);
		n->on_signal[i].data = n;
		/* A stop signal that the caller has ignored stays so. */
		if (signals[i] == SIGCHLD || (!sigaction(signals[i], NULL, &old) && old.sa_handler != SIG_IGN))
			uv_signal_start(&n->on_signal[i], on_signal, signals[i]);
	}
	signal(SIGPIPE, SIG_IGN);
}

static void close_handle(uv_handle_t *handle, void *unused)
{
	(void)unused;
	if (!uv_is_closing(handle))
		uv_close(handle, NULL);
}

static void close_loop(struct net *n)
{
	timer_free(&n->grace);
	timer_free(&n->intake.timer);
	uv_walk(&n->loop, close_handle, NULL);
	while (uv_run(&n->loop, UV_RUN_DEFAULT))
		;
	uv_loop_close(&n->loop);
}

/* --- The beginning --- */

static void make_children(struct net *n)
{
	static const struct end_ops ops = { .put = port_put, .apply_fault = child_apply_fault, .refuse = child_refuse };
	const struct net_options *o = n->options;

	n->child = must_calloc(o->topology.nodes, sizeof(*n->child));
	for (; n->children < o->topology.nodes; n->children++) {
		struct child *c = &n->child[n->children];

		c->port.net = n;
		c->port.end = (struct router_end){ .ops = &ops, .role = ROUTER_NODE, .name = o->topology.node[n->children].name };
		c->member = members_register(&n->cluster.members, &c->port.end, net_argv(o, &o->topology.node[n->children]), o->real_time.directory);
	}
}

/* All of them, or none is left. */
static void start_children(struct net *n)
{
	for (size_t i = 0; i < n->children; i++) {
		struct child *c = &n->child[i];
		int why = child_start(c);

		if (!why)
			continue;
		n->run.status = exit_report_start_error(c->member, why);
		run_end(&n->run);
		return;
	}
}

static void on_show(void *owner)
{
	struct net *n = owner;

	run_update_clock(&n->run);
	n->options->trial.over.show(n->options->trial.over.what, n->run.now_ns);
}

static struct net *open_net(const struct net_options *options)
{
	struct net *n = must_calloc(1, sizeof(*n));

	n->options = options;
	n->hold_bytes = least(options->queue_bytes_max / 2, NET_HOLD_BYTES);
	n->run = (struct run){ .options = options, .shut_down = shut_down, .owner = n };
	cluster_open(&n->cluster, &n->run, (struct engine){ peer_set, tcp_set_proxy, restricted_reload, tcp_faults_changed, .owner = n });
	budget_open(n);
	n->descriptors = net_raise_descriptor_limit();
	open_loop(n);
	restricted_open(n);
	if (options->topology.proxies)
		tcp_open(n);
	client_listen(n);
	if (options->topology.proxies)
		tcp_start(n);
	make_children(n);
	peer_open_all(n);
	client_own(n);
	return n;
}

static void free_net(struct net *n)
{
	for (size_t i = 0; i < n->children; i++) {
		port_close(&n->child[i].port);
	}
	close_loop(n);
	free(n->child);
	while (n->peers)
		free(n->peer[--n->peers]);
	free(n);
}

enum exit_status net_run(const struct net_options *options)
{
	struct net *n = open_net(options);
	struct timer *show = NULL;
	enum exit_status status;
	int sig;

	if (!n->run.over) {
		net_scheduler_start(n);
		start_children(n);
		net_scheduler_turn(n);  /* a file is read before the first turn ends */
	}
	if (options->trial.over.show)
		timer_set(&show, &n->loop, SHOW_MS, true, on_show, n);
	if (!n->run.over || n->alive)
		uv_run(&n->loop, UV_RUN_DEFAULT);
	timer_free(&show);
	client_close_all(n);
	port_turn(n);
	restricted_close(n);
	tcp_close(n);
	peer_close_all(n);
	net_scheduler_stop(n);
	/* Nobody waits for what the nodes send to each other while they are being stopped. */
	if (options->cluster.workload || n->run.signal)
		n->cluster.router.losses.count[LOSS_DOWN] = n->lost_down;
	bounds_log_closed(n);
	cluster_close(&n->cluster);
	status = n->run.status;
	sig = n->run.signal;
	free_net(n);
	if (options->trial.over.judge)
		status = options->trial.over.judge(options->trial.over.what, NULL, status);
	if (sig) {
		signal(sig, SIG_DFL);
		raise(sig);
	}
	return status;
}
