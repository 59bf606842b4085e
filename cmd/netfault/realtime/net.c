/* net: see net.h */
#include "cmd/netfault/realtime/net.h"
#include "cmd/netfault/realtime/ends/accepted.h"
#include "cmd/netfault/realtime/ends/hub.h"
#include "cmd/netfault/realtime/ends/stdio_client.h"
#include "cmd/netfault/realtime/port/bounds.h"
#include "cmd/netfault/realtime/port/logger.h"
#include "cmd/netfault/realtime/renewal.h"
#include "cmd/netfault/realtime/scheduler.h"
#include "cmd/netfault/realtime/tcp/proxies.h"
#include "lib/base/os/log_queue.h"

#include <signal.h>

enum { IMPATIENT_MS = 500, SHOW_MS = 250 };

struct net {
	struct run run;
	uv_loop_t loop;
	uv_prepare_t turn;
	uv_signal_t on_signal[4];
	uint64_t signal_ms;             /* when run.signal arrived */
	uint64_t lost_down;             /* the lines lost for nodes that were down, before the shutdown */
	struct logger logger;
	struct scheduler scheduler;
	struct tenants tenants;
	struct slots slots;
	struct restrictions restrictions;
	struct host_report report;
	struct children children;
	struct peers peers;
	struct clients clients;
	struct background background;
	struct relays relays;
	struct acceptor acceptor;
	struct probation probation;
	struct reload reload;
	struct renewal *renewal;        /* or NULL */
	struct proxies *proxies;        /* or NULL */
	struct listeners listeners;
	struct cluster cluster;
	struct ports ports;
};

/* --- The engine --- */

static const char *set_peer(void *net, const struct net_peer *peer)
{
	struct net *n = net;
	const char *why = n->run.options->topology.is_hub ? hub_forget(&n->clients, peer) : peers_set(&n->peers, peer);

	accepted_update_peers(&n->clients);
	return why;
}

static int start_node(void *net, char *name)
{
	struct net *n = net;

	return children_add(&n->children, name);
}

static const char *set_proxy(void *net, const struct net_tcp *proxy, enum wire_code *code)
{
	struct net *n = net;

	return proxies_set(n->proxies, proxy, code);
}

static const char *reload_rights(void *net)
{
	struct net *n = net;

	return reload_files(&n->reload);
}

static void on_faults_applied(void *net, const struct fault_out *applied)
{
	struct net *n = net;

	(void)applied;
	if (n->proxies)
		proxies_send_faults(n->proxies);
}

static void shut_down(void *net)
{
	struct net *n = net;

	n->cluster.router.losses.closing = !n->ports.stdio;
	n->lost_down = n->cluster.router.losses.count[LOSS_DOWN];
	clients_before_shutdown(&n->clients);
	children_stop(&n->children);
}

/* --- The loop --- */

static void on_turn(uv_prepare_t *handle)
{
	struct net *n = handle->data;

	scheduler_turn(&n->scheduler);
	ports_end_turn(&n->ports);
	intake_resume(&n->ports);
	cluster_trim(&n->cluster);
	restrictions_trim(&n->restrictions);
	logger_end_turn(&n->logger);
}

/* A second signal kills the nodes, unless it follows closely: timeout(1) and terminals can send two. */
static void on_signal(uv_signal_t *handle, int sig)
{
	struct net *n = handle->data;

	if (sig == SIGCHLD) {
		background_reap(&n->background);
		children_reap(&n->children);
	} else if (!n->run.signal) {
		n->run.signal = sig;
		n->signal_ms = uv_now(&n->loop);
		run_end(&n->run);
	} else if (uv_now(&n->loop) >= n->signal_ms + IMPATIENT_MS) {
		children_kill(&n->children);
	}
}

static void on_show(void *owner)
{
	struct run *run = owner;
	const struct net_over *over = &run->options->trial.over;

	run_update_clock(run);
	over->show(over->what, run->now_ns);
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
	uv_walk(&n->loop, close_handle, NULL);
	while (uv_run(&n->loop, UV_RUN_DEFAULT))
		;
	uv_loop_close(&n->loop);
}

/* --- The run --- */

