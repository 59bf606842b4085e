/* network: see network.h */
#include "cmd/netfault/network/network.h"
#include "cmd/netfault/kit/failure.h"
#include "lib/core/fault/kinds.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

enum { HOSTS_DELAY_NS = 1000000, STAND_INS = 64 };

/* --- Names --- */

/* Where there are groups, those here too that are in none are one for themselves. */
static void name_groups(struct network *r, struct fault_options *f)
{
	const struct net_options *o = r->options;
	size_t node = o->topology.nodes;
	bool some = o->topology.groups || o->topology.proxies;

	for (size_t i = 0; i < o->topology.peers; i++)
		some |= o->topology.peer[i].group;
	f->group = some ? r->group : NULL;
	for (size_t i = 0; o->topology.proxies && i < NET_TCPS_MAX; i++)
		r->group[o->topology.nodes + i] = o->topology.groups + 1 + i;
	for (size_t i = o->topology.groups; i--;)
		for (size_t left = o->topology.group[i].count; left--;)
			r->group[--node] = i + 1;
}

static void name_nodes(struct network *r, struct fault_options *f)
{
	const struct net_options *o = r->options;

	for (size_t i = 0; i < o->topology.nodes; i++)
		r->names[f->node_count++] = o->topology.node[i].name;
	for (size_t i = 0; i < o->topology.tcps; i++)
		r->names[f->node_count++] = o->topology.tcp[i].name;
	f->local_count = f->node_count;
	for (size_t i = 0; i < o->topology.peers; i++)
		r->names[f->node_count++] = o->topology.peer[i].name;
	/* The last, as the trace does not list it. */
	if (o->topology.proxies)
		r->names[f->node_count++] = "client";
	name_groups(r, f);
	for (size_t i = 0; i < o->topology.clients; i++)
		r->clients[f->clients_known_count++] = o->topology.client[i].name;
	for (size_t i = 0; i < SERVICES; i++)
		if (o->topology.services >> i & 1)
			r->clients[f->clients_known_count++] = service_name[i];
	if (!o->lockstep)
		f->nodes_max = net_nodes_max(o) + (o->topology.proxies ? NET_TCPS_MAX + 1 : 0) + NET_PEERS_MAX;
}

static bool known(const struct fault_options *f, const char *name)
{
	for (size_t i = 0; i < f->node_count; i++)
		if (!strcmp(f->nodes[i], name))
			return true;
	return false;
}

/* Adds the words of the faults as nodes: either the names, or the patterns and draws.  "client" is neither. */
static char *name_from_faults(struct network *r, struct fault_options *f, size_t most, bool stand_ins)
{
	size_t count = f->order_count;
	const struct fault_order *orders = r->replay ? trace_replay_orders(r->replay, &count) : f->orders;
	struct buf all = { 0 };

	for (size_t i = 0; stand_ins && i < STAND_INS; i++)
		buf_printf(&all, "?-%zu,", i);
	for (size_t i = 0; i < count; i++)
		buf_printf(&all, "%s,", orders[i].nodes ? orders[i].nodes : "");
	buf_putc(&all, '\0');
	for (char *name = strtok(all.at, ",|<>"); name && f->node_count < most; name = strtok(NULL, ",|<>"))
		if ((strpbrk(name, "*?") != NULL) == stand_ins && strcmp(name, "client") != 0 && !known(f, name))
			r->names[f->node_count++] = name;
	return all.at;
}

/* --- Beginning and end --- */

static struct trace *open_trace(const struct net_options *o, const struct fault_options *f)
{
	struct trace_header header = {
		.seed = f->seed, .lockstep = o->lockstep, .stalls = net_has_stalls(o), .short_delay = net_has_short_delay(o),
		.nodes = f->nodes, .node_count = f->node_count - o->topology.proxies,
		.command = o->topology.argv, .options = o->faults.given,
	};
	struct trace *trace = o->faults.trace ? trace_open(o->faults.trace, &header) : NULL;

	if (o->faults.trace && !trace)
		die(EXIT_SYSTEM, "cannot open '%s': %s", o->faults.trace, strerror(errno));
	return trace;
}

