/* options: see options.h */
#include "lib/node/options.h"
#include "lib/base/buf.h"
#include "lib/base/err.h"
#include "lib/base/cli/duration.h"
#include "lib/base/cli/overwrite.h"
#include "lib/base/json/text.h"
#include "lib/base/path.h"
#include "lib/node/kit/budget.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <sodium.h>

#define MS UINT64_C(1000000)
#define SECOND (1000 * MS)
#define HOUR (3600 * SECOND)

enum { LINE_BYTES_MIN = 1024, SEGMENT_BYTES_MAX = 1 << 30 };
#define SEGMENT_BYTES_MIN KNOB(SEGMENT_BYTES_MIN, 64 << 10)
#define MEMORY_BYTES_MIN KNOB(MEMORY_BYTES_MIN, 8 << 20)

const struct opt_guess node_guesses[] = {
	{ "--peers --peer --members --cluster --initial-cluster --servers --seeds --initial-advertise-peer-urls",
	  "name the members with --nodes n1,n2,n3, and give their addresses to netfault --peer" },
	{ "--port -p --listen --host --bind --address --addr --socket --advertise --http-addr --raft-addr "
	  "--listen-client-urls --listen-peer-urls --advertise-client-urls",
	  "a node uses only stdin and stdout; to serve a port, run it under netfault --listen tcp:HOST:PORT" },
	{ "--name --node-id --node-name", "name the node with --id NAME" },
	{ "--data-dir --datadir --dir --directory -d --db --path --storage --store --wal-dir --log-dir",
	  "set the directory with --data DIR" },
	{ "-n --count --size --replicas --node-count --cluster-size --bootstrap --bootstrap-expect --dev",
	  "netfault -n COUNT starts the nodes of a cluster; -h shows an example" },
	{ "--retry-join --add --learner --initial-cluster-state", "to add a node to a cluster, see 'kv help join'" },
	{ "--in-memory --inmem --ephemeral", "keep the state only in memory with --volatile" },
	{ "--maxmemory --max-memory --memory-limit --quota --quota-backend-bytes", "limit the memory with --memory SIZE" },
	{ "--config --config-file -c", "a node has no configuration file; for a service, see faultline-host(1)" },
	{ "--leader --primary", "the nodes elect the leader; --priority N prefers a node, and 'kv transfer NODE' moves the leadership" },
	{ "--verbose --debug --log-level --log-file", "a node logs to standard error; netfault --trace FILE records all messages" },
	{ 0 },
};

void node_options_take_operands(struct node_options *o, char **operands, int count)
{
	if (o->salvage.on) {
		o->salvage.directories = operands;
		o->salvage.count = (size_t)count;
	} else if (count && o->join) {
		die_usage("unexpected operand '%s': --join takes no address; see 'kv help join'", *operands);
	} else if (count) {
		die_usage("unexpected operand '%s'", *operands);
	}
}

void node_options_init(struct node_options *o, const struct protocol *protocol)
{
	const char *seed = getenv("FAULTLINE_SEED"), *lockstep = getenv("FAULTLINE_LOCKSTEP");

	*o = (struct node_options){
		.protocol = protocol, .election_min_ns = 150 * MS, .election_max_ns = 300 * MS,
		.snapshot_bytes = KNOB(SNAPSHOT_DEFAULT_BYTES, 16 << 20), .postpones_snapshots = true, .line_max = NODE_LINE_BYTES,
		.machine_timeout_ns = 5 * SECOND, .metrics_every_ns = SECOND, .notify_fd = -1,
		.lockstep = lockstep && !strcmp(lockstep, "1"),
	};
	o->under_netfault = o->lockstep;
	o->started_by_netfault = o->lockstep || getenv("FAULTLINE_NETFAULT");
	if (seed && *seed) {
		char *end;

		o->seed = strtoull(seed, &end, 10);
		o->seeded = true;
		if (*end || *seed == '-')
			die_usage("FAULTLINE_SEED '%s': must be a whole number", seed);
	}
}

static void check_name(const struct opt_state *state, const char *name)
{
	if (!*name || strlen(name) > WIRE_NAME_BYTES_MAX || !json_utf8(name, strlen(name)))
		die_usage("%s '%s': a name must be 1 to %d bytes of UTF-8",
			  state->given, state->argument, WIRE_NAME_BYTES_MAX);
}

/* Fills `names` with pointers into a copy of the list, and returns their number. */
static size_t split_names(const char **names, const struct opt_state *state, const char *list)
{
	size_t count = 0;

	for (char *rest = must_strdup(list), *name; (name = strsep(&rest, ","));) {
		if (count == NODE_MEMBERS_MAX)
			die_usage("%s: more than %d nodes", state->given, NODE_MEMBERS_MAX);
		names[count++] = name;
	}
	return count;
}

