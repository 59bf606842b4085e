/*
 * netfault: a network of processes, its faults, and its time.  The options and how they are wired; the work is in
 * cmd/netfault.
 */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/cli/date.h"
#include "lib/base/cli/duration.h"
#include "lib/base/err.h"
#include "lib/base/cli/opt.h"
#include "lib/base/cli/start.h"
#include "lib/base/os/init.h"
#include "lib/format/trace/trace.h"
#include "cmd/netfault/evidence/blame.h"
#include "cmd/netfault/crashtest/crashtest.h"
#include "cmd/netfault/kit/failure.h"
#include "cmd/netfault/modes.h"
#include "cmd/netfault/options.h"
#include "cmd/netfault/realtime/ends/hand_over.h"
#include "cmd/netfault/network/chain.h"
#include "cmd/netfault/realtime/net.h"
#include "cmd/netfault/realtime/tls/tls.h"
#include "cmd/netfault/realtime/tls_client.h"
#include "cmd/netfault/report/test.h"
#include "cmd/netfault/report/test_coverage.h"
#include "cmd/netfault/sandbox/isolation.h"
#include "cmd/netfault/seeds/seeds.h"
#include "cmd/netfault/trial/trial.h"
#include "cmd/netfault/trial/virtual.h"

enum option {
	OPT_LISTEN = 256, OPT_LISTEN_CONTROL, OPT_LISTEN_CLIENTS, OPT_LISTEN_PEERS, OPT_PEER, OPT_GROUP, OPT_MEMBERS, OPT_NO_HINTS, OPT_RESTART, OPT_DRAIN, OPT_QUEUE, OPT_UNTIL,
	OPT_SUPERVISE, OPT_HAND_OVER, OPT_RIGHTS, OPT_AWAIT_RIGHTS, OPT_RELAY, OPT_TUNNELS, OPT_BACKGROUND,
	/* run_tls_client tests for the next line as a range. */
	OPT_CERTIFICATE, OPT_CERTIFICATE_KEY, OPT_HOSTS_AUTHORITY, OPT_CLIENTS_AUTHORITY, OPT_CERTIFICATE_NAME,
	OPT_LOSS, OPT_DELAY, OPT_DUPLICATE, OPT_REORDER, OPT_CORRUPT, OPT_TRUNCATE, OPT_RATE, OPT_LINK, OPT_CLIENT_LINKS,
	OPT_CUT_AT, OPT_PLAN, OPT_CHECK_PLAN, OPT_NEMESIS, OPT_EVERY, OPT_CHAIN, OPT_HEAL_AFTER, OPT_CALM, OPT_SEED, OPT_TRACE, OPT_REPLAY,
	OPT_LOCKSTEP, OPT_TWICE, OPT_VIRTUAL, OPT_HOSTS, OPT_LOOK, OPT_CLIENT, OPT_SCRATCH, OPT_LOSE_UNSYNCED,
	OPT_DISK, OPT_START, OPT_READY,
	OPT_REQUESTS, OPT_JUDGE, OPT_KEEP, OPT_SEEDS, OPT_JOBS, OPT_DRAW, OPT_SHRINK, OPT_STOP, OPT_KEEP_GOING, OPT_STRICT, OPT_BUDGET,
	OPT_TCP, OPT_PROXIES, OPT_MAELSTROM, OPT_SERVICE, OPT_WORKLOAD,
};

#define DAY_NS (UINT64_C(24) * 3600 * 1000000000)

static const char *const disks[] = { "posix", "ext4", NULL };

