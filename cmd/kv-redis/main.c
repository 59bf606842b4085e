/* kv-redis: serves the replicated key-value store to Redis clients.  The options are here, and the rest in cmd/kv-redis. */
#include "lib/base/cli/duration.h"
#include "lib/base/err.h"
#include "lib/base/cli/opt.h"
#include "lib/base/cli/start.h"
#include "lib/base/os/headroom.h"
#include "lib/base/os/init.h"
#include "lib/base/os/log_queue.h"
#include "lib/base/os/memory_limit.h"
#include "lib/base/os/own.h"
#include "cmd/kv-redis/process/confinement.h"
#include "cmd/kv-redis/process/connector.h"
#include "cmd/kv-redis/server.h"
#include "cmd/kv-redis/process/stack.h"
#include "lib/client/servers.h"

enum option { OPT_LISTEN = 256, OPT_NO_SCRIPTS, OPT_ISOLATE, OPT_CHECK_ISOLATION };

static const uint64_t DEFAULT_TIMEOUT_NS = 5 * SECOND_NS;

static const struct opt options[] = {
	{ 's', "server", "ADDR", "connect to the cluster at unix:PATH or tcp:HOST:PORT; list several addresses with commas "
	  "(default: $FAULTLINE_SERVER)", OPT_TEXT, nullptr, nullptr },
	{ OPT_LISTEN, "listen", "ADDR", "accept Redis clients at unix:PATH or tcp:HOST:PORT; may be repeated (default: serve "
	  "one client on standard input and output)", OPT_TEXT, nullptr, nullptr },
	{ 't', "timeout", "T", "fail a command after T without a reply from the cluster (default: 5s)", OPT_TEXT, nullptr, nullptr },
	{ OPT_NO_SCRIPTS, "no-scripts", nullptr, "refuse EVAL, EVALSHA and SCRIPT; Lua scripts are for trusted clients only",
	  OPT_TEXT, nullptr, nullptr },
	{ OPT_ISOLATE, "isolate", nullptr, "give up all access to files, other processes and other sockets; needs Unix sockets "
	  "for --server and --listen", OPT_TEXT, nullptr, nullptr },
	{ OPT_CHECK_ISOLATION, "check-isolation", nullptr, "check that this system supports --isolate, and exit", OPT_TEXT, nullptr, nullptr },
};

static const struct opt_guess guesses[] = {
	{ "--port -p --bind --unixsocket --socket", "use --listen tcp:127.0.0.1:6379 or --listen unix:PATH" },
	{ "--requirepass --password --tls-port", "kv-redis has no passwords or TLS; put a TLS proxy in front of --listen" },
	{},
};

static const struct opt_tool tool = {
	.name = "kv-redis",
	.usage = "kv-redis [-s ADDR] [-t T] [--listen ADDR] [--no-scripts] [--isolate]",
	.purpose = "Serves the keys of raft-node or paxos-node to Redis clients.  Commands are linearizable, and take effect "
		   "exactly once across leader changes.",
	.options = options,
	.count = sizeof options / sizeof *options,
	.ending = "Exit status: 0 success; 2 usage error; 3 invalid input; 4 the cluster or the system failed.  "
		  "See kv-redis(1).",
	.guesses = guesses,
	.brief = {
		.summary = "Serve the keys of raft-node or paxos-node to Redis clients.",
		.examples = START_CLUSTER "\n"
			    "echo 'INCR visitors' | kv-redis -s unix:net  # run one command\n"
			    "kv-redis -s unix:net --listen unix:redis &  # for redis-cli -s redis",
		.options = "server listen timeout no-scripts",
	},
};

struct setup {
	struct buf servers;
	struct address address[SERVERS_MAX];
	size_t addresses;
	struct listeners listeners;
	uint64_t timeout_ns;            /* 0: not given */
	bool scripts_are_disabled;
	bool is_isolated;
};

[[noreturn]]
static void check_isolation(void)
{
	confinement_close_inherited();
	confinement_enter();
	finish(EXIT_DONE);
}

static void parse(struct setup *s, int argc, char **argv)
{
	struct opt_state o;
	int id;

	opt_init(&o, &tool, argc, argv);
	while ((id = opt_next(&o)) != -1) {
		if (id == 's')
			servers_add(&s->servers, o.argument);
		else if (id == 't')
			s->timeout_ns = duration_option(&o, MS_NS, UINT64_C(24) * 3600 * SECOND_NS);
		else if (id == OPT_NO_SCRIPTS)
			s->scripts_are_disabled = true;
		else if (id == OPT_ISOLATE)
			s->is_isolated = true;
		else if (id == OPT_CHECK_ISOLATION)
			check_isolation();
		else
			listeners_add(&s->listeners, o.argument);
	}
	if (o.operand < argc)
		die_usage("unexpected operand '%s': commands come from standard input or from --listen", argv[o.operand]);
	s->addresses = servers_parse(&s->servers, s->address);
	if (!s->addresses && !s->listeners.count)
		die_usage("--server - needs --listen: standard input and output cannot serve both the cluster and a client");
}

static void open_link(const struct setup *s, struct link *link)
{
	int in, out;

	if (s->addresses) {
		link_init(link, s->address, s->addresses);
		return;
	}
	must_own_stdio(&in, &out);
	link_init_given(link, in, out);
}

/* The connector starts first, so that it does not inherit the listeners. */
static void prepare_isolation(struct setup *s, struct link *link)
{
	if (s->addresses != 1 || !s->address->is_unix)
		die_usage("--isolate needs exactly one server, of the form unix:PATH");
	if (!s->listeners.count)
		die_usage("--isolate needs --listen unix:PATH");
	for (size_t i = 0; i < s->listeners.count; i++)
		if (!s->listeners.address[i].is_unix)
			die_usage("--listen '%s': must be unix:PATH with --isolate", s->listeners.address[i].text);
	confinement_close_inherited();
	connector_start(s->address);
	link->connect = connector_connect;
	listeners_open(&s->listeners);
}

static void serve(void *setup)
{
	static struct backend backend;
	struct setup *s = setup;
	uint64_t memory_bytes = memory_limit().bytes;   /* an isolated process cannot read it */

	client_init(&backend.client, "*");
	backend.client.extends = !s->timeout_ns;
	open_link(s, &backend.client.link);
	backend_init(&backend, s->servers.at, s->timeout_ns ? s->timeout_ns : DEFAULT_TIMEOUT_NS);
	if (s->is_isolated)
		prepare_isolation(s, &backend.client.link);
	log_queue_open();
	headroom_open(false);
	if (s->is_isolated)
		confinement_enter();
	redis_server_run(&backend, &s->listeners, s->scripts_are_disabled, memory_bytes);
}

int main(int argc, char **argv)
{
	static struct setup s;

	hold_descriptors();
	init_if_first(argv);
	parse(&s, argc, argv);
	stack_run(serve, &s);
}
