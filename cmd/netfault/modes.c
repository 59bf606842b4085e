/* modes: see modes.h.  A list of options has their long names, separated by spaces. */
#include "cmd/netfault/modes.h"

#include <assert.h>
#include <string.h>

enum mode {
	WIRE = 1 << 0,                  /* no nodes, peers or servers: a filter from stdin to stdout */
	PROXY = 1 << 1,                 /* only the servers of --tcp */
	RELAY = 1 << 2,                 /* peers, but no local nodes */
	REAL = 1 << 3,                  /* local nodes in real time */
	REAL_WORKLOAD = 1 << 4,
	LOCKSTEP = 1 << 5,              /* local nodes in virtual time */
	LOCKSTEP_WORKLOAD = 1 << 6,
	HUB = 1 << 7,                   /* no nodes, peers or servers: nodes connect to --listen */
	LISTENING = 1 << 8,             /* in addition to one of the above: clients can connect */

	VIRTUAL_TIME = LOCKSTEP | LOCKSTEP_WORKLOAD,
	SOCKETS = PROXY | RELAY | HUB | REAL | REAL_WORKLOAD,
	NODES = REAL | REAL_WORKLOAD | VIRTUAL_TIME,
	LINES = WIRE | RELAY | HUB | NODES,
};

/*
 * Each option is in exactly one row.  It works in `modes`, causes a warning in `ignored`, and is an error in the other
 * modes.  Released versions accept the ignored combinations, so scripts may rely on them.
 */
static const struct use { const char *options; unsigned modes, ignored; } uses[] = {
	{ "node group until seed trace replay check-plan hand-over", .modes = LINES | PROXY },
	{ "loss delay duplicate reorder corrupt rate link plan nemesis every heal-after calm", .modes = LINES | PROXY },
	{ "truncate cut-at queue", .modes = LINES | LISTENING, .ignored = PROXY },
	{ "client-links", .modes = PROXY | RELAY | HUB | NODES },
	{ "service maelstrom", .modes = RELAY | NODES | LISTENING, .ignored = PROXY },
	{ "drain", .modes = RELAY | REAL | LOCKSTEP | LISTENING,
	  .ignored = WIRE | PROXY | REAL_WORKLOAD | LOCKSTEP_WORKLOAD },
	{ "peer proxies listen listen-control listen-clients listen-peers rights", .modes = SOCKETS },
	{ "relay tunnels background await-rights", .modes = SOCKETS },
	{ "certificate certificate-key certificate-name hosts-authority clients-authority", .modes = SOCKETS },
	{ "tcp", .modes = SOCKETS, .ignored = VIRTUAL_TIME },
	{ "members", .modes = NODES, .ignored = RELAY },
	{ "no-hints", .modes = HUB | NODES },
	{ "restart workload", .modes = NODES },
	{ "supervise", .modes = REAL },
	{ "keep strict", .modes = REAL_WORKLOAD | VIRTUAL_TIME },
	{ "lockstep virtual hosts look-cost twice client requests scratch lose-unsynced stop judge fault-chain",
	  .modes = VIRTUAL_TIME },
	{ "start ready disk seeds jobs draw shrink budget keep-going", .modes = VIRTUAL_TIME },
};

/* Options that only modify another option. The error names the first of `needed`. */
static const struct { const char *options, *needed; } needs[] = {
	{ "look-cost start", "virtual hosts" }, { "every fault-chain", "nemesis" }, { "requests", "client" },
	{ "jobs draw shrink budget keep-going", "seeds" }, { "stop", "until" }, { "disk", "lose-unsynced" }, { "ready", "hosts" },
	{ "await-rights", "rights" }, { "tunnels certificate-key certificate-name hosts-authority clients-authority", "certificate" },
};

static const struct { const char *option, *others; } conflicts[] = {
	{ "hosts", "drain requests fault-chain maelstrom service workload tcp" },
	{ "proxies", "node group peer service maelstrom workload" },
	{ "seeds", "seed trace replay" },
	{ "replay", "seed nemesis plan link loss delay duplicate reorder corrupt truncate rate heal-after calm" },
};

bool modes_lists(const char *list, const char *word)
{
	size_t len;

	for (; *list; list += len + (list[len] == ' ')) {
		len = strcspn(list, " ");
		if (len == strcspn(word, "=") && !memcmp(list, word, len))
			return true;
	}
	return false;
}

/* Returns the first given option that is in the list, or nullptr. */
static const char *find(const struct net_word *given, const char *list)
{
	while (given->name && !modes_lists(list, given->name))
		given++;
	return given->name;
}

static const struct use *use_of(const char *option)
{
	for (size_t i = 0; i < sizeof(uses) / sizeof(*uses); i++)
		if (modes_lists(uses[i].options, option))
			return &uses[i];
	assert(!"each option has a row");
	return nullptr;
}

