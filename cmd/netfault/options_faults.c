/* options: see options.h. Parses and checks the fault options: --link, --plan, --nemesis, and --loss to --rate. */
#include "cmd/netfault/options.h"
#include "cmd/netfault/network/network.h"
#include "lib/base/cli/date.h"
#include "lib/core/fault/kinds.h"
#include "lib/format/plan/plan.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#define NEEDS_SIMTIME "stall needs --hosts or --virtual"

enum { PLAN_ERRORS_MAX = 10 };

void net_setup_fault(struct net_setup *s, const struct opt_state *o, const char *name)
{
	struct plan_error error;

	/* The error starts with the option's name and quotes the argument. */
	if (plan_setting(&s->options.faults.model.settings, name, strlen(name), o->argument, strlen(o->argument), &error))
		die_usage("--%s", error.why);
}

/* Appends `count` orders, and takes ownership of their contents. */
static void add_orders(struct net_setup *s, const struct opt_state *o, const struct fault_order *order, size_t count,
		       struct net_place place)
{
	if (count > FAULT_ORDERS_MAX - s->orders)
		die_usage("%s '%s': with it there are more than %d faults", o->given, o->argument, FAULT_ORDERS_MAX);
	s->order = must_realloc(s->order, (s->orders + count) * sizeof(*s->order));
	s->place = must_realloc(s->place, (s->orders + count) * sizeof(*s->place));
	for (size_t i = 0; i < count; i++) {
		place.line = order[i].line;
		s->order[s->orders] = order[i];
		s->place[s->orders++] = place;
	}
}

void net_setup_link(struct net_setup *s, const struct opt_state *o)
{
	struct fault_order order = {};
	struct plan_error error;

	if (plan_link(&order, o->argument, &error))
		die_usage("%s '%s': %s", o->given, o->argument, error.why);
	order.permanent = true;
	add_orders(s, o, &order, 1, (struct net_place){ .text = o->argument });
}

struct plan_errors { const char *file; size_t printed, most; };

/* The limit ends the run, because a file that is not a plan may be endless. */
static void print_plan_error(void *context, size_t line, const char *why)
{
	struct plan_errors *e = context;

	if (e->printed++ == e->most)
		die(EXIT_USAGE, "%s: more errors follow: --check-plan prints them all", e->file);
	warn("%s:%zu: %s", e->file, line, why);
}

void net_setup_plan(struct net_setup *s, const struct opt_state *o)
{
	const bool is_stdin = !strcmp(o->argument, "-");
	const char *shown = is_stdin ? "<stdin>" : o->argument;
	struct plan_errors errors = { .file = shown, .most = strcmp(o->given, "--check-plan") ? PLAN_ERRORS_MAX : SIZE_MAX };
	struct plan_warning warning;
	struct stat file;
	struct fault_order *order;
	size_t count;
	ssize_t rc;

	if (is_stdin && s->plan_is_stdin)
		die_usage("%s '-': standard input can be read once", o->given);
	s->plan_is_stdin |= is_stdin;
	s->plan_is_piped |= is_stdin || stat(o->argument, &file) || !S_ISREG(file.st_mode);
	rc = plan_read(o->argument, &order, &count, &warning, print_plan_error, &errors);
	if (rc < 0)
		die(EXIT_USAGE, "cannot read '%s': %s", shown, strerror(errno));
	if (rc)
		exit(EXIT_USAGE);
	if (warning.count)
		warn("%s:%zu: %s (times without a unit: %zu)", shown, warning.line, warning.text, warning.count);
	add_orders(s, o, order, count, (struct net_place){ .file = shown });
	free(order);
}

void net_setup_nemesis(struct net_setup *s, const struct opt_state *o)
{
	struct plan_error error;
	unsigned bits;

	if (plan_nemesis(o->argument, &bits, &error))
		die_usage("%s '%s': %s", o->given, o->argument, error.why);
	if (s->options.virtual_time.hosts && (bits & FAULT_NEMESIS_ALL) == FAULT_NEMESIS_ALL)
		bits |= FAULT_NEMESIS_KILL;
	s->options.faults.model.nemesis |= bits;
}