/*
 * The model checks the planned faults, and chooses the nemesis' kinds, by the nodes that it starts with.  A hub has none yet, so
 * stand-ins take their place meanwhile.  A pattern stands in for the nodes that will match it.
 */
static struct traffic *open_hub_traffic(struct network *r, struct traffic_options *t, size_t *bad, const char **why)
{
	char *stand_ins;
	struct traffic *traffic;

	r->awaited = t->fault.node_count;
	t->fault.nodes_max = FAULT_NODES_MAX;
	t->fault.late_nodes = true;
	stand_ins = name_from_faults(r, &t->fault, FAULT_NODES_MAX, true);
	traffic = traffic_new(t, bad, why);
	while (traffic && t->fault.node_count > r->awaited)
		traffic_remove_node(traffic, r->names[--t->fault.node_count]);
	free(stand_ins);
	return traffic;
}

static const char *explain_replay(const struct network *r, size_t bad, const char *why)
{
	size_t count;
	const struct fault_order *orders = trace_replay_orders(r->replay, &count);

	return r->options->topology.is_hub && bad < count && fault_is_of_node(orders[bad].kind) ? NET_NEEDS_PROCESS : why;
}

void network_open(struct network *r, const struct net_options *o, size_t bytes_max)
{
	struct traffic_options t = {
		.fault = o->faults.model, .cut_at_send = o->faults.cut_at_send, .replay = o->faults.replayed, .bytes_max = bytes_max,
		.delay_ns = o->virtual_time.hosts ? HOSTS_DELAY_NS : 0, .packets = o->virtual_time.hosts,
	};
	const char *why;
	size_t bad;

	*r = (struct network){ .options = o, .seed = o->faults.model.seed, .replay = o->faults.replayed };
	t.fault.nodes = r->names;
	t.fault.clients_known = r->clients;
	t.fault.server_first = o->topology.nodes;
	t.fault.server_count = o->topology.tcps;
	t.fault.clients |= !o->topology.nodes && !o->topology.peers && !o->topology.is_hub;
	t.fault.open = net_is_wire(o);
	t.fault.skew = o->lockstep;
	t.fault.disks = o->virtual_time.hosts;
	if (net_is_wire(o))
		r->wire_names = name_from_faults(r, &t.fault, FAULT_NODES_MAX, false);
	else
		name_nodes(r, &t.fault);
	if (o->topology.is_hub)
		r->wire_names = name_from_faults(r, &t.fault, NET_NODES_MAX, false);
	t.trace = r->trace = open_trace(o, &t.fault);
	if (o->faults.chain) {
		t.chain = r->chain = chain_new(&t.fault, o->faults.chain);
		t.fault.nemesis = 0;
	}
	r->traffic = o->topology.is_hub ? open_hub_traffic(r, &t, &bad, &why) : traffic_new(&t, &bad, &why);
	if (!r->traffic && !why)
		die(EXIT_SYSTEM, "no memory");
	if (!r->traffic && r->replay)
		die(EXIT_DATA, "%s: its fault %zu: %s", o->faults.replay, bad + 1, explain_replay(r, bad, why));
	if (!r->traffic && bad == t.fault.order_count)
		die(EXIT_USAGE, "%s", why);
	if (!r->traffic)
		net_wrong_order(&o->faults.place[bad], why);
}

static void tell_failure(struct network *r, int failed)
{
	if (!failed || r->failed)
		return;
	r->failed = true;
	failure_warn(FAILURE_SYSTEM, "", "cannot write '%s': %s", r->options->faults.trace, strerror(errno));
}

struct trace *network_trace(struct network *r)
{
	return r->trace ? traffic_trace(r->traffic) : NULL;
}

void network_flush(struct network *r)
{
	if (r->trace)
		tell_failure(r, trace_flush(r->trace));
}

enum exit_status network_close(struct network *r, uint64_t now_ns, enum exit_status status)
{
	traffic_close(r->traffic, now_ns);
	if (r->trace) {
		trace_end(r->trace, now_ns);
		tell_failure(r, trace_close(r->trace));
	}
	r->trace = NULL;
	free(r->chain);
	free(r->wire_names);
	return r->failed ? EXIT_SYSTEM : status;
}