static const struct opt options[] = {
	{ 'n', "node", "NODE", .help = "run COMMAND as COUNT nodes n1, n2, ... or as the nodes NAME,NAME,...; or start one node as "
	  "NAME=COMMAND",
	  .heading = "Nodes and addresses" },
	{ OPT_PEER, "peer", "PEER", .help = "add a remote node as NAME=ADDR; ADDR is unix:PATH, tcp:HOST:PORT or tls:HOST:PORT" },
	{ OPT_GROUP, "group", "GROUP", .help = "start nodes NAME.1, NAME.2, ... as NAME=COUNT, or add a remote group "
	  "as NAME=ADDR[,ADDR...]" },
	{ OPT_TCP, "tcp", "PROXY", .help = "proxy TCP connections to a server, as PORT=HOST:PORT" },
	{ OPT_PROXIES, "proxies", NULL, .help = "start without proxies, for 'kv net proxy' to add them" },
	{ OPT_LISTEN, "listen", "ADDR", .help = "accept clients, peers and, without -n, nodes on ADDR" },
	{ OPT_LISTEN_CONTROL, "listen-control", "ADDR", .help = "accept only admin and fault requests on ADDR" },
	{ OPT_LISTEN_CLIENTS, "listen-clients", "ADDR", .help = "accept only data requests on ADDR" },
	{ OPT_LISTEN_PEERS, "listen-peers", "ADDR", .help = "accept only peers on ADDR" },
	{ OPT_HAND_OVER, "hand-over", "ADDR", .help = "pass the socket on stdin to the netfault at ADDR" },
	{ OPT_RIGHTS, "rights", "FILE", .help = "restrict each --listen-clients NAME=ADDR by FILE", OPT_FILE },
	{ OPT_AWAIT_RIGHTS, "await-rights", "FILE", .help = "while FILE exists, refuse named clients if only the peers have rules",
	  OPT_FILE },
	{ OPT_CERTIFICATE, "certificate", "FILE", .help = "use the key and certificate in FILE for tls: addresses", OPT_FILE },
	{ OPT_CERTIFICATE_KEY, "certificate-key", "FILE", .help = "read the key from FILE, and apply renewals of both files", OPT_FILE },
	{ OPT_HOSTS_AUTHORITY, "hosts-authority", "FILE", .help = "verify peers with FILE instead of hosts.pem", OPT_FILE },
	{ OPT_CLIENTS_AUTHORITY, "clients-authority", "FILE", .help = "verify clients with FILE instead of clients.pem", OPT_FILE },
	{ OPT_CERTIFICATE_NAME, "certificate-name", "NAME", .help = "check the certificate for the host NAME, or use it as a 'client'" },
	{ OPT_RELAY, "relay", "RELAY", .help = "copy the bytes of connections to a server, as ADDR=unix:PATH" },
	{ OPT_TUNNELS, "tunnels", "DIR", .help = "relay the socket DIR/to-NAME to each connected tls: peer NAME", OPT_DIRECTORY },
	{ OPT_BACKGROUND, "background", "COMMAND", .help = "keep COMMAND running, or with {client} one per client of --relay" },
	{ OPT_MEMBERS, "members", "LIST", .help = "name the initial members, as n1,n2 (default: all)", OPT_LIST },
	{ OPT_NO_HINTS, "no-hints", NULL, .help = "do not send peer_down when a node goes down" },
	{ OPT_RESTART, "restart", NULL, .help = "restart a node that exits by itself" },
	{ OPT_SUPERVISE, "supervise", NULL, .help = "restart nodes, but exit if a node cannot start" },
	{ OPT_DRAIN, "drain", "T", .help = "wait up to T for replies at the end (default 5s)" },
	{ OPT_QUEUE, "queue", "SIZE", .help = "queue up to SIZE for a slow reader (default 64M, or less if memory is short)" },
	{ OPT_UNTIL, "until", "T", .help = "end the run at time T" },
	{ OPT_LOSS, "loss", "P", .help = "drop messages with probability P: 0.05, 5%, 5%~0.5 or gilbert:P,R",
	  .heading = "Link faults" },
	{ OPT_DELAY, "delay", "D", .help = "delay messages: 20ms, uniform:10ms,50ms, normal:20ms,5ms, exponential:20ms "
	  "or pareto:5ms,2 (default 0, or 1ms with --hosts)" },
	{ OPT_DUPLICATE, "duplicate", "P", .help = "deliver messages twice with probability P" },
	{ OPT_REORDER, "reorder", "P", .help = "hold messages back with probability P: 0.1 or 0.1,20ms" },
	{ OPT_CORRUPT, "corrupt", "P", .help = "change bytes of messages with probability P" },
	{ OPT_TRUNCATE, "truncate", "P", .help = "cut messages short with probability P" },
	{ OPT_RATE, "rate", "R", .help = "limit each link's bandwidth: 1mbit, or 1mbit,64K with a queue size" },
	{ OPT_LINK, "link", "SPEC", .help = "set the faults of one link, as 'n1>n2:loss=0.3,delay=50ms'" },
	{ OPT_CLIENT_LINKS, "client-links", NULL, .help = "apply these faults to the links of clients too" },
	{ OPT_PLAN, "plan", "FILE", .help = "inject the faults in FILE at their times", OPT_FILE,
	  .heading = "Scheduled and random faults" },
	{ OPT_CHECK_PLAN, "check-plan", "FILE", .help = "check a plan and exit", OPT_FILE },
	{ OPT_NEMESIS, "nemesis", "LIST", .help = "inject random faults: partition, isolate, one-way, crash, "
	  "crash-all, kill, pause, skew, loss, slow, links, disk, damage, stall or all", OPT_CHOICE,
	  " partition isolate one-way crash crash-all kill pause skew loss slow links disk damage stall all" },
	{ OPT_EVERY, "every", "T", .help = "start a random fault every T on average (default 10s)" },
	{ OPT_CHAIN, "fault-chain", "N", .help = "time the random faults by the traffic, in chains of N" },
	{ OPT_HEAL_AFTER, "heal-after", "T", .help = "end faults without a duration after T (default: never)" },
	{ OPT_CALM, "calm", "T", .help = "end all faults at time T, and start no more" },
	{ OPT_CUT_AT, "cut-at", "WHEN", .help = "choose when a partition drops a message (default delivery)",
	  OPT_CHOICE, "send delivery" },
	{ OPT_SEED, "seed", "N", .help = "set the random seed (default: chosen and printed)" },
	{ OPT_TRACE, "trace", "FILE", .help = "record all messages and faults in FILE", OPT_FILE,
	  .heading = "Record and replay" },
	{ OPT_REPLAY, "replay", "TRACE", .help = "repeat the faults of a recorded run", OPT_FILE },
	{ OPT_LOCKSTEP, "lockstep", NULL, .help = "use virtual time, which nodes read from their input; the same seed "
	  "reproduces the run", .heading = "Virtual time" },
	{ OPT_VIRTUAL, "virtual", NULL, .help = "run unmodified programs in virtual time; implies --lockstep" },
	{ OPT_HOSTS, "hosts", NULL, .help = "run each node and client as a host with TCP and UDP; implies --virtual "
	  "and --client-links" },
	{ OPT_CLIENT, "client", "CLIENT", .help = "start a client as NAME=COMMAND; the run ends with the clients" },
	{ OPT_READY, "ready", "COMMAND", .help = "with --hosts, retry COMMAND until it succeeds, and only then start "
	  "the clients, the faults and --until" },
	{ OPT_START, "start", "DATE", .help = "start the clocks at DATE: now, 2026-01-31, 2026-01-31T12:00:00Z or a "
	  "Unix time (default 2023-11-14T22:13:20Z)" },
	{ OPT_LOOK, "look-cost", "T", .help = "advance virtual time by T at each clock read (default 10us)" },
	{ OPT_TWICE, "twice", NULL, .help = "run twice and compare the traces; implies --lockstep and --scratch" },
	{ OPT_SCRATCH, "scratch", NULL, .help = "run in an empty directory, and remove it at the end" },
	{ OPT_LOSE_UNSYNCED, "lose-unsynced", NULL, .help = "lose unflushed writes at a crash" },
	{ OPT_DISK, "disk", "MODEL", .help = "choose what --lose-unsynced can lose (default posix, or ext4 "
	  "with --hosts)", OPT_CHOICE, "ext4 posix" },
	{ OPT_STOP, "stop", NULL, .help = "stop the processes at --until, for a debugger" },
	{ OPT_REQUESTS, "requests", "N", .help = "close the input of each --client after N requests" },
	{ OPT_JUDGE, "judge", "COMMAND", .help = "run COMMAND in the run's directory, and fail if it fails" },
	{ OPT_STRICT, "strict", NULL, .help = "check the recovery, and fail if the run leaves a gap in its coverage" },
	{ OPT_KEEP, "keep", "DIR", .help = "copy the run's directory to DIR", OPT_DIRECTORY },
	{ OPT_SEEDS, "seeds", "RANGE", .help = "run seeds such as 1-1000 or 7,12-40 until one fails", OPT_LIST,
	  .heading = "Seed search" },
	{ OPT_KEEP_GOING, "keep-going", NULL, .help = "run all seeds, and report one failure of each cause" },
	{ OPT_BUDGET, "budget", "T", .help = "end the search after T of real time, and report what it has found" },
	{ OPT_JOBS, "jobs", "N", .help = "run N seeds in parallel (default: one per processor)" },
	{ OPT_DRAW, "draw", "COMMAND", .help = "add the options that COMMAND prints for each seed" },
	{ OPT_SHRINK, "shrink", "T", .help = "shrink a failing run for up to T (default 1m)" },
	{ OPT_MAELSTROM, "maelstrom", NULL, .help = "follow Maelstrom's conventions: nodes n0, n1, ..., and "
	  "its services", .heading = "Maelstrom" },
	{ OPT_SERVICE, "service", "LIST", .help = "provide the services lin-kv, seq-kv, lww-kv or lin-tso", OPT_CHOICE,
	  " lin-kv seq-kv lww-kv lin-tso" },
	{ OPT_WORKLOAD, "workload", "WORKLOAD", .help = "run and check a workload such as kafka; implies --maelstrom",
	  OPT_CHOICE,
	  " echo unique-ids broadcast g-set g-counter pn-counter kafka lin-kv txn-list-append txn-rw-register" },
};

