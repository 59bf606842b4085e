/*
 * netfault: a network of processes, its faults, and its time.  The options and how they are wired; the work is in
 * lib/netfault and lib/netfault/lockstep.
 */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/duration.h"
#include "lib/base/err.h"
#include "lib/base/opt.h"
#include "lib/netfault/lockstep/lockstep.h"
#include "lib/netfault/options.h"
#include "lib/netfault/seeds/seeds.h"
#include "lib/netfault/maelstrom/trial/trial.h"

enum option {
	OPT_LISTEN = 256, OPT_LISTEN_CONTROL, OPT_LISTEN_CLIENTS, OPT_LISTEN_PEERS, OPT_PEER, OPT_GROUP, OPT_MEMBERS, OPT_NO_HINTS, OPT_RESTART, OPT_DRAIN, OPT_QUEUE, OPT_UNTIL,
	OPT_LOSS, OPT_DELAY, OPT_DUPLICATE, OPT_REORDER, OPT_CORRUPT, OPT_TRUNCATE, OPT_RATE, OPT_LINK, OPT_CLIENT_LINKS,
	OPT_CUT_AT, OPT_PLAN, OPT_CHECK_PLAN, OPT_NEMESIS, OPT_EVERY, OPT_HEAL_AFTER, OPT_CALM, OPT_SEED, OPT_TRACE, OPT_REPLAY,
	OPT_LOCKSTEP, OPT_TWICE, OPT_VIRTUAL, OPT_LOOK, OPT_CLIENT, OPT_SCRATCH, OPT_LOSE_UNSYNCED,
	OPT_REQUESTS, OPT_JUDGE, OPT_KEEP, OPT_SEEDS, OPT_JOBS, OPT_DRAW, OPT_SHRINK, OPT_STOP,
	OPT_TCP, OPT_MAELSTROM, OPT_SERVICE, OPT_WORKLOAD,
};

#define DAY_NS (UINT64_C(24) * 3600 * 1000000000)
#define SEED_MAX (UINT64_C(1) << 53)