/* --- Checks across options --- */

void net_warn_without_effect(const struct net_setup *s)
{
	const struct net_options *o = &s->options;
	const char **names = must_calloc(o->topology.nodes + o->topology.peers + 1, sizeof(*names));
	size_t count = 0;
	bool warned = false;

	for (size_t i = 0; i < o->topology.nodes; i++)
		names[count++] = o->topology.node[i].name;
	for (size_t i = 0; i < o->topology.peers; i++)
		names[count++] = o->topology.peer[i].name;
	for (size_t i = 0; i < s->orders && !warned; i++) {
		const struct fault_order *order = &s->order[i];
		const char *why = net_cuts_only_nodes(o) && !o->topology.is_hub ? plan_without_effect(order, names, count) : nullptr;

		if (!why && order->at_ns > net_planned_end(o) && order->kind != FAULT_ORDER_HEAL && order->kind != FAULT_ORDER_CALM)
			why = "this fault is due after the end of the run: increase --until";
		warned = why && s->place[i].file;
		if (warned)
			warn("%s:%zu: %s", s->place[i].file, s->place[i].line, why);
	}
	free(names);
}

/* "all" means the kinds that this run supports. Naming an unsupported kind is an error, or a warning in a relay. */
static void check_nemesis(struct net_setup *s)
{
	const unsigned of_links = FAULT_NEMESIS_LOSS | FAULT_NEMESIS_SLOW;
	const unsigned of_processes = FAULT_NEMESIS_CRASH | FAULT_NEMESIS_CRASH_ALL | FAULT_NEMESIS_KILL |
				      FAULT_NEMESIS_PAUSE;
	unsigned *nemesis = &s->options.faults.model.nemesis, can = of_links;
	bool network = !net_is_wire(&s->options), all = (*nemesis & FAULT_NEMESIS_ALL) == FAULT_NEMESIS_ALL;

	if (*nemesis & FAULT_NEMESIS_DISK && !s->options.virtual_time.hosts)
		die_usage("--nemesis disk needs --hosts");
	if (*nemesis & FAULT_NEMESIS_DAMAGE && !s->options.virtual_time.hosts)
		die_usage("--nemesis damage needs --hosts");
	if (*nemesis & FAULT_NEMESIS_STALL && !s->options.virtual_time.simtime)
		die_usage("--nemesis " NEEDS_SIMTIME);
	if (*nemesis == FAULT_NEMESIS_STALL && s->options.faults.chain)
		die_usage("--fault-chain needs another fault than stall in --nemesis");
	if (network)
		can = FAULT_NEMESIS_ALL | FAULT_NEMESIS_LINKS | FAULT_NEMESIS_KILL | FAULT_NEMESIS_DISK | FAULT_NEMESIS_DAMAGE | FAULT_NEMESIS_STALL;
	if (!s->options.lockstep)
		can &= ~(unsigned)FAULT_NEMESIS_SKEW;
	if (all)
		*nemesis &= can;
	if (!network && *nemesis & ~can)
		die_usage("--nemesis: without nodes, only loss and slow are possible");
	if (!all && s->options.topology.is_hub && *nemesis & of_processes)
		die_usage("--nemesis: crash, crash-all, kill and pause need the nodes' processes, which a hub does not have");
	if (!all && !s->options.topology.nodes && !s->options.topology.proxies && *nemesis & of_processes)
		warn("--nemesis: crash, crash-all, kill and pause have no effect without local nodes");
	if (*nemesis & ~can)
		die_usage("--nemesis skew: clock skew needs --lockstep");
}