static const struct opt_guess guesses[] = {
	{ "--port -p --bind --address --addr --socket", "use --listen tcp:HOST:PORT or --listen unix:PATH" },
	{ "--peers --cluster --join", "add each remote node with --peer NAME=tcp:HOST:PORT" },
	{ "--nodes --count --node-count --num-nodes --size --replicas", "start COUNT nodes with -n COUNT -- COMMAND" },
	{ "--add --add-node --grow --scale", "to add nodes to a cluster, see 'kv help join'" },
	{ "--bin --exec --command --cmd", "put the node's command last, as in: netfault -n 3 -- raft-node" },
	{ "--data --data-dir --volatile --id", "put -- before the node's command, and the node's options after it, as in: "
	  "netfault -n 3 -- raft-node --data {id}" },
	{ "--time-limit --duration --time --timeout", "end the run with --until T, or a search with --budget T" },
	{ "--latency --jitter", "delay messages with --delay 20ms or --delay normal:20ms,5ms" },
	{ "--drop --packet-loss", "drop messages with --loss 5%" },
	{ "--partition --crash --kill --pause --faults", "inject random faults with --nemesis LIST, or one with 'kv net'" },
	{ "--nemesis-interval --interval", "set the time between random faults with --every T" },
	{ "start up run serve cluster", "start three nodes with: " START_CLUSTER },
	{ "crash kill restart pause resume isolate partition heal", "kv injects faults into a running netfault; see 'kv help net'" },
	{ "add join grow scale", "to add nodes to a cluster, see 'kv help join'" },
	{ "status health", "'kv status' and 'kv health' show the state of a running cluster" },
	{ "stop down", "a SIGTERM stops netfault and all its nodes" },
	{ "-w", "choose a workload with --workload WORKLOAD" },
	{ 0 },
};