static const struct opt options[] = {
	{ 'n', "node", "NODE", "COUNT nodes n1, n2, ... that run COMMAND; or one, as NAME=COMMAND", OPT_TEXT, NULL, "The network" },
	{ OPT_PEER, "peer", "PEER", "NAME=ADDR: a node elsewhere, at unix:PATH or tcp:HOST:PORT", OPT_TEXT, NULL, NULL },
	{ OPT_GROUP, "group", "GROUP", "NAME=COUNT nodes NAME.1, NAME.2, ... that run COMMAND; or one elsewhere, as NAME=ADDR[,ADDR...]",
	  OPT_TEXT, NULL, NULL },
	{ OPT_TCP, "tcp", "WIRE", "PORT=HOST:PORT: take connections at this port, and pass them on to that server, with faults", OPT_TEXT, NULL, NULL },
	{ OPT_LISTEN, "listen", "ADDR", "take clients and other netfaults at unix:PATH or tcp:HOST:PORT", OPT_TEXT, NULL, NULL },
	{ OPT_LISTEN_CONTROL, "listen-control", "ADDR", "take there only what changes members, leadership or the network",
	  OPT_TEXT, NULL, NULL },
	{ OPT_LISTEN_CLIENTS, "listen-clients", "ADDR", "take there only the other requests of clients", OPT_TEXT, NULL, NULL },
	{ OPT_LISTEN_PEERS, "listen-peers", "ADDR", "take there only other netfaults", OPT_TEXT, NULL, NULL },
	{ OPT_MEMBERS, "members", "LIST", "the nodes that init names to all, as n1,n2; the others join later (all)",
	  OPT_TEXT, NULL, NULL },
	{ OPT_NO_HINTS, "no-hints", NULL, "do not tell the nodes when another one is down", OPT_TEXT, NULL, NULL },
	{ OPT_RESTART, "restart", NULL, "start a node again if it ends by itself", OPT_TEXT, NULL, NULL },
	{ OPT_DRAIN, "drain", "T", "how long to wait for answers at the end (5s)", OPT_TEXT, NULL, NULL },
	{ OPT_QUEUE, "queue", "SIZE", "how much may wait for a process that does not read (64M)", OPT_TEXT, NULL, NULL },
	{ OPT_UNTIL, "until", "T", "end the run at this time", OPT_TEXT, NULL, NULL },
	{ OPT_LOSS, "loss", "P", "share of messages lost, as 0.05, 5%, 5%~0.5 or gilbert:P,R", OPT_TEXT, NULL, "Faults of all links" },
	{ OPT_DELAY, "delay", "D", "20ms, uniform:10ms,50ms, normal:20ms,5ms, exponential:20ms or pareto:5ms,2",
	  OPT_TEXT, NULL, NULL },
	{ OPT_DUPLICATE, "duplicate", "P", "share of messages that come twice", OPT_TEXT, NULL, NULL },
	{ OPT_REORDER, "reorder", "P", "share held back, as 0.1 or 0.1,20ms", OPT_TEXT, NULL, NULL },
	{ OPT_CORRUPT, "corrupt", "P", "share of which some bytes are changed", OPT_TEXT, NULL, NULL },
	{ OPT_TRUNCATE, "truncate", "P", "share of which the end is cut off", OPT_TEXT, NULL, NULL },
	{ OPT_RATE, "rate", "R", "what a link carries, as 1mbit, or 1mbit,64K with its queue", OPT_TEXT, NULL, NULL },
	{ OPT_LINK, "link", "SPEC", "the same for one link, as 'n1>n2:loss=0.3,delay=50ms'", OPT_TEXT, NULL, NULL },
	{ OPT_CLIENT_LINKS, "client-links", NULL, "apply these faults to the links of clients, too", OPT_TEXT, NULL, NULL },
	{ OPT_PLAN, "plan", "FILE", "faults with their times", OPT_FILE, NULL, "Faults of the whole" },
	{ OPT_CHECK_PLAN, "check-plan", "FILE", "check a plan, and end", OPT_FILE, NULL, NULL },
	{ OPT_NEMESIS, "nemesis", "LIST", "faults at random: partition, isolate, one-way, crash, crash-all, pause, skew, loss, slow, links; or all",
	  OPT_CHOICE, " partition isolate one-way crash crash-all pause skew loss slow links all", NULL },
	{ OPT_EVERY, "every", "T", "average time between two faults of --nemesis (10s)", OPT_TEXT, NULL, NULL },
	{ OPT_HEAL_AFTER, "heal-after", "T", "how long a fault lasts that does not say so itself", OPT_TEXT, NULL, NULL },
	{ OPT_CALM, "calm", "T", "end all faults at this time, and begin no more", OPT_TEXT, NULL, NULL },
	{ OPT_CUT_AT, "cut-at", "WHEN", "a partition stops what is sent or what arrives in it (delivery)",
	  OPT_CHOICE, "send delivery", NULL },
	{ OPT_SEED, "seed", "N", "the seed of everything random (chosen and printed)", OPT_TEXT, NULL, NULL },
	{ OPT_TRACE, "trace", "FILE", "record everything that happens", OPT_FILE, NULL, "Record and replay" },
	{ OPT_REPLAY, "replay", "TRACE", "repeat the faults of that record", OPT_FILE, NULL, NULL },
	{ OPT_LOCKSTEP, "lockstep", NULL, "virtual time: the run is a function of the seed", OPT_TEXT, NULL, "Virtual time" },
	{ OPT_CLIENT, "client", "CLIENT", "NAME=COMMAND: a process that is a client", OPT_TEXT, NULL, NULL },
	{ OPT_VIRTUAL, "virtual", NULL, "for programs that know nothing of it; implies --lockstep", OPT_TEXT, NULL, NULL },
	{ OPT_LOOK, "look-cost", "T", "what a look at the clock costs such a program (10us)", OPT_TEXT, NULL, NULL },
	{ OPT_TWICE, "twice", NULL, "run twice and compare; implies --lockstep and --scratch", OPT_TEXT, NULL, NULL },
	{ OPT_SCRATCH, "scratch", NULL, "nodes run in an empty directory, removed at the end", OPT_TEXT, NULL, NULL },
	{ OPT_LOSE_UNSYNCED, "lose-unsynced", NULL, "a crash loses what was written and not flushed; with --lockstep",
	  OPT_TEXT, NULL, NULL },
	{ OPT_STOP, "stop", NULL, "at --until, leave the processes standing, for debuggers", OPT_TEXT, NULL, NULL },
	{ OPT_REQUESTS, "requests", "N", "a --client can make so many requests; then its input ends", OPT_TEXT, NULL, NULL },
	{ OPT_JUDGE, "judge", "COMMAND", "the run fails if COMMAND does, in the directory of the run", OPT_TEXT, NULL, NULL },
	{ OPT_KEEP, "keep", "DIR", "copy that directory to DIR", OPT_DIRECTORY, NULL, NULL },
	{ OPT_SEEDS, "seeds", "RANGE", "run with seeds 1-1000 or 7,12-40, up to the first that fails", OPT_TEXT, NULL, "Many seeds" },
	{ OPT_JOBS, "jobs", "N", "so many runs at once (one a processor)", OPT_TEXT, NULL, NULL },
	{ OPT_DRAW, "draw", "COMMAND", "COMMAND prints more options for each seed", OPT_TEXT, NULL, NULL },
	{ OPT_SHRINK, "shrink", "T", "how long the one that fails is made smaller (1m)", OPT_TEXT, NULL, NULL },
	{ OPT_MAELSTROM, "maelstrom", NULL, "treat the nodes as Maelstrom does: n0, n1, ..., with its services", OPT_TEXT, NULL, "Maelstrom" },
	{ OPT_SERVICE, "service", "LIST", "answer as lin-kv, seq-kv, lww-kv and lin-tso", OPT_CHOICE, " lin-kv seq-kv lww-kv lin-tso", NULL },
	{ OPT_WORKLOAD, "workload", "WORKLOAD", "ask the nodes as broadcast, g-set, kafka and others do, and judge; implies --maelstrom",
	  OPT_CHOICE, " echo unique-ids broadcast g-set g-counter pn-counter kafka lin-kv txn-list-append txn-rw-register", NULL },
};