static void take_nodes(struct node_options *o, const struct opt_state *state)
{
	const char *names[NODE_MEMBERS_MAX] = { NULL };
	size_t count = split_names(names, state, state->argument);
	bool narrows = false;

	for (size_t i = 0; i < count; i++)
		check_name(state, names[i]);
	/* A name from the earlier list is an override.  Any other single name was meant as an addition. */
	for (size_t i = 0; count == 1 && i < o->member_count; i++)
		narrows |= !strcmp(o->members[i], names[0]);
	o->members_split = count == 1 && o->member_count && (!narrows || o->members_split);
	free((void *)(uintptr_t)o->members[0]);
	free((void *)(uintptr_t)o->untrimmed[0]);
	memcpy(o->members, names, sizeof(names));
	o->member_count = split_names(o->untrimmed, state, state->untrimmed);
}

/* MIN-MAX, each a duration; or one for both, half as much again at the most. */
static void take_election(struct node_options *o, const struct opt_state *state)
{
	struct opt_state part = *state;
	char *min = must_strdup(state->argument), *max = strchr(min, '-');

	if (max)
		*max++ = '\0';
	part.argument = min;
	o->election_min_ns = duration_option(&part, MS, HOUR);
	part.argument = max;
	o->election_max_ns = max ? duration_option(&part, MS, HOUR) : 2 * o->election_min_ns;
	free(min);
	if (o->election_max_ns < o->election_min_ns)
		die_usage("%s '%s': MIN is greater than MAX", state->given, state->argument);
}

static void take_snapshot(struct node_options *o, const struct opt_state *state)
{
	bool entries = !state->argument[strspn(state->argument, "0123456789")];

	o->snapshot_entries = entries ? opt_number(state, 1, WIRE_NUMBER_MAX) : 0;
	o->snapshot_bytes = entries ? 0 : opt_size(state, 1, UINT64_C(1) << 50);
	o->postpones_snapshots = false;
}

static bool take_disk(struct node_options *o, int id, const struct opt_state *state)
{
	switch (id) {
	case NODE_OPT_DATA:
		o->data = state->argument;
		return true;
	case NODE_OPT_VOLATILE:
		o->is_volatile = true;
		return true;
	case NODE_OPT_RESTORE:
		o->restore = state->argument;
		return true;
	case NODE_OPT_ANEW:
		o->anew = true;
		return true;
	case NODE_OPT_SALVAGE:
	case NODE_OPT_SALVAGE_LOSS:
		o->salvage.on = true;
		o->salvage.may_lose_writes |= id == NODE_OPT_SALVAGE_LOSS;
		return true;
	case NODE_OPT_MEMORY:
		o->memory = (struct memory_limit){
			.bytes = opt_size(state, MEMORY_BYTES_MIN, UINT64_C(1) << 50), .source = "--memory",
		};
		return true;
	case NODE_OPT_SNAPSHOT:
		take_snapshot(o, state);
		return true;
	case NODE_OPT_SEGMENT:
		o->segment_bytes = (uint32_t)opt_size(state, SEGMENT_BYTES_MIN, SEGMENT_BYTES_MAX);
		return true;
	case NODE_OPT_NO_BATCH:
		o->no_batch = true;
		return true;
	case NODE_OPT_MACHINE:
		o->machine = state->argument;
		return true;
	case NODE_OPT_MACHINE_TIMEOUT:
		o->machine_timeout_ns = duration_option(state, MS, HOUR);
		return true;
	case NODE_OPT_METRICS:
		o->metrics = state->argument;
		return true;
	case NODE_OPT_METRICS_EVERY:
		o->metrics_every_ns = duration_option(state, 10 * MS, HOUR);
		return true;
	default:
		return false;
	}
}

/* The output of --canonical-options, which may follow other options. */
static struct {
	bool is_wanted;
	struct buf lines;
} canonical;

static void add_canonical(const struct opt_state *state)
{
	buf_puts(&canonical.lines, state->given);
	if (state->untrimmed)
		buf_printf(&canonical.lines, "=%s", state->untrimmed);
	buf_putc(&canonical.lines, '\n');
}