static const struct opt_tool tool = {
	.name = "netfault",
	.usage = "netfault [options] -n COUNT -- COMMAND [ARGUMENT ...]\n"
		 "netfault [options] -n NAME=COMMAND ...\n"
		 "netfault [options] --listen ADDR\n"
		 "netfault --hosts [options] --client NAME=COMMAND -n COUNT -- SERVER\n"
		 "netfault --tcp PORT=HOST:PORT ... [faults]\n"
		 "... | netfault [faults] | ...\n"
		 "netfault --check-plan FILE",
	.purpose = "Run processes on a simulated network and inject faults.  Nodes exchange JSON lines, which are "
		   "routed by their dest field; stdin, stdout and --listen connections are clients.  With --hosts, "
		   "nodes and clients are unmodified programs that use TCP and UDP.  Without nodes, netfault is a "
		   "hub to which nodes connect at --listen, or else a filter that applies the faults to its input.",
	.options = options,
	.count = sizeof options / sizeof *options,
	.ending = "{id} in COMMAND is replaced by the node's name.  Exit status: 0 success; 1 a node, client or check "
		  "failed, or two runs differ; 2 usage error or invalid plan; 3 invalid trace; 4 system error.  "
		  "See netfault(1), netfault-search(7) and faultline-routing(7).",
	.guesses = guesses,
	.brief = {
		.summary = "Start nodes, route their messages and inject faults.  {id} is a node's name.\n"
			   "To crash a node, see 'kv help net'.  To add nodes, see 'kv help join'.",
		.examples = START_CLUSTER "\n"
			    "kv -s unix:net put greeting hello && kv -s unix:net net crash n1\n"
			    "netfault --lockstep --workload lin-kv --nemesis all --seeds 1-5 \\\n"
			    "--strict -n 3 -- raft-node  # search for a bug under random faults",
		.options = "node listen tcp nemesis trace lockstep seeds",
	},
};

