/*
 * kv: the client of a replicated key-value store.  The options and commands and how they are wired; the work
 * is in cmd/kv.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/err.h"
#include "lib/base/cli/opt.h"
#include "lib/base/cli/overwrite.h"
#include "lib/base/cli/start.h"
#include "lib/base/os/init.h"
#include "lib/base/os/script.h"
#include "cmd/kv/command/command.h"
#include "cmd/kv/command/diagnosis.h"
#include "cmd/kv/help.h"
#include "lib/base/cli/duration.h"
#include "lib/base/os/own.h"

enum option {
	OPT_TO = 256, OPT_RAW, OPT_JSON, OPT_JSON_KEYS, OPT_STALE, OPT_CREATE, OPT_WATCH,
	OPT_FROM, OPT_BINARY, OPT_INDEX, OPT_PREFIX, OPT_ALL, OPT_LEASE, OPT_TTL, OPT_WAIT, OPT_EXEC, OPT_SINCE,
	OPT_SESSIONS, OPT_OPERATIONS, OPT_IF, OPT_LEASE_ID, OPT_MIN_HOLD, OPT_INITIAL, OPT_CHECK,
	OPT_CONFLICT_EXIT_CODE, OPT_DEBOUNCE, OPT_KEYS, OPT_FAIL_IF_DEGRADED,
};

static const struct opt options[] = {
	{ 's', "server", "ADDR", "connect to unix:PATH or tcp:HOST:PORT, or use standard input and output for -; "
	  "list several addresses with commas (default: $FAULTLINE_SERVER)", OPT_TEXT, NULL, "Server" },
	{ OPT_TO, "to", "NODE", "send requests to this node or group (default: any node)", OPT_TEXT, NULL, NULL },
	{ 't', "timeout", "T", "give up after T (default: 5s; apply: 15s; wait, join, leave, transfer, snapshot, "
	  "backup: 60s; scrub: 1h; wait-for: 24h)", OPT_TEXT, NULL, NULL },
	{ OPT_RAW, "raw", NULL, "treat values as strings, even if they are valid JSON", OPT_TEXT, NULL,
	  "Keys and values" },
	{ OPT_JSON_KEYS, "json-keys", NULL, "parse keys as JSON, so that 1 is a number; import: read two "
	  "pairs or objects as a key and its value", OPT_TEXT, NULL, NULL },
	{ OPT_CREATE, "create", NULL, "cas: create the key if it is missing", OPT_TEXT, NULL, NULL },
	{ OPT_STALE, "stale", NULL, "get, list, backup: read one node's state, which may be out of date", OPT_TEXT,
	  NULL, NULL },
	{ OPT_FROM, "from", "FILE", "put, apply: read the value from FILE (- is standard input); watch: start at this "
	  "index", OPT_FILE, NULL, NULL },
	{ OPT_BINARY, "binary", NULL, "put, get: treat the value as bytes, not as text", OPT_TEXT, NULL, NULL },
	{ OPT_PREFIX, "prefix", "P", "delete: delete all keys that start with P", OPT_TEXT, NULL, NULL },
	{ OPT_ALL, "all", NULL, "delete: delete all keys", OPT_TEXT, NULL, NULL },
	{ OPT_OPERATIONS, "operations", NULL, "import: read one txn operation per line", OPT_TEXT, NULL, NULL },
	{ OPT_IF, "if", "CONDITION", "import: store lines only while this txn condition holds", OPT_TEXT, NULL, NULL },
	{ OPT_SESSIONS, "sessions", NULL, "list: print the client sessions, for import --operations in another group",
	  OPT_TEXT, NULL, NULL },
	{ OPT_LEASE, "lease", "NAME", "put: delete the key when this lease ends", OPT_TEXT, NULL, NULL },
	{ OPT_LEASE_ID, "lease-id", "ID", "put, keep, release: fail unless the lease has this id", OPT_TEXT, NULL,
	  NULL },
	{ OPT_TTL, "ttl", "T", "put: delete the key after T (default: never); lock, elect, lease: expire T after the last "
	  "renewal (default: 10s)", OPT_TEXT, NULL, "Locks and leases" },
	{ OPT_WAIT, "wait", "T", "lock, elect: wait at most T for the lock, which may be 0s (default: no limit)",
	  OPT_TEXT, NULL, NULL },
	{ OPT_CONFLICT_EXIT_CODE, "conflict-exit-code", "N", "lock, elect: exit with status N if the lock is still busy "
	  "after --wait (default: 1)", OPT_TEXT, NULL, NULL },
	{ OPT_MIN_HOLD, "min-hold", "T", "lock: keep the lock until T after it was taken, even if the command exits "
	  "sooner (default: 0s)", OPT_TEXT, NULL, NULL },
	{ OPT_JSON, "json", NULL, "print JSON", OPT_TEXT, NULL, "Output" },
	{ OPT_KEYS, "keys", NULL, "list: print only the keys; with --json, also the size of each value", OPT_TEXT, NULL, NULL },
	{ OPT_INDEX, "index", NULL, "get: also print the index of the key's last change; lease: print the lease id",
	  OPT_TEXT, NULL, NULL },
	{ OPT_INITIAL, "initial", NULL, "watch: print the current keys first, and then their changes", OPT_TEXT, NULL,
	  NULL },
	{ OPT_EXEC, "exec", "COMMAND", "watch: run COMMAND for each change", OPT_TEXT, NULL, NULL },
	{ OPT_DEBOUNCE, "debounce", "T", "watch --exec: run COMMAND once for a burst of changes, after T without a "
	  "change, or at the latest after 10 times T", OPT_TEXT, NULL, NULL },
	{ OPT_SINCE, "since", "INDEX", "wait-for: wait for a change after this index", OPT_TEXT, NULL, NULL },
	{ OPT_CHECK, "check", NULL, "backup: verify FILE without a cluster, and print its index and number of keys",
	  OPT_TEXT, NULL, NULL },
	{ OPT_FAIL_IF_DEGRADED, "fail-if-degraded", NULL, "health: exit with status 1 if a voter is down or unreachable", OPT_TEXT,
	  NULL, NULL },
	{ OPT_WATCH, "watch", NULL, "status: repeat every second", OPT_TEXT, NULL, NULL },
	{ 'o', "output", "FILE", "write results to FILE (default: standard output; with -s -, standard error)",
	  OPT_FILE, NULL, NULL },
};
enum { OPTIONS = sizeof options / sizeof *options };

static const struct verb {
	struct opt_command is;
	command_run *run;
	size_t least, most;             /* operands */
	const char *timeout;            /* NULL: 5s */
} verbs[] = {
	{ { "get", "K ...", "print the values of keys", "json json-keys stale binary index",
	    "cat read show fetch mget", "Keys" }, command_get, 1, SIZE_MAX, NULL },
	{ { "put", "K V", "set a key to a value", "raw json-keys from binary ttl lease lease-id",
	    "set write store update mset setex", NULL }, command_put, 1, 2, NULL },
	{ { "add", "K [N]", "add the integer N (default: 1) to a key, and print the sum", "json-keys",
	    "incr incrby increment decr", NULL }, command_add, 1, 2, NULL },
	{ { "cas", "K FROM TO", "set a key to TO if its value is FROM", "raw json-keys create", "swap compare-and-set",
	    NULL }, command_cas, 3, 3, NULL },
	{ { "delete", "K ...", "delete keys", "json-keys prefix all", "del rm remove unset unlink", NULL },
	  command_delete, 0, SIZE_MAX, NULL },
	{ { "list", "[PREFIX]", "print the keys that start with PREFIX, and their values", "json keys stale sessions",
	    "ls keys scan range", NULL }, command_list, 0, 1, NULL },
	{ { "import", "[FILE]", "store [KEY,VALUE] lines, as printed by list --json", "operations if json-keys", "load",
	    NULL }, command_import, 0, 1, NULL },
	{ { "txn", "[OPERATIONS ...]", "run several operations as one atomic transaction", NULL,
	    "transaction multi ttl expire persist", NULL }, command_txn, 0, SIZE_MAX, NULL },
	{ { "watch", "[PREFIX]", "print changes as they happen", "initial from exec debounce json",
	    "subscribe follow tail", NULL }, command_watch, 0, 1, NULL },
	{ { "wait-for", "K [V]", "wait until a key exists, has the value V, or changes", "raw json-keys since", "await",
	    NULL }, command_wait_for, 1, 2, "24h" },
	{ { "apply", "COMMAND", "send a command to the nodes' --machine program", "raw json from", NULL, NULL },
	  command_apply, 0, 1, "15s" },

	{ { "lock", "NAME -- COMMAND", "run a command while holding a lock", "ttl wait conflict-exit-code min-hold",
	    "mutex flock", "Locks and leases" }, command_lock, 2, SIZE_MAX, NULL },
	{ { "elect", "NAME -- COMMAND", "run a daemon on one host at a time", "ttl wait conflict-exit-code",
	    "campaign election", NULL }, command_elect, 2, SIZE_MAX, NULL },
	{ { "leader", "NAME", "print the holder of a lock, or the winner of an election", NULL, "holder", NULL },
	  command_leader, 1, 1, NULL },
	{ { "lease", "NAME [-- COMMAND]", "create a lease; keys bound to it are deleted when it ends", "ttl index",
	    "grant", NULL }, command_lease, 1, SIZE_MAX, NULL },
	{ { "keep", "NAME", "renew a lease", "lease-id", "keep-alive keepalive renew", NULL },
	  command_keep, 1, 1, NULL },
	{ { "release", "NAME", "revoke a lease", "lease-id", "revoke unlock", NULL }, command_release, 1, 1, NULL },
	{ { "leases", "[PREFIX]", "print the leases and locks whose names start with PREFIX", "json", "locks timetolive", NULL },
	  command_leases, 0, 1, NULL },

	{ { "health", "", "check that the cluster serves reads and writes, and that its replicas agree", "json fail-if-degraded",
	    "ping healthcheck", "Cluster" }, command_health, 0, 0, NULL },
	{ { "status", "", "print the state of each node", "json watch", "members member-list nodes peers info endpoint ps",
	    NULL }, command_status, 0, 0, NULL },
	{ { "wait", "leader | caught-up [NODE]", "wait for a leader, or until nodes have caught up and can vote",
	    NULL, NULL, NULL }, command_wait, 1, 2, "60s" },
	{ { "join", "NODE", "add a node to the cluster", NULL, "member-add add-member add-node", NULL }, command_join, 1, 1, "60s" },
	{ { "leave", "NODE", "remove a node from the cluster", NULL, "member-remove remove-member remove-node force-leave evict",
	    NULL }, command_leave, 1, 1, "60s" },
	{ { "transfer", "[NODE]", "transfer leadership to NODE, or to the most up-to-date voter", NULL,
	    "move-leader failover", NULL }, command_transfer, 0, 1, "60s" },
	{ { "snapshot", "", "make one node take a snapshot and compact its log", NULL, "compact compaction", NULL },
	  command_snapshot, 0, 0, "60s" },
	{ { "scrub", "", "make the nodes check and repair their files, and compare their states", NULL, "fsck verify repair check", NULL },
	  command_scrub, 0, 0, NULL },
	{ { "backup", "FILE", "save the whole state to FILE (- is standard output), or verify FILE with --check",
	    "stale check json", "save bgsave", NULL }, command_backup, 1, 1, "60s" },

	{ { "propose", "INSTANCE V", "propose a value for a Paxos register, and print the chosen value", "raw json",
	    NULL, "Registers" }, command_propose, 2, 2, NULL },
	{ { "change", "INSTANCE [FROM TO]", "set a Paxos register to TO if its value is FROM, and print its value",
	    "raw json", NULL, NULL }, command_change, 1, 3, NULL },

	{ { "net", "FAULT ...", "inject, end or list faults, or change netfault's peers and proxies", NULL, NULL, "Network" },
	  command_net, 1, SIZE_MAX, NULL },
};
enum { VERBS = sizeof verbs / sizeof *verbs };