static const struct opt_tool tool = {
	.name = "netfault",
	.usage = "netfault [options] -n COUNT -- COMMAND [ARGUMENT ...]\n"
		 "netfault [options] -n NAME=COMMAND ...\n"
		 "netfault --tcp PORT=HOST:PORT ... [faults]\n"
		 "... | netfault [faults] | ...\n"
		 "netfault --check-plan FILE",
	.purpose = "Starts processes that speak JSON lines and is the network between them, with its faults: a line goes "
		   "to the node or client that its dest names.  Standard input and output, and every connection to a "
		   "--listen address, are clients.  Without nodes it is one direction of a faulty wire.",
	.options = options,
	.count = sizeof options / sizeof *options,
	.ending = "{id} in COMMAND becomes the node's name.  Exit status: 0 done, 1 a node died of itself or two runs differ, "
		  "2 usage, or a plan that is not right, 3 the trace is not right, 4 system.  See netfault(1).",
};

/* What the options fill. */
struct setup {
	struct net_setup net;
	uint64_t has;                   /* bit() of the options given */
	char **given;                   /* the options, for the trace; NULL at the end */
	size_t givens;
	const char *check_plan;
	struct seeds_options seeds;
	struct seeds_word *word;        /* the options that each run of --seeds has */
	size_t words;
};

/* --- Options by their id --- */

static uint64_t bit(int id)
{
	return id == 'n' ? 1 : UINT64_C(1) << (id - OPT_LISTEN + 1);
}
_Static_assert(OPT_WORKLOAD - OPT_LISTEN < 63, "an option has a bit");

static bool has(const struct setup *s, int id)
{
	return s->has & bit(id);
}

/* For the trace: what it is about itself, and what the seed says, is left out. */
static void keep_given(struct setup *s, int id, const char *argument)
{
	const char *name = opt_name(&tool, id);
	size_t room = strlen(name) + sizeof("--");
	char *word;

	if (id == OPT_TRACE || id == OPT_REPLAY || id == OPT_SEED || id == OPT_KEEP)
		return;
	word = must_malloc(room);
	snprintf(word, room, "--%s", name);
	s->given = must_realloc(s->given, (s->givens + 3) * sizeof(*s->given));
	s->given[s->givens++] = word;
	if (argument)
		s->given[s->givens++] = must_strdup(argument);
	s->given[s->givens] = NULL;
}