/* The parsed command line. */
struct setup {
	struct net_setup net;
	const char *plan;               /* of --check-plan */
	const char *hand_over;
	bool has_seed, starts_now;
	struct seeds_options seeds;
};

static void set_cut_at(struct net_options *net, const struct opt_state *o)
{
	net->faults.cut_at_send = !strcmp(o->argument, "send");
	if (!net->faults.cut_at_send && strcmp(o->argument, "delivery") != 0)
		die_usage("%s '%s': must be send or delivery", o->given, o->argument);
}

static void set_until(struct net_options *net, const struct opt_state *o)
{
	net->virtual_time.previous_until_ns = net->until_ns;
	net->until_ns = duration_option(o, 1, 365 * DAY_NS);
}

static void set_trace(struct net_options *net, const struct opt_state *o)
{
	net->faults.trace = o->argument;
	if (!strcmp(net->faults.trace, "-"))
		die_usage("%s '-': standard output is a client's; name a file, or /dev/fd/3", o->given);
}

static void set_seeds(struct setup *s, const struct opt_state *o)
{
	const char *why = seeds_range_read(&s->seeds.range, o->argument);

	if (why)
		die_usage("%s '%s': %s", o->given, o->argument, why);
}

static void take_search_option(struct setup *s, const struct opt_state *o, int id)
{
	switch (id) {
	case OPT_SEEDS: set_seeds(s, o); break;
	case OPT_KEEP_GOING: s->seeds.keeps_going = true; break;
	case OPT_BUDGET: s->seeds.budget_ns = duration_option(o, 1, 365 * DAY_NS); break;
	case OPT_JOBS: s->seeds.jobs = (unsigned)opt_number(o, 1, SEEDS_JOBS_MAX); break;
	case OPT_DRAW: s->seeds.draw = opt_last(o, s->seeds.draw); break;
	case OPT_SHRINK: s->seeds.shrink_ns = duration_option(o, 0, DAY_NS); break;
	default: assert(false);
	}
}