static void check_kinds(const struct net_setup *s)
{
	bool network = !net_is_wire(&s->options);

	for (size_t i = 0; i < s->orders; i++) {
		enum fault_kind kind = s->order[i].kind;
		const char *names = kind != FAULT_ORDER_LINK && s->order[i].nodes ? s->order[i].nodes : "";

		if (kind == FAULT_ORDER_SKEW && !s->options.lockstep)
			net_wrong_order(&s->place[i], "clock skew needs --lockstep");
		if (kind == FAULT_ORDER_STALL && !s->options.virtual_time.simtime)
			net_wrong_order(&s->place[i], NEEDS_SIMTIME);
		if (s->options.topology.is_hub && fault_is_of_node(kind))
			net_wrong_order(&s->place[i], NET_NEEDS_PROCESS);
		if (!network && fault_is_of_node(kind))
			net_wrong_order(&s->place[i], "this fault needs nodes");
		/* A wire knows only the names that its faults mention, so it cannot choose nodes at random. */
		if (!network && (s->order[i].shape || strpbrk(names, "*?")))
			net_wrong_order(&s->place[i], "without nodes, a fault must list its targets by name");
		/* A wire has no list of nodes, so a partition must name both sides. */
		if (!network && (kind == FAULT_ORDER_ISOLATE || (kind == FAULT_ORDER_PARTITION && !strchr(names, '|'))))
			net_wrong_order(&s->place[i], "without nodes, a partition must list at least two groups");
	}
}

/* Checks that the orders name existing nodes by building the fault model once, which exits on an error. */
static void check_orders(const struct net_setup *s)
{
	struct net_options o = s->options;
	struct network setup;

	o.faults.trace = nullptr;
	network_open(&setup, &o, 0);
	(void)network_close(&setup, 0, EXIT_DONE);
}

void net_setup_check_faults(struct net_setup *s)
{
	s->options.faults.model.orders = s->order;
	s->options.faults.model.order_count = s->orders;
	s->options.faults.place = s->place;
	check_nemesis(s);
	check_kinds(s);
	check_orders(s);
}

static void read_replay(struct net_options *o)
{
	char why[256];
	const char *version;
	size_t faults;

	o->faults.replayed = trace_replay_read(o->faults.replay, why, sizeof(why));
	if (!o->faults.replayed && errno)
		die(EXIT_SYSTEM, "cannot read '%s': %s", o->faults.replay, why);
	if (!o->faults.replayed)
		die(EXIT_DATA, "%s: %s", o->faults.replay, why);
	if (trace_replay_has_ready(o->faults.replayed) && !o->virtual_time.ready)
		die_usage("'%s' was recorded with --ready: give the same --ready", o->faults.replay);
	if (net_has_stalls(o) && !o->virtual_time.simtime)
		die_usage("'%s' was recorded with stalls: give the same --hosts or --virtual", o->faults.replay);
	/* A run that never got ready has neither that event nor faults. */
	(void)trace_replay_orders(o->faults.replayed, &faults);
	if (!trace_replay_has_ready(o->faults.replayed) && o->virtual_time.ready && faults)
		die_usage("'%s' was recorded without --ready: omit that option", o->faults.replay);
	o->faults.model.seed = trace_replay_seed(o->faults.replayed);
	version = trace_replay_version(o->faults.replayed);
	if (strcmp(version, FAULTLINE_VERSION) != 0)
		warn("'%s' was written by %s%s and this is version %s: the run may differ", o->faults.replay,
		     *version ? "version " : "an unknown version", version, FAULTLINE_VERSION);
}

/* A replay starts at the date of its trace, unless --start gives another.  A new trace records that date too. */
static void use_replayed_start(struct net_setup *s)
{
	const char *date = trace_replay_start(s->options.faults.replayed), **word = s->traced;

	if (!*date || s->options.virtual_time.start_s || !s->options.virtual_time.simtime)
		return;
	s->options.virtual_time.start_s = date_option(&(struct opt_state){ .given = "the trace's --start", .argument = date });
	while (*word)
		word++;
	word[0] = "--start";
	word[1] = date;
}

void net_setup_seed(struct net_setup *s)
{
	struct fault_options *fault = &s->options.faults.model;
	uint32_t seed;

	if (s->options.faults.replay) {
		read_replay(&s->options);
		use_replayed_start(s);
		return;
	}
	/* The seed need not be secret, so the pid is an adequate fallback. */
	if (getrandom(&seed, sizeof(seed), GRND_NONBLOCK) < 0)
		seed = (uint32_t)getpid();
	fault->seed = seed;
	if (fault->settings.set || s->orders || fault->nemesis || s->options.lockstep)
		warn("seed %ju", (uintmax_t)seed);
}