static const struct opt_command *command_at(size_t i)
{
	return i < VERBS ? &verbs[i].is : NULL;
}

static void offer(const struct opt_asked *);

static const struct opt_tool tool = {
	.name = "kv",
	.usage = "kv [options] COMMAND ...\nkv help COMMAND",
	.purpose = "The client of raft-node and paxos-node: reads, writes and watches keys, runs commands under "
		   "locks, manages the cluster, and injects network faults.",
	.options = options,
	.count = OPTIONS,
	.ending = "Exit status: 0 success; 1 missing key, failed condition or unhealthy cluster; 2 usage error; "
		  "3 invalid input; 4 no reply or system error (a change may have taken effect).  "
		  "See kv(1), kv-lock(1), kv-admin(1) and kv-net(1).",
	.command = command_at,
	.offer = offer,
	.guesses = help_guesses,
	.brief = {
		.summary = "The client of a replicated key-value store, at -s ADDR or $FAULTLINE_SERVER.\n"
			   "'kv help COMMAND' has examples.  To add nodes, see 'kv help join'.",
		.examples = START_CLUSTER "\n" START_EXPORT "; kv put greeting hello; kv get greeting\n"
			    "kv net crash leader",
		.commands = "get put delete list watch lock health status join net",
	},
	.explain = help_explain,
};