bool node_options_take(struct node_options *o, int id, const struct opt_state *state)
{
	add_canonical(state);
	switch (id) {
	case NODE_OPT_CANONICAL:
		canonical.is_wanted = true;
		return true;
	case NODE_OPT_ID:
		o->id = state->argument;
		check_name(state, o->id);
		return true;
	case NODE_OPT_NODES:
		take_nodes(o, state);
		return true;
	case NODE_OPT_JOIN:
		o->join = true;
		return true;
	case NODE_OPT_WAIT:
		return true;
	case NODE_OPT_MAJORITY:
		o->start_with_majority = true;
		return true;
	case NODE_OPT_PRIORITY:
		o->priority = opt_number(state, 0, INT32_MAX);
		return true;
	case NODE_OPT_ELECTION:
		take_election(o, state);
		return true;
	case NODE_OPT_HEARTBEAT:
		o->heartbeat_ns = duration_option(state, MS, HOUR);
		return true;
	case NODE_OPT_REQUEST:
		o->request_timeout_ns = duration_option(state, MS, HOUR);
		return true;
	case NODE_OPT_LEASE:
		o->lease_reads = true;
		return true;
	case NODE_OPT_QUIET:
		o->quiet = true;
		return true;
	case NODE_OPT_LOCKSTEP:
		o->lockstep = true;
		return true;
	case NODE_OPT_SEED:
		o->seed = opt_number(state, 0, UINT64_MAX);
		o->seeded = true;
		return true;
	case NODE_OPT_NOTIFY:
		o->notify_fd = (int)opt_number(state, 0, 1 << 20);
		return true;
	case NODE_OPT_LINE:
		o->line_max = opt_size(state, LINE_BYTES_MIN, WIRE_LINE_BYTES_MAX - NODE_LINE_SLACK_BYTES);
		return true;
	default:
		return take_disk(o, id, state);
	}
}

static void check_salvage(const struct node_options *o)
{
	if (o->data || o->restore || o->join || o->is_volatile || o->anew)
		die_usage("--salvage cannot be used with --data, --restore, --join, --volatile or --new-cluster-may-lose-writes");
	if (!o->salvage.count)
		die_usage("--salvage needs the data directories of the cluster's nodes");
	if (o->salvage.count > NODE_MEMBERS_MAX)
		die_usage("--salvage: more than %d directories", NODE_MEMBERS_MAX);
	if (isatty(STDOUT_FILENO))
		die_usage("--salvage does not write a backup to a terminal: redirect standard output to a file");
}

static bool is_among(const char *const *patterns, const char *path)
{
	while (*patterns && fnmatch(*patterns, path, 0))
		patterns++;
	return *patterns;
}

/* The backup of --restore has been read before the first metrics are written. */
static void check_metrics(const struct node_options *o)
{
	static const char *const stored[] = { "manifest", "lock", "disk-reserve", "0*[0-9].log", "0*[0-9].snapshot", NULL };
	static const char *const default_data[] = { "*.raft/*", "*.paxos/*", NULL };
	char *target = path_follow(o->metrics);

	overwrite_refuse(o->metrics, o->metrics, "-");
	overwrite_refuse_named(o->metrics, o->metrics, "# TYPE ", o->machine);
	if (target && is_among(stored, path_name(target)) && (o->data || is_among(default_data, target))) {
		char *own = o->data ? path_of(o->data, path_name(target)) : must_strdup(target);

		overwrite_refuse(o->metrics, o->metrics, own);
		free(own);
	}
	free(target);
}

void node_options_end(struct node_options *o)
{
	if (canonical.is_wanted) {
		fwrite(canonical.lines.at, 1, canonical.lines.len, stdout);
		finish(EXIT_DONE);
	}
	buf_release(&canonical.lines);
	if (o->salvage.on)
		check_salvage(o);
	if (o->join && o->member_count)
		die_usage("--join and --nodes are mutually exclusive: "
			  "a joining node gets the member list from the leader");
	if (o->member_count && !o->id && !o->salvage.on)
		die_usage("--nodes needs --id");
	if (o->restore && o->join)
		die_usage("--restore and --join are mutually exclusive: a joining node gets the state from the leader");
	if (o->restore && o->is_volatile)
		die_usage("--restore and --volatile are mutually exclusive");
	if (o->is_volatile && o->data)
		die_usage("--volatile and --data are mutually exclusive");
	if (o->metrics && !o->lockstep)
		check_metrics(o);
	if (o->notify_fd >= 0 && fcntl(o->notify_fd, F_GETFD) < 0)
		die_usage("--notify-fd %d: %s", o->notify_fd, strerror(errno));
	/*
	 * Clients, ours and Maelstrom's, wait for 5s: they hear before that what became of a request.  So does who waits for a command
	 * that is passed over, or behind one.
	 */
	if (!o->request_timeout_ns)
		o->request_timeout_ns = 4 * SECOND + (o->machine ? o->machine_timeout_ns : 0);
	if (!o->heartbeat_ns)
		o->heartbeat_ns = o->election_min_ns / 3;
	if (o->heartbeat_ns >= o->election_min_ns)
		die_usage("--heartbeat must be shorter than the minimum --election-timeout");
	budget_detect(o);
	if (o->seeded)
		return;
	if (sodium_init() < 0)
		die(EXIT_SYSTEM, "cannot initialize libsodium");
	randombytes_buf(&o->seed, sizeof(o->seed));
	o->seed &= WIRE_NUMBER_MAX - 1;
	if (o->lockstep)
		warn("seed %" PRIu64, o->seed);
}