static enum mode mode_of(const struct net_options *o, bool workload)
{
	if (o->lockstep)
		return workload ? LOCKSTEP_WORKLOAD : LOCKSTEP;
	if (workload)
		return REAL_WORKLOAD;
	if (o->topology.is_hub)
		return HUB;
	return o->topology.nodes ? REAL : o->topology.peers ? RELAY : o->topology.proxies ? PROXY : WIRE;
}

[[noreturn]] static void die_without_nodes(const char *option)
{
	die_usage("--%s needs nodes: give -n COUNT or -n NAME=COMMAND", option);
}

[[noreturn]] static void die_of_conflict(const char *option, const char *other)
{
	die_usage("--%s and --%s do not go together", option, other);
}

/* Names the option that selected the mode, or the option that is missing. */
[[noreturn]] static void die_of_mode(const char *option, unsigned modes, enum mode mode, const char *clock)
{
	if (!(modes & REAL))
		die_usage("--%s needs --lockstep", option);
	if (mode & VIRTUAL_TIME)
		die_of_conflict(option, clock);
	if (mode == HUB)
		die_usage("--%s needs nodes that netfault starts: give -n COUNT or -n NAME=COMMAND", option);
	if (modes == SOCKETS && modes_lists("listen-control listen-clients listen-peers", option))
		die_usage("--%s needs nodes: give -n COUNT or -n NAME=COMMAND, or --listen ADDR for a hub", option);
	die_without_nodes(option);
}

static bool works(const struct use *use, enum mode mode, const struct net_options *o)
{
	return use->modes & mode || (use->modes & LISTENING && o->real_time.listens);
}

static const char *why_ignored(const struct use *use, enum mode mode)
{
	if (mode == PROXY)
		return "with --tcp and without --listen";
	if (mode == REAL_WORKLOAD)
		return "with --workload and without --listen";
	if (mode & VIRTUAL_TIME)
		return use->modes & LOCKSTEP ? "with --workload in virtual time" : "in virtual time";
	return "without local nodes";
}

/* Warns once about each option, even if it is repeated. */
static void warn_ignored(const struct net_setup *s, enum mode mode)
{
	for (const struct net_word *w = s->word; w->name; w++) {
		const struct use *use = use_of(w->name);

		if (!works(use, mode, &s->options) && !find(w + 1, w->name))
			warn("--%s has no effect %s", w->name, why_ignored(use, mode));
	}
}

/* Only the last --check-plan counts. */
static void check_plan_alone(const struct net_setup *s)
{
	const struct net_word *w = s->word;

	for (; w->name; w++)
		if (strcmp(w->name, "check-plan") != 0)
			die_usage("--check-plan stands alone");
	if (w - s->word > 1 || s->options.topology.argv)
		warn("--check-plan takes one file: only '%s' is checked", w[-1].argument);
}

void modes_check(const struct net_setup *s)
{
	const struct net_word *given = s->word;
	const struct net_options *o = &s->options;
	enum mode mode = mode_of(o, find(given, "workload"));
	const char *option, *clock = o->virtual_time.hosts ? "hosts" : "lockstep";

	for (size_t i = 0; i < sizeof(needs) / sizeof(*needs); i++)
		if ((option = find(given, needs[i].options)) && !find(given, needs[i].needed))
			die_usage("--%s needs --%.*s", option, (int)strcspn(needs[i].needed, " "), needs[i].needed);
	for (const struct net_word *w = given; w->name; w++) {
		const struct use *use = use_of(w->name);

		if (!works(use, mode, o) && !(use->ignored & mode))
			die_of_mode(w->name, use->modes, mode, clock);
	}
	for (size_t i = 0; i < sizeof(conflicts) / sizeof(*conflicts); i++)
		if (find(given, conflicts[i].option) && (option = find(given, conflicts[i].others)))
			die_of_conflict(conflicts[i].option, option);
	if (find(given, "proxies") && !find(given, "listen listen-control"))
		die_usage("--proxies needs --listen-control or --listen");
	if (o->lockstep && o->topology.peers)
		die_of_conflict("group NAME=ADDR", clock);
	/* The command of --draw may print the nodes.  Then the run of each seed checks them. */
	if (o->lockstep && !o->topology.nodes && !find(given, "draw"))
		die_without_nodes(clock);
	if (o->virtual_time.hosts && find(given, "seeds") && !find(given, "client until draw"))
		die_usage("--seeds with --hosts needs --client or --until, or no run would end");
	if (mode == REAL_WORKLOAD && net_is_wire(o))
		die_without_nodes("workload");
	if (find(given, "hand-over") && (given[1].name || o->topology.argv))
		die_usage("--hand-over stands alone");
	if (find(given, "check-plan"))
		check_plan_alone(s);
	warn_ignored(s, mode);
	if (find(given, "stop") && find(given, "seeds"))
		warn("--stop has no effect with --seeds: add it to the command that reproduces a failure");
	else if (find(given, "stop") && find(given, "twice"))
		warn("--twice has no effect with --stop");
}
