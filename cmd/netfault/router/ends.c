/* ends: see ends.h */
#include "cmd/netfault/router/ends.h"
#include "cmd/netfault/kit/message.h"

#include <assert.h>
#include <stdio.h>
#include <sys/random.h>

/* --- Nodes and peers --- */

/* Natural order: n2 sorts before n10. */
static int natural(const char *a, const char *b)
{
	static const char digits[] = "0123456789";

	while (*a && *b) {
		size_t in_a = strspn(a, digits), in_b = strspn(b, digits);

		if (!in_a || !in_b) {
			if (*a != *b)
				return (unsigned char)*a < (unsigned char)*b ? -1 : 1;
			a++;
			b++;
			continue;
		}
		for (; in_a > in_b && *a == '0'; in_a--)
			a++;
		for (; in_b > in_a && *b == '0'; in_b--)
			b++;
		if (in_a != in_b)
			return in_a < in_b ? -1 : 1;
		if (memcmp(a, b, in_a))
			return memcmp(a, b, in_a);
		a += in_a;
		b += in_b;
	}
	return *a ? 1 : *b ? -1 : 0;
}

static int by_name(const void *a, const void *b)
{
	const char *of_a = (*(struct router_end *const *)a)->name, *of_b = (*(struct router_end *const *)b)->name;
	int order = natural(of_a, of_b);

	return order ? order : strcmp(of_a, of_b);      /* n1 and n01 */
}

/* Sorts the nodes, and decides what "*" means. If all nodes are in one group, it means that group. */
static void nodes_changed(struct ends *ends)
{
	size_t groups = ends->run->options->topology.groups;
	bool others;

	if (ends->run->options->topology.is_hub)
		ends->single.count = ends->nodes;
	others = ends->single.count;
	/* Sorting makes all hosts send the same node_ids, whatever the order of their options. */
	if (ends->nodes > ends->here)
		qsort(ends->listed, ends->nodes, sizeof(struct router_end *), by_name);
	ends->any = groups ? &ends->group[0].end : nullptr;
	for (size_t i = ends->here; i < ends->nodes; i++) {
		others |= !ends->node[i]->is_group;
		groups += ends->node[i]->is_group;
		if (ends->node[i]->is_group)
			ends->any = ends->node[i];
	}
	ends->unclear = !others && groups > 1;
	if (others || groups > 1)
		ends->any = nullptr;
}

/* Local nodes are added in the order of their groups, after those that are in no group. */
static struct router_group *group_of(struct ends *ends, const struct router_end *e)
{
	struct router_end **at = &ends->node[ends->nodes];
	size_t i = ends->run->options->topology.groups;

	if (e->is_group)
		return nullptr;
	if (e->role != ROUTER_NODE)
		return &ends->single;
	while (i && at < ends->group[i - 1].node)
		i--;
	return i ? &ends->group[i - 1] : &ends->single;
}

char *ends_label(const char *what, const char *name)
{
	char *label;

	if (asprintf(&label, "%s '%s'", what, name) < 0)
		die_of_memory(strlen(name));
	return label;
}

/* False: there are too many names. */
static bool add(struct ends *ends, struct router_end *e)
{
	const bool is_hub = ends->run->options->topology.is_hub;

	if (!names_put(&ends->names, e->name, strlen(e->name), e))
		return false;
	e->in = group_of(ends, e);
	e->access = is_hub ? ACCESS_ALL : e->role == ROUTER_PEER ? ACCESS_PEERS : ACCESS_NONE;
	e->label = ends_label(e->role == ROUTER_NODE || is_hub ? "node" : e->is_group ? "group" : "peer", e->name);
	ends->node[ends->nodes] = ends->listed[ends->nodes] = e;
	ends->nodes++;
	return true;
}

/* Builds the node_ids for init. If --members names no node of the group, all its nodes are members. */
static void list_members(struct ends *ends, struct router_group *g)
{
	bool none = true;

	for (size_t i = 0; i < ends->nodes; i++)
		none &= ends->node[i]->in != g || ends->node[i]->outside;
	buf_putc(&g->members, '[');
	for (size_t i = 0; i < ends->nodes; i++) {
		struct router_end *e = ends->listed[i];

		e->outside &= !none || e->in != g;
		if (e->in == g && !e->outside)
			message_put_name(&g->members, e->name);
	}
	buf_putc(&g->members, ']');
}

/* The node has just been appended, and moves before the peers. */
static void place_late_node(struct ends *ends, struct router_end *e)
{
	memmove(ends->node + ends->here + 1, ends->node + ends->here, (ends->nodes - 1 - ends->here) * sizeof(struct router_end *));
	e->index = ends->here++;
	ends->node[e->index] = e;
	e->outside = true;
	ends->single.count++;
	nodes_changed(ends);
	if (!traffic_add_node(ends->network->traffic, e->name, fault_net_add_local))
		assert(!"there was room for it");
}