static void set_cut_at(struct net_options *net, const struct opt_state *o)
{
	net->cut_at_send = !strcmp(o->argument, "send");
	if (!net->cut_at_send && strcmp(o->argument, "delivery") != 0)
		die_usage("%s '%s': must be send or delivery", o->given, o->argument);
}

static void set_trace(struct net_options *net, const struct opt_state *o)
{
	net->trace = o->argument;
	if (!strcmp(net->trace, "-"))
		die_usage("%s '-': standard output is a client's; name a file, or /dev/fd/3", o->given);
}

static void set_seeds(struct setup *s, const struct opt_state *o)
{
	const char *why = seeds_range_read(&s->seeds.range, o->argument);

	if (why)
		die_usage("%s '%s': %s", o->given, o->argument, why);
}

/* For the runs of --seeds: what is about all of them, and what a seed draws, is left out. */
static void keep_word(struct setup *s, int id, const char *argument)
{
	static const int about_all[] = { OPT_SEEDS, OPT_JOBS, OPT_DRAW, OPT_SHRINK, OPT_KEEP, OPT_NEMESIS, OPT_EVERY };

	for (size_t i = 0; i < sizeof(about_all) / sizeof(*about_all); i++)
		if (id == about_all[i])
			return;
	s->word = must_realloc(s->word, (s->words + 2) * sizeof(*s->word));
	s->word[s->words++] = (struct seeds_word){ opt_name(&tool, id), argument };
	s->word[s->words].name = NULL;
}

static void take(struct setup *s, const struct opt_state *o, int id)
{
	struct net_setup *setup = &s->net;
	struct net_options *net = &setup->options;

	switch (id) {
	case 'n': net_setup_nodes(setup, o); break;
	case OPT_PEER: net_setup_peer(setup, o); break;
	case OPT_GROUP: net_setup_group(setup, o); break;
	case OPT_LISTEN: net_setup_listen(setup, o, DOOR_ALL); break;
	case OPT_LISTEN_CONTROL: net_setup_listen(setup, o, DOOR_CONTROL); break;
	case OPT_LISTEN_CLIENTS: net_setup_listen(setup, o, DOOR_CLIENTS); break;
	case OPT_LISTEN_PEERS: net_setup_listen(setup, o, DOOR_PEERS); break;
	case OPT_MEMBERS: net->members = o->argument; break;
	case OPT_NO_HINTS: net->no_hints = true; break;
	case OPT_RESTART: net->restart = true; break;
	case OPT_DRAIN: net->drain_ms = duration_option(o, 0, DAY_NS) / 1000000; break;
	case OPT_QUEUE: net->queue_bytes_max = opt_size(o, 1, (uint64_t)1 << 32); break;
	case OPT_UNTIL: net->until_ns = duration_option(o, 1, 365 * DAY_NS); break;
	case OPT_LOSS: case OPT_DELAY: case OPT_DUPLICATE: case OPT_REORDER: case OPT_CORRUPT: case OPT_TRUNCATE:
	case OPT_RATE: net_setup_fault(setup, o, opt_name(&tool, id)); break;
	case OPT_LINK: net_setup_link(setup, o); break;
	case OPT_CLIENT_LINKS: net->fault.clients = true; break;
	case OPT_PLAN: net_setup_plan(setup, o); break;
	case OPT_CHECK_PLAN: s->check_plan = o->argument; break;
	case OPT_NEMESIS: net_setup_nemesis(setup, o); break;
	case OPT_EVERY: net->fault.every_ns = duration_option(o, 1000000, DAY_NS); break;
	case OPT_HEAL_AFTER: net->fault.heal_after_ns = duration_option(o, 1, DAY_NS); break;
	case OPT_CALM: net->fault.calm_ns = duration_option(o, 0, 365 * DAY_NS); break;
	case OPT_CUT_AT: set_cut_at(net, o); break;
	case OPT_SEED: net->fault.seed = opt_number(o, 0, SEED_MAX); break;
	case OPT_TRACE: set_trace(net, o); break;
	case OPT_REPLAY: net->replay = o->argument; break;
	case OPT_LOCKSTEP: net->lockstep = true; break;
	case OPT_CLIENT: net_setup_client(setup, o); break;
	case OPT_VIRTUAL: net->virtual_time = net->lockstep = true; break;
	case OPT_LOOK: net->look_ns = duration_option(o, 1, DAY_NS); break;
	case OPT_TWICE: net->twice = net->lockstep = net->scratch = true; break;
	case OPT_SCRATCH: net->scratch = true; break;
	case OPT_LOSE_UNSYNCED: net->lose_unsynced = true; break;
	case OPT_REQUESTS: net->requests = opt_number(o, 1, SEED_MAX); break;
	case OPT_JUDGE: net->judge = o->argument; break;
	case OPT_KEEP: net->keep = s->seeds.keep = o->argument; break;
	case OPT_STOP: net->stop = true; break;
	case OPT_TCP: net_setup_tcp(setup, o); break;
	case OPT_MAELSTROM: net->maelstrom = true; break;
	case OPT_SERVICE: net_setup_service(setup, o); break;
	case OPT_WORKLOAD: net_setup_workload(setup, o); break;
	case OPT_SEEDS: set_seeds(s, o); break;
	case OPT_JOBS: s->seeds.jobs = (unsigned)opt_number(o, 1, SEEDS_JOBS_MAX); break;
	case OPT_DRAW: s->seeds.draw = o->argument; break;
	case OPT_SHRINK: s->seeds.shrink_ns = duration_option(o, 0, DAY_NS); break;
	default: assert(false);
	}
}

