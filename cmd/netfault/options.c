/* options: see options.h */
#include "cmd/netfault/options.h"
#include "lib/base/cli/overwrite.h"
#include "lib/base/os/script.h"
#include "lib/base/path.h"
#include "lib/base/pattern.h"
#include "lib/base/os/address.h"
#include "cmd/netfault/maelstrom/service/service.h"
#include "cmd/netfault/realtime/ends/peer.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

void net_setup_init(struct net_setup *s)
{
	s->options = (struct net_options){
		.topology = { .node = s->node, .group = s->group, .client = s->client, .peer = s->peer, .tcp = s->tcp },
		.real_time.listen = s->listen,
		.drain_ms = 5000, .queue_bytes_max = 64 << 20, .until_ns = FAULT_NEVER, .virtual_time.look_ns = 10000,
		.faults.model = { .every_ns = UINT64_C(10000000000), .calm_ns = FAULT_NEVER },
	};
}

/* --- Names --- */

/* Returns what has the name already: "node", "peer", "group", "client" or "server".  Returns "" if the name is free. */
static const char *owner_of(const struct net_setup *s, const char *name)
{
	for (size_t i = 0; i < s->options.topology.nodes; i++)
		if (!strcmp(s->node[i].name, name))
			return "node";
	for (size_t i = 0; i < s->options.topology.peers; i++)
		if (!strcmp(s->peer[i].name, name))
			return s->peer[i].group ? "group" : "peer";
	for (size_t i = 0; i < s->options.topology.groups; i++)
		if (!strcmp(s->group[i].name, name))
			return "group";
	for (size_t i = 0; i < s->options.topology.clients; i++)
		if (!strcmp(s->client[i].name, name))
			return "client";
	for (size_t i = 0; i < s->options.topology.tcps; i++)
		if (!strcmp(s->tcp[i].name, name))
			return "server";
	return "";
}

/* A name that is right, and nobody's yet. */
static char *new_name(const struct net_setup *s, const struct opt_state *o, const char *text, size_t len)
{
	char *name = strndup(text, len);
	const char *why;

	if (!name)
		die(EXIT_SYSTEM, "no memory");
	why = wire_name_wrong(name);
	/* A resolver ignores case, and takes digits and dots for an address. modes_check refuses --tcp. */
	if (s->options.virtual_time.hosts && strcmp(o->given, "--tcp") != 0 &&
	    (pattern_matches("^localhost$|^[^a-z]|[^-a-z0-9_.]", name) || len > 63))
		why = "a host name has up to 63 of a-z 0-9 - _ ., starts with a letter, and is not localhost";
	if (why)
		die_usage("%s '%s': %s", o->given, o->argument, why);
	if (*owner_of(s, name))
		die_usage("%s '%s': there is a %s '%s' already", o->given, o->argument, owner_of(s, name), name);
	return name;
}

/* Returns the TEXT of NAME=TEXT.  The error messages call the whole argument `form`, and the text `what`. */
static const char *split(struct net_setup *s, const struct opt_state *o, const char *form, const char *what,
			 char **name)
{
	const char *equals = strchr(o->argument, '=');

	if (!equals)
		die_usage("%s '%s': must be %s", o->given, o->argument, form);
	if (!equals[1])
		die_usage("%s '%s': the %s is empty", o->given, o->argument, what);
	*name = new_name(s, o, o->argument, (size_t)(equals - o->argument));
	return equals + 1;
}

static bool is_service(const char *name)
{
	for (size_t i = 0; i < SERVICES; i++)
		if (!strcmp(service_name[i], name))
			return true;
	return false;
}

/* --- Options --- */

/* The nodes of groups stay the last ones. */
static void add_node(struct net_setup *s, const struct opt_state *o, char *name, const char *command)
{
	struct net_node *at = &s->node[s->single];

	if (s->options.topology.nodes == NET_NODES_MAX)
		die_usage("%s '%s': more than %d nodes", o->given, o->argument, NET_NODES_MAX);
	memmove(at + 1, at, (s->options.topology.nodes++ - s->single++) * sizeof(*at));
	*at = (struct net_node){ .name = name, .command = command };
}