void ends_add(struct ends *ends, struct router_end *e)
{
	const struct net_options *o = ends->run->options;

	e->outside = !net_is_member(o, e->name);
	if (!add(ends, e))
		die(EXIT_USAGE, "'%s' cannot be the name of a node", e->name);
	if (e->role == ROUTER_NODE && ends->here >= o->topology.nodes) {
		place_late_node(ends, e);
		return;
	}
	if (e->role == ROUTER_NODE) {
		e->index = ends->here++;
		assert(ends->node[e->index] == e);
	}
	if (ends->nodes < o->topology.nodes + o->topology.peers)
		return;
	nodes_changed(ends);
	list_members(ends, &ends->single);
	for (size_t i = 0; i < o->topology.groups; i++)
		list_members(ends, &ends->group[i]);
}

bool ends_add_peer(struct ends *ends, struct router_end *e)
{
	if (!add(ends, e))
		return false;
	nodes_changed(ends);
	/* The traffic has room for NET_PEERS_MAX peers.  In a hub, it already has the nodes that a planned fault names. */
	if (!traffic_add_node(ends->network->traffic, e->name, fault_net_add))
		assert(ends->run->options->topology.is_hub);
	return true;
}

void ends_trace_change(const struct ends *ends, const char *name, bool is_removed)
{
	if (!ends->network->trace)
		return;
	run_update_clock(ends->run);
	trace_peer(network_trace(ends->network), ends->run->now_ns, name, is_removed);
}

void ends_keep_own_name(struct ends *ends, struct router_end *e)
{
	names_forget(&ends->names, e, 0);
	if (!names_put(&ends->names, e->name, strlen(e->name), e))
		assert(!"there was room for it");
}

static void remove_from(struct router_end **list, size_t count, const struct router_end *e)
{
	for (size_t i = 0, kept = 0; i < count; i++)
		if (list[i] != e)
			list[kept++] = list[i];
}

void ends_remove_peer(struct ends *ends, struct router_end *e)
{
	remove_from(ends->node, ends->nodes, e);
	remove_from(ends->listed, ends->nodes, e);
	ends->nodes--;
	nodes_changed(ends);
	names_forget(&ends->names, e, 0);
	names_drop(&ends->names, e->name, strlen(e->name));
	traffic_remove_node(ends->network->traffic, e->name);
}

/* --- Proxies --- */

bool ends_add_proxy(struct ends *ends, struct router_proxy *proxy)
{
	assert(ends->proxies < NET_TCPS_MAX);
	if (!names_put(&ends->names, proxy->end.name, strlen(proxy->end.name), &proxy->end))
		return false;
	ends->proxy[ends->proxies++] = proxy;
	return true;
}

void ends_remove_proxy(struct ends *ends, const struct router_proxy *proxy)
{
	size_t kept = 0;

	traffic_remove_node(ends->network->traffic, proxy->end.name);
	names_drop(&ends->names, proxy->end.name, strlen(proxy->end.name));
	for (size_t i = 0; i < ends->proxies; i++)
		if (ends->proxy[i] != proxy)
			ends->proxy[kept++] = ends->proxy[i];
	ends->proxies = kept;
}

/* --- Opening and closing --- */

/* A group receives no line itself, but it is the sender of a line that has its name as src. */
static void open_groups(struct ends *ends)
{
	static const struct end_ops no_ops;
	const struct net_options *o = ends->run->options;
	struct router_end **node = ends->node + o->topology.nodes;

	ends->group = must_calloc(o->topology.groups + 1, sizeof(*ends->group));
	for (size_t i = o->topology.groups; i--;) {
		struct router_group *g = &ends->group[i];

		g->end = (struct router_end){ .ops = &no_ops, .role = ROUTER_GROUP, .name = o->topology.group[i].name, .is_group = true };
		g->end.stands_for = g;
		g->count = o->topology.group[i].count;
		g->node = node -= g->count;
		if (!names_put(&ends->names, g->end.name, strlen(g->end.name), &g->end))
			die(EXIT_USAGE, "'%s' cannot be the name of a group", g->end.name);
	}
	ends->single = (struct router_group){ .node = ends->node, .count = (size_t)(node - ends->node) };
}

void ends_open(struct ends *ends, struct run *run, struct network *network)
{
	uint64_t seed = network->seed;

	*ends = (struct ends){ .run = run, .network = network };
	/* A random seed keeps clients from choosing colliding names. If getrandom fails, the run's seed will do. */
	(void)!getrandom(&seed, sizeof(seed), GRND_NONBLOCK);
	names_init(&ends->names, seed);
	open_groups(ends);
}

void ends_close(struct ends *ends)
{
	for (size_t i = 0; i < ends->nodes; i++) {
		assert(ends_find(ends, wire_text_of(ends->node[i]->name)) == ends->node[i]);
		free(ends->node[i]->label);
	}
	names_release(&ends->names);
	buf_release(&ends->single.members);
	buf_release(&ends->single.refusal);
	for (size_t i = 0; i < ends->run->options->topology.groups; i++) {
		buf_release(&ends->group[i].members);
		buf_release(&ends->group[i].refusal);
	}
	free(ends->group);
}