/* The names that -n gives depend on it, wherever it stands. */
static bool is_maelstrom(char **argv)
{
	while (*++argv && strcmp(*argv, "--") != 0)
		if (!strncmp(*argv, "--ma", 4) || !strncmp(*argv, "--w", 3))
			return true;
	return false;
}

static void parse(struct setup *s, int argc, char **argv)
{
	struct opt_state o;
	int id;

	net_setup_init(&s->net);
	s->net.options.maelstrom = is_maelstrom(argv);
	s->seeds.shrink_ns = UINT64_C(60000000000);
	opt_init(&o, &tool, argc, argv);
	while ((id = opt_next(&o)) != -1) {
		s->has |= bit(id);
		take(s, &o, id);
		keep_given(s, id, o.argument);
		keep_word(s, id, o.argument);
	}
	if (s->net.options.lockstep)
		s->has |= bit(OPT_LOCKSTEP);
	if (s->net.options.nodes)
		s->has |= bit('n');
	s->net.options.argv = o.operand < argc ? argv + o.operand : NULL;
	s->net.options.given = (const char *const *)s->given;
}

/* --- What goes with what --- */

static const struct rule { int option, other; bool needs; } rules[] = {
	{ OPT_LOSE_UNSYNCED, OPT_LOCKSTEP, true }, { OPT_CLIENT, OPT_LOCKSTEP, true }, { OPT_LOOK, OPT_VIRTUAL, true },
	{ OPT_EVERY, OPT_NEMESIS, true }, { OPT_SCRATCH, OPT_LOCKSTEP, true },
	{ OPT_REQUESTS, OPT_CLIENT, true }, { OPT_JUDGE, OPT_LOCKSTEP, true },  { OPT_TWICE, OPT_JUDGE, false },
	{ OPT_TWICE, OPT_KEEP, false }, { OPT_SEEDS, OPT_LOCKSTEP, true }, { OPT_JOBS, OPT_SEEDS, true },
	{ OPT_DRAW, OPT_SEEDS, true }, { OPT_SHRINK, OPT_SEEDS, true }, { OPT_SEEDS, OPT_SEED, false },
	{ OPT_SEEDS, OPT_TRACE, false }, { OPT_SEEDS, OPT_REPLAY, false }, { OPT_SEEDS, OPT_TWICE, false },
	{ OPT_STOP, OPT_UNTIL, true }, { OPT_STOP, OPT_LOCKSTEP, true }, { OPT_STOP, OPT_TWICE, false }, { OPT_STOP, OPT_SEEDS, false },
	{ OPT_STOP, OPT_JUDGE, false }, { OPT_STOP, OPT_KEEP, false },
	{ OPT_LISTEN, OPT_LOCKSTEP, false }, { OPT_LISTEN_CONTROL, OPT_LOCKSTEP, false },
	{ OPT_LISTEN_CLIENTS, OPT_LOCKSTEP, false }, { OPT_LISTEN_PEERS, OPT_LOCKSTEP, false }, { OPT_PEER, OPT_LOCKSTEP, false },
	{ OPT_REPLAY, OPT_SEED, false }, { OPT_REPLAY, OPT_NEMESIS, false }, { OPT_REPLAY, OPT_PLAN, false },
	{ OPT_REPLAY, OPT_LINK, false }, { OPT_REPLAY, OPT_LOSS, false }, { OPT_REPLAY, OPT_DELAY, false },
	{ OPT_REPLAY, OPT_DUPLICATE, false }, { OPT_REPLAY, OPT_REORDER, false }, { OPT_REPLAY, OPT_CORRUPT, false },
	{ OPT_REPLAY, OPT_TRUNCATE, false }, { OPT_REPLAY, OPT_RATE, false }, { OPT_REPLAY, OPT_HEAL_AFTER, false },
	{ OPT_REPLAY, OPT_CALM, false },
};