/* NAME.1 to NAME.COUNT, which run the command; NULL: that behind `--`. */
static void add_group(struct net_setup *s, const struct opt_state *o, char *name, const char *count_text, const char *command)
{
	struct opt_state of_count = { .given = o->given, .argument = count_text };
	char node[2 * WIRE_NAME_BYTES_MAX];
	size_t count = opt_number(&of_count, 1, NET_NODES_MAX);

	if (count > NET_NODES_MAX - s->options.topology.nodes)
		die_usage("%s '%s': more than %d nodes", o->given, o->argument, NET_NODES_MAX);
	for (size_t i = 1; i <= count; i++) {
		int len = snprintf(node, sizeof(node), "%s.%zu", name, i);

		s->node[s->options.topology.nodes].name = new_name(s, o, node, (size_t)len);
		s->node[s->options.topology.nodes++].command = command;
	}
	s->group[s->options.topology.groups++] = (struct net_group){ .name = name, .count = count };
}

/* A single word must start with a letter, so that a mistyped count is not a name. */
static void add_named_nodes(struct net_setup *s, const struct opt_state *o)
{
	char *rest = opt_list_trim(o->argument);

	if (!strchr(rest, ',') && !isalpha((unsigned char)*rest))
		die_usage("%s '%s': must be a count, NAME,NAME,... or NAME=COMMAND", o->given, o->argument);
	for (const char *name; (name = strsep(&rest, ","));) {
		if (net_id_wrong(name))
			die_usage("%s '%s': '%s': %s", o->given, o->argument, name, net_id_wrong(name));
		add_node(s, o, new_name(s, o, name, strlen(name)), NULL);
	}
}

/* COUNT, NAME,NAME,... or NAME=COMMAND. */
void net_setup_nodes(struct net_setup *s, const struct opt_state *o)
{
	char *name, number[32];
	const char *command;

	if (!o->argument[strspn(o->argument, "0123456789")]) {
		for (size_t i = 0, count = opt_number(o, 1, NET_NODES_MAX); i < count; i++) {
			int len = snprintf(number, sizeof(number), "n%zu", i + !s->options.cluster.maelstrom);

			add_node(s, o, new_name(s, o, number, (size_t)len), NULL);
		}
		return;
	}
	if (!strchr(o->argument, '=')) {
		add_named_nodes(s, o);
		return;
	}
	command = split(s, o, "NAME=COMMAND", "command", &name);
	/* One that has the name of a service is asked for that, and knows nothing of the others. */
	if (s->options.cluster.maelstrom && is_service(name))
		add_group(s, o, name, "1", command);
	else
		add_node(s, o, name, command);
}

void net_setup_peer(struct net_setup *s, const struct opt_state *o)
{
	struct address address;
	char *name;
	const char *why, *text = split(s, o, "NAME=ADDR", "address", &name);

	if (s->options.topology.peers == NET_PEERS_MAX)
		die_usage("%s '%s': more than %d peers", o->given, o->argument, NET_PEERS_MAX);
	if (address_parse_tls(&address, text, &why))
		die_usage("%s '%s': %s", o->given, o->argument, why);
	s->peer[s->options.topology.peers++] = (struct net_peer){ .name = name, .address = text };
}

/* NAME=COUNT, `NAME=COUNT COMMAND`, or NAME=ADDR[,ADDR...]. */
void net_setup_group(struct net_setup *s, const struct opt_state *o)
{
	char *name;
	const char *why, *text = split(s, o, "NAME=COUNT or NAME=ADDR[,ADDR...]", "group", &name);
	size_t digits = strspn(text, "0123456789");

	if (!text[digits] || (digits && text[digits] == ' ')) {
		char *count = strndup(text, digits);

		add_group(s, o, name, count, text[digits] ? text + digits + 1 : NULL);
		free(count);
		return;
	}
	if (s->options.topology.peers == NET_PEERS_MAX)
		die_usage("%s '%s': more than %d peers and groups", o->given, o->argument, NET_PEERS_MAX);
	why = address_list_wrong(text);
	if (why)
		die_usage("%s '%s': %s", o->given, o->argument, why);
	s->peer[s->options.topology.peers++] = (struct net_peer){ .name = name, .address = text, .group = true };
}

void net_setup_client(struct net_setup *s, const struct opt_state *o)
{
	char *name;
	const char *command = split(s, o, "NAME=COMMAND", "command", &name);

	if (s->options.topology.clients == NET_PROCESSES_MAX)
		die_usage("%s '%s': more than %d clients", o->given, o->argument, NET_PROCESSES_MAX);
	s->client[s->options.topology.clients++] = (struct net_node){ .name = name, .command = command };
}