/* Connects the modules that have no function to open them. */
static void wire_modules(struct net *n)
{
	n->tenants = (struct tenants){ .loop = &n->loop };
	n->slots = (struct slots){ .ports = &n->ports, .tenants = &n->tenants };
	n->clients = (struct clients){
		.run = &n->run, .cluster = &n->cluster, .ports = &n->ports, .listeners = &n->listeners,
		.restrictions = &n->restrictions, .children = &n->children, .peers = &n->peers, .slots = &n->slots,
	};
	n->relays = (struct relays){
		.ports = &n->ports, .slots = &n->slots, .restrictions = &n->restrictions, .background = &n->background,
	};
	n->reload = (struct reload){ .acceptor = &n->acceptor, .probation = &n->probation, .report = &n->report };
}

static void open_net(struct net *n, const struct net_options *options)
{
	const struct engine engine = {
		.set_peer = set_peer, .set_proxy = set_proxy, .reload_rights = reload_rights, .faults_applied = on_faults_applied,
		.start_node = start_node, .owner = n,
	};
	struct handshake *handshake = &n->cluster.handshake;

	n->run = (struct run){ .options = options, .shut_down = shut_down, .owner = n };
	wire_modules(n);
	cluster_open(&n->cluster, &n->run, engine);
	open_loop(n);
	logger_open(&n->logger, &n->loop, options->real_time.backgrounds > 0);
	ports_open(&n->ports, &n->cluster.router, &n->loop);
	handshake->held_bytes_max = least(handshake->held_bytes_max, n->ports.budget.limit[BUDGET_BACKLOG] / 2);
	restrictions_open(&n->restrictions, &n->ports, &n->tenants);
	if (options->topology.proxies)
		n->proxies = proxies_open(&n->cluster, &n->ports);
	acceptor_open(&n->acceptor, &n->clients, &n->relays);
	if (n->proxies)
		proxies_start(n->proxies, &n->listeners);
	probation_open(&n->probation, &n->clients, &n->report);
	host_report_open(&n->report, &n->restrictions, &n->listeners);
	n->renewal = renewal_start(&n->reload);
	background_open(&n->background, &n->run, &n->loop, n->logger.command_output);
	children_open(&n->children, &n->cluster, &n->ports, &n->report);
	peers_open(&n->peers, &n->cluster, &n->ports, &n->listeners, &n->relays);
	listeners_resume(&n->listeners);
	stdio_client_open(&n->clients);
}

static void serve(struct net *n)
{
	struct timer *show = NULL;

	if (!n->run.over) {
		scheduler_start(&n->scheduler, &n->cluster, &n->ports);
		children_spawn(&n->children);
		scheduler_turn(&n->scheduler);  /* a file is read before the first turn ends */
	}
	if (n->run.options->trial.over.show)
		timer_set(&show, &n->loop, SHOW_MS, true, on_show, &n->run);
	if (!n->run.over || n->children.alive)
		uv_run(&n->loop, UV_RUN_DEFAULT);
	timer_free(&show);
}

static void close_net(struct net *n)
{
	renewal_stop(n->renewal);
	acceptor_close(&n->acceptor);
	relays_close(&n->relays);
	background_close(&n->background);
	clients_close(&n->clients);
	ports_end_turn(&n->ports);
	probation_close(&n->probation);
	host_report_close(&n->report);
	restrictions_close(&n->restrictions);
	tenants_close(&n->tenants);
	reload_close(&n->reload);
	if (n->proxies)
		proxies_close(n->proxies);
	peers_close(&n->peers);
	scheduler_stop(&n->scheduler);
	/* Nobody waits for the lines that the nodes exchange while they are being stopped. */
	if (n->run.options->cluster.workload || n->run.signal)
		n->cluster.router.losses.count[LOSS_DOWN] = n->lost_down;
	bounds_log_closed(&n->ports);
	cluster_close(&n->cluster);
	children_close(&n->children);
	ports_close(&n->ports);
	logger_close(&n->logger);
	close_loop(n);
	peers_free(&n->peers);
	if (n->run.options->topology.is_hub)
		hub_free(&n->cluster.router.ends);
}

enum exit_status net_run(const struct net_options *options)
{
	const struct net_over *over = &options->trial.over;
	struct net *n = must_calloc(1, sizeof(*n));
	enum exit_status status;
	int sig;

	open_net(n, options);
	serve(n);
	close_net(n);
	status = n->run.status;
	sig = n->run.signal;
	free(n);
	/* Without a listener, netfault is a command, and its reader may be a pager. */
	if (!sig && !options->real_time.listens)
		log_queue_drain();
	log_queue_close();
	if (over->judge)
		status = over->judge(over->what, NULL, status);
	if (sig) {
		signal(sig, SIG_DFL);
		raise(sig);
	}
	return status;
}