static void take(struct setup *s, const struct opt_state *o, int id)
{
	struct net_setup *setup = &s->net;
	struct net_options *net = &setup->options;

	switch (id) {
	case 'n': net_setup_nodes(setup, o); break;
	case OPT_PEER: net_setup_peer(setup, o); break;
	case OPT_GROUP: net_setup_group(setup, o); break;
	case OPT_LISTEN: net_setup_listen(setup, o, ACCESS_ALL); break;
	case OPT_LISTEN_CONTROL: net_setup_listen(setup, o, ACCESS_CONTROL); break;
	case OPT_LISTEN_CLIENTS: net_setup_listen(setup, o, ACCESS_CLIENTS); break;
	case OPT_LISTEN_PEERS: net_setup_listen(setup, o, ACCESS_PEERS); break;
	case OPT_RIGHTS: net_setup_rights(setup, o->argument); break;
	case OPT_AWAIT_RIGHTS: net->real_time.await_rights = o->argument; break;
	case OPT_CERTIFICATE: net->real_time.tls.path[NET_TLS_CERTIFICATE] = o->argument; break;
	case OPT_CERTIFICATE_KEY: net->real_time.tls.path[NET_TLS_KEY] = o->argument; break;
	case OPT_HOSTS_AUTHORITY: net->real_time.tls.path[NET_TLS_HOSTS] = o->argument; break;
	case OPT_CLIENTS_AUTHORITY: net->real_time.tls.path[NET_TLS_CLIENTS] = o->argument; break;
	case OPT_CERTIFICATE_NAME: net->real_time.tls.name = o->argument; break;
	case OPT_RELAY: net_setup_relay(setup, o); break;
	case OPT_TUNNELS: net->real_time.tunnels = o->argument; break;
	case OPT_BACKGROUND: net_setup_background(setup, o); break;
	case OPT_HAND_OVER: s->hand_over = o->argument; break;
	case OPT_MEMBERS: net->topology.members = o->argument; break;
	case OPT_NO_HINTS: net->cluster.no_hints = true; break;
	case OPT_RESTART: net->cluster.restart = true; break;
	case OPT_SUPERVISE: net->cluster.restart = net->real_time.supervise = true; break;
	case OPT_DRAIN: net->drain_ms = duration_option(o, 0, DAY_NS) / 1000000; break;
	case OPT_QUEUE: net->queue_bytes_max = opt_size(o, 1, (uint64_t)1 << 32); net->real_time.has_queue = true; break;
	case OPT_UNTIL: set_until(net, o); break;
	case OPT_LOSS: case OPT_DELAY: case OPT_DUPLICATE: case OPT_REORDER: case OPT_CORRUPT: case OPT_TRUNCATE:
	case OPT_RATE: net_setup_fault(setup, o, opt_name(&tool, id)); break;
	case OPT_LINK: net_setup_link(setup, o); break;
	case OPT_CLIENT_LINKS: net->faults.model.clients = true; break;
	case OPT_PLAN: net_setup_plan(setup, o); break;
	case OPT_CHECK_PLAN: s->plan = o->argument; break;
	case OPT_NEMESIS: net_setup_nemesis(setup, o); break;
	case OPT_EVERY: net->faults.model.every_ns = duration_option(o, 1000000, DAY_NS); break;
	case OPT_CHAIN: net->faults.chain = opt_number(o, 0, CHAIN_FAULTS_MAX); break;
	case OPT_HEAL_AFTER: net->faults.model.heal_after_ns = duration_option(o, 1, DAY_NS); break;
	case OPT_CALM: net->faults.model.calm_ns = duration_option(o, 0, 365 * DAY_NS); break;
	case OPT_CUT_AT: set_cut_at(net, o); break;
	case OPT_SEED: net->faults.model.seed = opt_number(o, 0, SEEDS_MAX); s->has_seed = true; break;
	case OPT_TRACE: set_trace(net, o); break;
	case OPT_REPLAY: net->faults.replay = o->argument; break;
	case OPT_LOCKSTEP: net->lockstep = true; break;
	case OPT_CLIENT: net_setup_client(setup, o); break;
	case OPT_READY: net->virtual_time.ready = opt_last(o, net->virtual_time.ready); break;
	case OPT_VIRTUAL: net->virtual_time.simtime = net->lockstep = true; break;
	case OPT_HOSTS: net->virtual_time.simtime = net->lockstep = net->cluster.no_hints = net->faults.model.clients = true; break;
	case OPT_START: net->virtual_time.start_s = date_option(o); break;
	case OPT_LOOK: net->virtual_time.look_ns = duration_option(o, 1, DAY_NS); break;
	case OPT_TWICE: net->trial.twice = net->lockstep = net->virtual_time.scratch = true; break;
	case OPT_SCRATCH: net->virtual_time.scratch = true; break;
	case OPT_LOSE_UNSYNCED: net->virtual_time.lose_unsynced = true; break;
	case OPT_DISK: net->virtual_time.ext4 = opt_choice(o, "model", o->argument, disks); break;
	case OPT_REQUESTS: net->virtual_time.requests = opt_number(o, 1, WIRE_NUMBER_MAX); break;
	case OPT_JUDGE: net->trial.judge = opt_last(o, net->trial.judge); break;
	case OPT_STRICT: net->trial.strict = true; break;
	case OPT_KEEP: net->trial.keep = o->argument; break;
	case OPT_STOP: net->virtual_time.stop = true; break;
	case OPT_TCP: net_setup_tcp(setup, o); break;
	case OPT_PROXIES: net->topology.proxies = true; break;
	case OPT_MAELSTROM: break;
	case OPT_SERVICE: net_setup_service(setup, o); break;
	case OPT_WORKLOAD: maelstrom_read(&setup->workload, o); break;
	default: take_search_option(s, o, id);
	}
}