void net_setup_ready(struct net_setup *s)
{
	static char name[] = "ready";
	const char *command = s->options.virtual_time.ready;

	if (!command)
		return;
	if (!*command)
		die_usage("--ready '': the command is empty");
	if (*owner_of(s, name))
		die_usage("--ready runs on a host named '%s': give the %s another name", name, owner_of(s, name));
	if (s->options.topology.clients == NET_PROCESSES_MAX)
		die_usage("--ready '%s': more than %d clients", command, NET_PROCESSES_MAX);
	s->client[s->options.topology.clients++] = (struct net_node){ .name = name, .command = command };
}

/* [NAME=]LISTEN=SERVER; LISTEN may be a port of this machine alone. */
void net_setup_tcp(struct net_setup *s, const struct opt_state *o)
{
	const char *server = strrchr(o->argument, '='), *listen = o->argument, *equals;
	struct net_tcp *t = &s->tcp[s->options.topology.tcps];

	if (!server || server == o->argument || !server[1])
		die_usage("%s '%s': must be PORT=HOST:PORT or NAME=PORT=HOST:PORT", o->given, o->argument);
	if (s->options.topology.tcps == NET_TCPS_MAX)
		die_usage("%s '%s': more than %d servers", o->given, o->argument, NET_TCPS_MAX);
	equals = memchr(listen, '=', (size_t)(server - listen));
	if (!equals && strcspn(listen, "/[") < (size_t)(server - listen)) {
		struct buf word = { 0 };

		buf_put_shell_word(&word, o->argument);
		die_usage("%s '%s': give it a name, as in NAME=%.*s", o->given, o->argument, (int)word.len - 1, word.at + 1);
	}
	t->name = new_name(s, o, listen, (size_t)((equals ? equals : server) - listen));
	listen = equals ? equals + 1 : listen;
	t->listen = must_strdup(listen);
	t->listen[server - listen] = '\0';
	t->server = server + 1;
	s->options.topology.tcps++;
	s->options.topology.proxies = true;
}

void net_setup_service(struct net_setup *s, const struct opt_state *o)
{
	char *list = must_strdup(o->argument);

	for (char *name = strtok(list, ","); name; name = strtok(NULL, ","))
		s->options.topology.services |= 1U << opt_choice(o, "service", name, service_name);
	free(list);
}

void net_setup_rights(struct net_setup *s, const char *path)
{
	const char *fault = rules_load(&s->options.real_time.rules, path);

	if (fault)
		die(EXIT_USAGE, "%s", fault);
	s->options.real_time.rights = path;
}

void net_setup_listen(struct net_setup *s, const struct opt_state *o, enum access access)
{
	if (s->options.real_time.listens == NET_LISTENS_MAX)
		die_usage("%s '%s': more than %d addresses", o->given, o->argument, NET_LISTENS_MAX);
	s->listen[s->options.real_time.listens++] = (struct net_listen){ .address = o->argument, .access = access };
}

void net_setup_hub(struct net_setup *s)
{
	struct net_options *o = &s->options;
	const bool can_be_hub = net_is_wire(o) && !o->topology.argv && !o->lockstep && !s->workload.workload;

	for (size_t i = 0; i < o->real_time.listens; i++)
		o->topology.is_hub |= s->listen[i].access == ACCESS_ALL && can_be_hub;
}

void net_setup_relay(struct net_setup *s, const struct opt_state *o)
{
	static const char separator[] = "=unix:";
	char *address = must_strdup(o->argument), *rest = strstr(address, separator);

	if (!rest || !rest[strlen(separator)])
		die_usage("%s '%s': must be ADDR=unix:PATH", o->given, o->argument);
	*rest = '\0';
	net_setup_listen(s, &(struct opt_state){ .given = o->given, .argument = address }, ACCESS_CLIENTS);
	s->listen[s->options.real_time.listens - 1].relay = rest + strlen(separator);
}

void net_setup_background(struct net_setup *s, const struct opt_state *o)
{
	struct net_real_time *real_time = &s->options.real_time;

	if (!*o->argument)
		die_usage("%s '': the command is empty", o->given);
	if (real_time->backgrounds == NET_BACKGROUNDS_MAX)
		die_usage("%s '%s': more than %d commands", o->given, o->argument, NET_BACKGROUNDS_MAX);
	real_time->background[real_time->backgrounds++] = o->argument;
}

/* --- All together --- */

