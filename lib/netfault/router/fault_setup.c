/* fault_setup: see fault_setup.h */
#include "lib/netfault/router/fault_setup.h"
#include "lib/netfault/failure.h"
#include "lib/netfault/options.h"
#include "lib/netfault/maelstrom/service/service.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

enum { HOSTS_DELAY_NS = 1000000 };

/* --- Names --- */

/* Where there are groups, those here too that are in none are one for themselves. */
static void name_groups(struct fault_setup *r)
{
	const struct net_options *o = r->options;
	size_t node = o->nodes;
	bool some = o->groups || o->proxies;

	for (size_t i = 0; i < o->peers; i++)
		some |= o->peer[i].group;
	r->group = some ? must_calloc(o->nodes + NET_TCPS_MAX, sizeof(*r->group)) : NULL;
	for (size_t i = 0; r->group && i < NET_TCPS_MAX; i++)
		r->group[o->nodes + i] = o->groups + 1 + i;
	for (size_t i = o->groups; r->group && i--;)
		for (size_t left = o->group[i].count; left--;)
			r->group[--node] = i + 1;
}

static void name_nodes(struct fault_setup *r)
{
	const struct net_options *o = r->options;

	r->names = must_calloc(o->nodes + o->tcps + 1 + o->peers + 1, sizeof(*r->names));
	for (size_t i = 0; i < o->nodes; i++)
		r->names[r->count++] = o->node[i].name;
	for (size_t i = 0; i < o->tcps; i++)
		r->names[r->count++] = o->tcp[i].name;
	for (size_t i = 0; i < o->peers; i++)
		r->names[r->count++] = o->peer[i].name;
	/* The last, as the trace does not list it. */
	if (o->proxies)
		r->names[r->count++] = "client";
	r->local = o->nodes + o->tcps;
	name_groups(r);
	r->clients = must_calloc(o->clients + SERVICES, sizeof(*r->clients));
	for (size_t i = 0; i < o->clients; i++)
		r->clients[r->client_count++] = o->client[i].name;
	for (size_t i = 0; i < SERVICES; i++)
		if (o->services >> i & 1)
			r->clients[r->client_count++] = service_name[i];
}

static bool known(const struct fault_setup *r, const char *name)
{
	for (size_t i = 0; i < r->count; i++)
		if (!strcmp(r->names[i], name))
			return true;
	return false;
}

/* A wire has the nodes that its faults name.  Patterns, draws and "client" are not names. */
static void name_of_wire(struct fault_setup *r, const struct fault_order *orders, size_t count)
{
	struct buf all = { 0 };

	for (size_t i = 0; i < count; i++)
		buf_printf(&all, "%s,", orders[i].nodes ? orders[i].nodes : "");
	buf_putc(&all, '\0');
	r->wire_names = all.at;
	r->names = must_calloc(least(all.len, FAULT_NODES_MAX) + 1, sizeof(*r->names));
	for (char *name = strtok(all.at, ",|<>"); name && r->count < FAULT_NODES_MAX; name = strtok(NULL, ",|<>"))
		if (!strpbrk(name, "*?") && strcmp(name, "client") != 0 && !known(r, name))
			r->names[r->count++] = name;
}

/* --- Beginning and end --- */

static void open_trace(struct fault_setup *r)
{
	const struct net_options *o = r->options;
	struct trace_header header = {
		.seed = r->seed, .lockstep = o->lockstep, .nodes = r->names, .node_count = r->count - o->proxies,
		.command = o->argv, .options = o->given,
	};

	if (!o->trace)
		return;
	r->trace = trace_open(o->trace, &header);
	if (!r->trace)
		die(EXIT_SYSTEM, "cannot open '%s': %s", o->trace, strerror(errno));
}

void fault_setup_open(struct fault_setup *r, const struct net_options *o, size_t bytes_max)
{
	bool wire = net_is_wire(o);
	const struct fault_order *orders = o->fault.orders;
	size_t count = o->fault.order_count;
	struct traffic_options t = { .fault = o->fault, .cut_at_send = o->cut_at_send, .bytes_max = bytes_max };
	const char *why;
	size_t bad;

	*r = (struct fault_setup){ .options = o, .seed = o->fault.seed, .replay = o->replayed };
	if (r->replay)
		orders = trace_replay_orders(r->replay, &count);
	if (wire)
		name_of_wire(r, orders, count);
	else
		name_nodes(r);
	open_trace(r);
	t.fault.nodes = r->names;
	t.fault.node_count = r->count;
	t.fault.local_count = r->local;
	t.fault.group = r->group;
	t.fault.server_first = o->nodes;
	t.fault.server_count = o->tcps;
	if (!wire && !o->lockstep)
		t.fault.nodes_max = o->nodes + (o->proxies ? NET_TCPS_MAX + 1 : 0) + NET_PEERS_MAX;
	t.fault.clients = o->fault.clients || (!o->nodes && !o->peers);
	t.fault.open = wire;
	t.fault.skew = o->lockstep;
	t.delay_ns = o->hosts ? HOSTS_DELAY_NS : 0;
	t.trace = r->trace;
	t.replay = r->replay;
	t.fault.clients_known = r->clients;
	t.fault.clients_known_count = r->client_count;
	if (o->chain) {
		t.chain = r->chain = chain_new(&t.fault, o->chain);
		t.fault.nemesis = 0;
	}
	r->traffic = traffic_new(&t, &bad, &why);
	if (!r->traffic && !why)
		die(EXIT_SYSTEM, "no memory");
	if (!r->traffic && r->replay)
		die(EXIT_DATA, "%s: its fault %zu: %s", o->replay, bad + 1, why);
	if (!r->traffic)
		net_wrong_order(&o->place[bad], why);
}

static void tell_failure(struct fault_setup *r, int failed)
{
	if (!failed || r->failed)
		return;
	r->failed = true;
	failure_warn(FAILURE_SYSTEM, "", "cannot write '%s': %s", r->options->trace, strerror(errno));
}

void fault_setup_flush(struct fault_setup *r)
{
	if (r->trace)
		tell_failure(r, trace_flush(r->trace));
}

enum exit_status fault_setup_close(struct fault_setup *r, uint64_t now_ns, enum exit_status status)
{
	struct trace *trace = traffic_trace(r->traffic);

	if (trace) {
		traffic_end(r->traffic, now_ns);
		trace_end(trace, now_ns);
		tell_failure(r, trace_close(trace));
	}
	r->trace = NULL;
	traffic_free(r->traffic);
	free(r->chain);
	free(r->names);
	free(r->group);
	free(r->clients);
	free(r->wire_names);
	return r->failed ? EXIT_SYSTEM : status;
}