/* For who types `kv` to see what it is. */
static const char first_steps[] =
	"kv is the client of a replicated key-value store.  To try it with three nodes:\n"
	"\n"
	"  " START_CLUSTER "\n"
	"  " START_EXPORT "\n"
	"  kv put greeting hello\n"
	"  kv get greeting\n"
	"  kv list\n"
	"  kv status\n"
	"\n"
	"'kv help' lists the commands, 'kv help lock' explains one, and 'man kv' is the manual.\n";

/* What the options fill, before they are looked at together. */
struct setup {
	struct opt_state ttl;           /* --ttl, until the command is known; its argument may be NULL */
	struct command command;
	struct buf servers;             /* with commas */
	bool given[OPTIONS];
	const char *output;
};

/* --- Servers --- */

static void parse_servers(struct setup *s)
{
	s->command.has_server_option = s->servers.len;
	s->command.addresses = servers_parse(&s->servers, s->command.address);
	s->command.servers = s->servers.at;
}

/* --- Descriptors --- */

/* So that it is what `fd` was, whoever writes there. */
static void move(int from, int fd, const char *name)
{
	if (from < 0 || dup2(from, fd) < 0)
		die(EXIT_SYSTEM, "cannot open '%s': %s", name, strerror(errno));
	if (from != fd && from > STDERR_FILENO)
		close(from);
}