/* All options are read before any takes effect, because names and defaults depend on --maelstrom and --hosts. */
static void parse(struct setup *s, int argc, char **argv)
{
	struct net_word *w = s->net.word = must_calloc((size_t)argc + 1, sizeof(*w));
	const char **traced = must_calloc(2 * (size_t)argc + 1, sizeof(*traced));
	struct opt_state o;

	net_setup_init(&s->net);
	s->net.options.faults.given = s->net.traced = traced;
	s->seeds = (struct seeds_options){ .net = &s->net, .shrink_ns = UINT64_C(60000000000) };
	opt_init(&o, &tool, argc, argv);
	for (int id; (id = opt_next(&o)) != -1; w++) {
		*w = (struct net_word){ .id = id, .is_short = o.given[1] != '-', .argument = o.argument };
		w->name = opt_name(&tool, id);
		snprintf(w->flag, sizeof(w->flag), "--%s", w->name);
		/* Traces and printed commands get the date itself, so that they reproduce the run. */
		if (id == OPT_START && (s->starts_now = !strcmp(w->argument, "now")))
			w->argument = date_now();
		s->net.options.cluster.maelstrom |= id == OPT_MAELSTROM || id == OPT_WORKLOAD;
		s->net.options.virtual_time.hosts |= id == OPT_HOSTS;
		if (id != OPT_TRACE && id != OPT_REPLAY && id != OPT_SEED && id != OPT_KEEP) {
			*traced++ = w->flag;
			if (w->argument)
				*traced++ = w->argument;
		}
	}
	s->net.options.virtual_time.ext4 = s->net.options.virtual_time.hosts;
	for (w = s->net.word; w->id; w++)
		take(s, &(struct opt_state){ .given = w->is_short ? "-n" : w->flag, .argument = w->argument }, w->id);
	net_setup_ready(&s->net);
	s->net.options.trial.twice &= !s->net.options.virtual_time.stop;
	s->net.options.topology.argv = o.operand < argc ? argv + o.operand : NULL;
	net_setup_hub(&s->net);
	if (o.operand < argc && !s->net.options.topology.nodes && opt_advice(&tool, argv[o.operand]))
		die_usage("'%s' is not a command of netfault: %s", argv[o.operand], opt_advice(&tool, argv[o.operand]));
}

