/* modes: see modes.h.  A list of options has their long names, separated by spaces. */
#include "lib/netfault/modes.h"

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
	LISTENING = 1 << 7,             /* in addition to one of the above: clients can connect */

	VIRTUAL_TIME = LOCKSTEP | LOCKSTEP_WORKLOAD,
	SOCKETS = PROXY | RELAY | REAL | REAL_WORKLOAD,
	NODES = REAL | REAL_WORKLOAD | VIRTUAL_TIME,
	LINES = WIRE | RELAY | NODES,
};

/* Each option is in exactly one row. */
static const struct use { const char *options; unsigned modes; } uses[] = {
	{ "node group until seed trace replay check-plan", LINES | PROXY },
	{ "loss delay duplicate reorder corrupt rate link plan nemesis every heal-after calm", LINES | PROXY },
	{ "truncate cut-at queue", LINES | LISTENING },
	{ "client-links", PROXY | RELAY | NODES },
	{ "service maelstrom", RELAY | NODES | LISTENING },
	{ "drain", RELAY | REAL | LOCKSTEP | LISTENING },
	{ "peer tcp proxies listen listen-control listen-clients listen-peers", SOCKETS },
	{ "members no-hints restart workload", NODES },
	{ "supervise", REAL },
	{ "keep", REAL_WORKLOAD | VIRTUAL_TIME },
	{ "lockstep virtual hosts look-cost twice client requests scratch lose-unsynced stop judge fault-chain", VIRTUAL_TIME },
	{ "disk seeds jobs draw shrink", VIRTUAL_TIME },
};

/* Options that only modify another option. The error names the first of `needed`. */
static const struct { const char *options, *needed; } needs[] = {
	{ "look-cost", "virtual hosts" }, { "every fault-chain", "nemesis" }, { "requests", "client" },
	{ "jobs draw shrink", "seeds" }, { "stop", "until" }, { "disk", "lose-unsynced" },
};

static const struct { const char *option, *others; } conflicts[] = {
	{ "hosts", "members drain requests fault-chain maelstrom service workload" },
	{ "twice", "judge keep" },
	{ "proxies", "node group peer service maelstrom workload" },
	{ "seeds", "seed trace replay twice" },
	{ "stop", "twice seeds judge keep" },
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

/* Returns the first given option that is in the list, or NULL. */
static const char *find(const struct net_word *given, const char *list)
{
	while (given->name && !modes_lists(list, given->name))
		given++;
	return given->name;
}

static unsigned modes_of(const char *option)
{
	for (size_t i = 0; i < sizeof(uses) / sizeof(*uses); i++)
		if (modes_lists(uses[i].options, option))
			return uses[i].modes;
	assert(!"each option has a row");
	return 0;
}

static enum mode mode_of(const struct net_options *o, bool workload)
{
	if (o->lockstep)
		return workload ? LOCKSTEP_WORKLOAD : LOCKSTEP;
	if (workload)
		return REAL_WORKLOAD;
	return o->nodes ? REAL : o->peers ? RELAY : o->proxies ? PROXY : WIRE;
}

_Noreturn static void die_without_nodes(const char *option)
{
	die_usage("--%s needs nodes: give -n COUNT or -n NAME=COMMAND", option);
}

_Noreturn static void die_of_conflict(const char *option, const char *other)
{
	die_usage("--%s and --%s do not go together", option, other);
}

/* Names the option that selected the mode, or the option that is missing. */
_Noreturn static void die_of_mode(const char *option, unsigned modes, enum mode mode, const char *clock)
{
	if (!(modes & REAL))
		die_usage("--%s needs --lockstep", option);
	if (mode & VIRTUAL_TIME)
		die_of_conflict(option, modes & LOCKSTEP ? "workload" : clock);
	if (mode != WIRE && modes & LISTENING)
		die_usage("--%s has no effect with --%s and without --listen", option,
			  mode == PROXY ? "tcp" : "workload");
	die_without_nodes(option);
}

void modes_check(const struct net_setup *s)
{
	const struct net_word *given = s->word;
	const struct net_options *o = &s->options;
	enum mode mode = mode_of(o, find(given, "workload"));
	const char *option, *clock = o->hosts ? "hosts" : "lockstep";

	for (size_t i = 0; i < sizeof(needs) / sizeof(*needs); i++)
		if ((option = find(given, needs[i].options)) && !find(given, needs[i].needed))
			die_usage("--%s needs --%.*s", option, (int)strcspn(needs[i].needed, " "), needs[i].needed);
	for (const struct net_word *w = given; w->name; w++)
		if (!(modes_of(w->name) & (mode | (o->listens ? LISTENING : 0))))
			die_of_mode(w->name, modes_of(w->name), mode, clock);
	for (size_t i = 0; i < sizeof(conflicts) / sizeof(*conflicts); i++)
		if (find(given, conflicts[i].option) && (option = find(given, conflicts[i].others)))
			die_of_conflict(conflicts[i].option, option);
	if (find(given, "proxies") && !find(given, "listen listen-control"))
		die_usage("--proxies needs --listen-control or --listen");
	if (o->lockstep && o->peers)
		die_of_conflict("group NAME=ADDR", clock);
	/* The command of --draw may print the nodes.  Then the run of each seed checks them. */
	if (o->lockstep && !o->nodes && !find(given, "draw"))
		die_without_nodes(clock);
	if (o->hosts && find(given, "seeds") && !find(given, "client until draw"))
		die_usage("--seeds with --hosts needs --client or --until, or no run would end");
	if (mode == REAL_WORKLOAD && net_is_wire(o))
		die_without_nodes("workload");
	if (find(given, "check-plan") && (given[1].name || o->argv))
		die_usage("--check-plan stands alone");
}