/* Returns the file from which the command reads its data, "-" for standard input, or NULL. */
static const char *input_of(const struct command *c, command_run *run)
{
	if (run == command_put || run == command_apply)
		return c->from;
	if (run == command_import || c->check)
		return c->operands ? c->operand[0] : "-";
	return run == command_txn && !c->operands ? "-" : NULL;
}

static void check_output(const struct setup *s, const struct verb *verb)
{
	const struct command *c = &s->command;
	const bool has_child = strstr(verb->is.operands, "-- ") && c->operands > 1;
	struct buf child = { 0 };

	overwrite_refuse(s->output, s->output, input_of(c, verb->run));
	if (has_child || (c->servers && !c->addresses))
		overwrite_refuse(s->output, s->output, "-");
	for (size_t i = 1; has_child && i < c->operands; i++)
		buf_put_shell_word(&child, c->operand[i]);
	buf_putc(&child, '\0');
	overwrite_refuse(s->output, s->output, script_first_input(c->exec ? c->exec : child.at));
	buf_release(&child);
}

/* Standard input and output are the link's, if they are the server: then neither is read or written by chance. */
static void open_descriptors(const struct setup *s, struct link *link)
{
	int in = -1, out = -1;

	if (s->command.servers && !s->command.addresses) {
		must_own_stdio(&in, &out);
		move(open("/dev/null", O_RDONLY | O_CLOEXEC), STDIN_FILENO, "/dev/null");
		move(STDERR_FILENO, STDOUT_FILENO, "stderr");
	}
	if (s->output)
		move(open(s->output, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666), STDOUT_FILENO, s->output);
	if (s->command.addresses)
		link_init(link, s->command.address, s->command.addresses);
	else
		link_init_given(link, in, out);
}

/* --- Options and operands --- */

static void take_option(struct setup *s, const struct opt_state *o, int id)
{
	switch (id) {
	case 's':
		servers_add(&s->servers, o->argument);
		break;
	case 't':
		s->command.timeout = o->argument;
		s->command.timeout_ns = duration_option(o, SECOND_NS / 1000, UINT64_C(24) * 3600 * SECOND_NS);
		break;
	case 'o': s->output = o->argument; break;
	case OPT_TO: s->command.to = o->argument; break;
	case OPT_RAW: s->command.raw = true; break;
	case OPT_JSON_KEYS: s->command.json_keys = true; break;
	case OPT_CREATE: s->command.create = true; break;
	case OPT_STALE: s->command.stale = true; break;
	case OPT_JSON: s->command.json = true; break;
	case OPT_WATCH: s->command.watch = true; break;
	case OPT_FROM: s->command.from = o->argument; break;
	case OPT_BINARY: s->command.binary = true; break;
	case OPT_INDEX: s->command.index = true; break;
	case OPT_PREFIX: s->command.prefix = opt_last(o, s->command.prefix); break;
	case OPT_ALL: s->command.all = true; break;
	case OPT_LEASE: s->command.lease = o->argument; break;
	case OPT_LEASE_ID: s->command.lease_id = o->argument; break;
	case OPT_SINCE: s->command.since = o->argument; break;
	case OPT_SESSIONS: s->command.sessions = true; break;
	case OPT_OPERATIONS: s->command.operations = true; break;
	case OPT_IF: s->command.condition = opt_last(o, s->command.condition); break;
	case OPT_KEYS: s->command.keys = true; break;
	case OPT_FAIL_IF_DEGRADED: s->command.fails_if_degraded = true; break;
	case OPT_CHECK: s->command.check = true; break;
	case OPT_INITIAL: s->command.initial = true; break;
	case OPT_EXEC: s->command.exec = opt_last(o, s->command.exec); break;
	case OPT_DEBOUNCE: s->command.debounce_ns = duration_option(o, MS_NS, UINT64_C(24) * 3600 * SECOND_NS); break;
	case OPT_TTL: s->ttl = (struct opt_state){ .given = "--ttl", .argument = o->argument }; break;
	case OPT_MIN_HOLD: s->command.min_hold_ns = duration_option(o, 0, UINT64_C(24) * 3600 * SECOND_NS); break;
	case OPT_CONFLICT_EXIT_CODE: s->command.conflict_status = (enum exit_status)opt_number(o, 0, UINT8_MAX); break;
	case OPT_WAIT: s->command.wait_ns = duration_option(o, 0, UINT64_C(365) * 24 * 3600 * SECOND_NS); break;
	}
	for (size_t i = 0; i < OPTIONS; i++)
		s->given[i] |= options[i].id == id;
}