static enum exit_status run(struct setup *s)
{
	const struct net_options *net = &s->net.options;

	net_setup_check(&s->net);
	if (!s->has_seed)
		net_setup_seed(&s->net);
	net_setup_check_files(&s->net);
	if (s->starts_now)
		warn("--start %s reproduces this run", date_now());
	s->net.workload.chained = net->faults.chain || (net->faults.replayed && trace_replay_chained(net->faults.replayed));
	s->net.workload.retries = net->lockstep || net->faults.model.nemesis;
	if (s->net.workload.workload)
		return trial_run(net, &s->net.workload);
	return net->lockstep ? virtual_run(net) : net_run(net);
}

/* Passes the cause of a fatal system error on to a search, and names the disk or the limit behind it. */
static void on_message(enum exit_status status, const char *message)
{
	failure_remember(message, true);
	if (status != EXIT_SYSTEM)
		return;
	failure_stop(FAILURE_SYSTEM);
	blame_output(message, strlen(message));
	blame_settle(status);
	failure_report();
}

/* True if the command line has nothing but options from this range. */
static bool has_only(const struct setup *s, int first, int last)
{
	for (const struct net_word *w = s->net.word; w->name; w++)
		if (w->id < first || w->id > last)
			return false;
	return !s->net.options.topology.argv;
}

_Noreturn static void run_tls_client(const struct setup *s)
{
	for (const struct net_word *w = s->net.word; w->name; w++)
		if ((w->id < OPT_CERTIFICATE || w->id > OPT_CERTIFICATE_NAME) && w->id != OPT_LISTEN && w->id != OPT_PEER)
			die_usage("--certificate-name client and %s do not go together", w->flag);
	if (s->net.options.topology.argv || !s->net.options.real_time.tls.path[NET_TLS_CERTIFICATE])
		die_usage("--certificate-name client needs --certificate, and runs no command");
	tls_client_run(&s->net.options);
}

int main(int argc, char **argv)
{
	static struct setup setup;
	enum exit_status status;

	hold_descriptors();
	init_if_first(argv);
	if (!strcmp(argv[0], CRASH_TEST_NAME))
		finish(crash_test_main(argc, argv));
	if (!strcmp(argv[0], TEST_REPORT_NAME))
		finish(test_report_main(argc, argv));
	if (!strcmp(argv[0], TEST_COVERAGE_NAME))
		finish(test_coverage_main(argc, argv));
	failure_init();
	parse(&setup, argc, argv);
	failure_set_options(&setup.net.options);
	/* Alone, these options only check their files. */
	if (setup.net.options.real_time.tls.path[NET_TLS_CERTIFICATE] && has_only(&setup, OPT_CERTIFICATE, OPT_CERTIFICATE_NAME))
		finish(negotiations_check(&setup.net.options.real_time.tls));
	if (setup.net.options.real_time.rights && has_only(&setup, OPT_RIGHTS, OPT_RIGHTS))
		finish(EXIT_DONE);
	if (tls_is_client(setup.net.options.real_time.tls.name))
		run_tls_client(&setup);
	modes_check(&setup.net);
	if (setup.hand_over) {
		hand_over_stdin(setup.hand_over);
		finish(EXIT_DONE);
	}
	if (setup.plan) {
		net_setup_plan(&setup.net, &(struct opt_state){ .given = "--check-plan", .argument = setup.plan });
		finish(EXIT_DONE);
	}
	net_warn_without_effect(&setup.net);
	if (setup.net.options.lockstep || setup.net.workload.workload) {
		blame_open(&setup.net.options);
		err_observe(on_message);
	}
	if (setup.net.options.virtual_time.hosts)
		isolation_check(&setup.net.options);
	status = setup.seeds.range.count ? seeds_run(&setup.seeds) : run(&setup);
	if (status == EXIT_SYSTEM)
		failure_stop(FAILURE_SYSTEM);
	failure_report();
	finish(status);
}