static void check_members(const struct net_setup *s)
{
	char *list = s->options.topology.members ? must_strdup(s->options.topology.members) : NULL, *rest = list;

	for (const char *name; (name = strsep(&rest, ","));)
		if (strcmp(owner_of(s, name), "node") != 0 && strcmp(owner_of(s, name), "peer") != 0)
			die_usage("--members '%s': there is no node '%s'", s->options.topology.members, name);
	free(list);
}

static void check_peers(const struct net_setup *s)
{
	for (const struct net_peer *p = s->peer; p < s->peer + s->options.topology.peers; p++) {
		const char *why = peers_obstacle(p, &s->options);

		if (why)
			die_usage("--peer '%s=%s': %s", p->name, p->address, why);
	}
}

static void check_commands(const struct net_setup *s)
{
	size_t plain = 0;

	for (size_t i = 0; i < s->options.topology.nodes; i++)
		plain += !s->node[i].command;
	if (plain && !s->options.topology.argv && s->options.topology.groups)
		die_usage("--group: the nodes have no command: add -- COMMAND");
	if (plain && !s->options.topology.argv)
		die_usage("-n: the nodes have no command: add -- COMMAND");
	if (!plain && s->options.topology.argv)
		die_usage("'%s': a COMMAND is for -n COUNT", s->options.topology.argv[0]);
}

/* With --maelstrom all services are there, but those whose names others have. */
static void check_services(struct net_setup *s)
{
	for (size_t i = 0; i < SERVICES; i++) {
		const char *name = service_name[i];
		bool taken = *owner_of(s, name);

		if (taken && s->options.topology.services >> i & 1)
			die_usage("--service '%s': another has that name", name);
		if (s->options.cluster.maelstrom && !taken)
			s->options.topology.services |= 1U << i;
	}
	s->options.cluster.no_hints |= s->options.cluster.maelstrom;
}

void net_setup_check(struct net_setup *s)
{
	/* Virtual time opens no sockets. modes_check has warned about --tcp. */
	if (s->options.lockstep) {
		s->options.topology.tcps = 0;
		s->options.topology.proxies = false;
	}
	check_services(s);
	check_members(s);
	check_peers(s);
	check_commands(s);
	if (s->plan_is_stdin && net_is_wire(&s->options))
		die_usage("--plan '-': without nodes, standard input carries the messages");
	if (s->options.faults.replay && !strcmp(s->options.faults.replay, "-") && net_is_wire(&s->options))
		die_usage("--replay '-': without nodes, standard input carries the messages");
	net_setup_check_faults(s);
}

/* A node's command need not name the files of its data directory. */
static bool belongs_to_store(const char *path)
{
	char start[64];
	struct stat st;

	return !stat(path, &st) && S_ISREG(st.st_mode) && script_read(path, start, sizeof(start)) &&
	       pattern_matches("^[0-9a-f]{8} \\{\"(log|last_included_index|first)\":", start);
}

/* The plans and the replayed trace have been read by now.  virtual_run checks standard input in virtual time. */
void net_setup_check_files(const struct net_setup *s)
{
	static const char start[] = "{\"trace\":";
	const struct net_options *o = &s->options;
	const char *trace = o->faults.trace, *removed = o->real_time.await_rights;

	overwrite_refuse(trace, trace, o->lockstep ? NULL : "-");
	if (trace && belongs_to_store(trace))
		overwrite_refuse(trace, trace, trace);
	overwrite_refuse(trace, trace, o->real_time.rights);
	overwrite_refuse(removed, removed, o->real_time.rights);
	for (enum net_tls_file f = 0; f < NET_TLS_FILES; f++) {
		overwrite_refuse(trace, trace, o->real_time.tls.path[f]);
		overwrite_refuse(removed, removed, o->real_time.tls.path[f]);
	}
	for (size_t i = 0; trace && i < o->topology.nodes + o->topology.clients; i++) {
		char **argv = net_process(o, i)->command || o->topology.argv ? net_argv(o, net_process(o, i)) : NULL;

		for (char **word = argv; word && *word; word++)
			overwrite_refuse_named(trace, trace, start, *word);
		if (argv)
			net_argv_free(argv);
	}
	for (size_t i = 0; i < o->real_time.backgrounds; i++)
		overwrite_refuse_named(trace, trace, start, o->real_time.background[i]);
	/* For the judge, `trace` names the copy in the run's directory. */
	if (trace && strcmp(path_name(trace), "trace") != 0)
		overwrite_refuse_named(trace, trace, start, o->trial.judge);
}