static const struct verb *find_verb(const struct setup *s, const char *name)
{
	const struct opt_command *is = opt_command(&tool, name);
	const struct verb *verb = verbs;

	while (&verb->is != is)
		verb++;
	for (size_t i = 0; i < OPTIONS; i++)
		if (s->given[i] && !opt_command_takes(&tool, is, options[i].name))
			die_usage("--%s does not apply to %s", options[i].name, name);
	return verb;
}

/* The range and the default depend on the command. */
static uint64_t parse_ttl(const struct opt_state *ttl, const struct verb *verb)
{
	if (verb->run == command_put)
		return ttl->argument ? duration_option(ttl, MS_NS, WIRE_TTL_MS_MAX * MS_NS) : 0;
	return ttl->argument ? duration_option(ttl, SECOND_NS / 10, UINT64_C(24) * 3600 * SECOND_NS) : 10 * SECOND_NS;
}

static const struct verb *parse(struct setup *s, int argc, char **argv)
{
	const struct verb *verb;
	struct opt_state o;
	struct command *command = &s->command;
	int id;

	opt_init(&o, &tool, argc, argv);
	while ((id = opt_next(&o)) != -1)
		take_option(s, &o, id);
	if (o.operand == argc && isatty(STDERR_FILENO)) {
		fputs(first_steps, stderr);
		finish(EXIT_USAGE);
	}
	if (o.operand == argc)
		die_usage("no command");
	help_check_guess(&tool, &s->servers, argv + o.operand);
	verb = find_verb(s, argv[o.operand]);
	command->ttl_ns = parse_ttl(&s->ttl, verb);
	command->name = verb->is.name;
	command->operand = argv + o.operand + 1;
	command->operands = (size_t)(argc - o.operand - 1);
	if (command->operands < verb->least || command->operands > verb->most)
		die_usage("%s takes %s", verb->is.name, *verb->is.operands ? verb->is.operands : "no operands");
	if (command->to && !client_names_node(command->to))
		die_usage("--to '%s': must be the name of a node", command->to);
	command->patient = !command->timeout;
	if (command->patient) {
		command->timeout = verb->timeout ? verb->timeout : "5s";
		if (!duration_read(command->timeout, strlen(command->timeout), &command->timeout_ns))
			abort();
	}
	if (!command->check)
		parse_servers(s);
	return verb;
}

/* What was typed says where to ask, with the options before the word. */
static void offer(const struct opt_asked *asked)
{
	static struct setup s;
	struct opt_state o;
	int id;

	opt_init(&o, &tool, asked->argc, asked->argv);
	while ((id = opt_next(&o)) != -1)
		take_option(&s, &o, id);
	parse_servers(&s);
	if (!s.command.addresses)
		return;
	client_init(&s.command.client, "*");
	link_init(&s.command.client.link, s.command.address, s.command.addresses);
	command_offer(&s.command, asked);
}

int main(int argc, char **argv)
{
	static struct setup s = { .command = { .wait_ns = UINT64_MAX, .conflict_status = EXIT_NO } };
	const struct verb *verb;

	hold_descriptors();
	init_if_first(argv);
	verb = parse(&s, argc, argv);
	check_output(&s, verb);
	client_init(&s.command.client, s.command.to ? s.command.to : "*");
	s.command.client.extends = s.command.patient;
	open_descriptors(&s, &s.command.client.link);
	diagnosis_schedule(&s.command, verb->run != command_wait && verb->run != command_wait_for);
	verb->run(&s.command);
	client_release(&s.command.client);
	buf_release(&s.servers);
	finish(EXIT_DONE);
}