/* What needs nodes here; behind the first few, peers will do.  Without either it is a wire. */
enum { OF_PROCESSES = 4 };
static const int of_networks[] = {
	OPT_RESTART, OPT_LOCKSTEP, OPT_SCRATCH, OPT_NO_HINTS,
	OPT_LISTEN, OPT_LISTEN_CONTROL, OPT_LISTEN_CLIENTS, OPT_LISTEN_PEERS, OPT_MEMBERS, OPT_CLIENT_LINKS,
};

static void check_rules(const struct setup *s)
{
	for (size_t i = 0; i < sizeof(rules) / sizeof(*rules); i++) {
		const struct rule *r = &rules[i];

		if (!has(s, r->option) || has(s, r->other) == r->needs)
			continue;
		die_usage(r->needs ? "--%s needs --%s" : "--%s and --%s do not go together", opt_name(&tool, r->option),
			  opt_name(&tool, r->other));
	}
	if (has(s, OPT_LOCKSTEP) && s->net.options.peers)
		die_usage("--group NAME=ADDR and --lockstep do not go together");
	/* Nodes may be drawn: then the first run says whether there are any. */
	for (size_t i = 0; i < sizeof(of_networks) / sizeof(*of_networks) && !has(s, OPT_DRAW); i++)
		if (has(s, of_networks[i]) && !has(s, 'n') && !((s->net.options.peers || s->net.options.tcps) && i >= OF_PROCESSES))
			die_usage("--%s needs nodes: give -n COUNT or -n NAME=COMMAND", opt_name(&tool, of_networks[i]));
	if (has(s, OPT_KEEP) && !has(s, OPT_LOCKSTEP) && !has(s, OPT_WORKLOAD))
		die_usage("--keep needs --lockstep");
	if (has(s, OPT_CHECK_PLAN) && s->has != bit(OPT_CHECK_PLAN))
		die_usage("--check-plan stands alone");
}

static enum exit_status run_seeds(struct setup *s)
{
	struct seeds_options *o = &s->seeds;

	if (s->net.plan_is_stdin)
		die_usage("--plan '-' and --seeds do not go together: each run would have to read it");
	o->given = s->word;
	o->argv = s->net.options.argv;
	o->nemesis = s->net.options.fault.nemesis;
	o->every_ns = s->net.options.fault.every_ns;
	return seeds_run(o);
}

static enum exit_status run(struct setup *s)
{
	const struct net_options *net = &s->net.options;

	net_setup_check(&s->net);
	if (!has(s, OPT_SEED))
		net_setup_seed(&s->net);
	if (s->net.workload.workload)
		return trial_run(net, &s->net.workload);
	return net->twice ? lockstep_twice(net) : net->judge || net->keep ? lockstep_judged(net) :
	       net->lockstep ? lockstep_run(net) : net_run(net);
}

int main(int argc, char **argv)
{
	static struct setup setup;
	enum exit_status status;

	hold_descriptors();
	parse(&setup, argc, argv);
	check_rules(&setup);
	if (setup.check_plan) {
		net_setup_check_plan(setup.check_plan);
		finish(EXIT_DONE);
	}
	status = has(&setup, OPT_SEEDS) ? run_seeds(&setup) : run(&setup);
	net_setup_release(&setup.net);
	for (size_t i = 0; i < setup.givens; i++)
		free(setup.given[i]);
	free(setup.given);
	free(setup.word);
	finish(status);
}
