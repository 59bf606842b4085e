/* links: see links.h. */
#include "cmd/spacetime/player/links.h"
#include "lib/base/err.h"
#include "lib/core/fault/inside.h"

#include <stdlib.h>

/* --- The links of one fault --- */

/* Returns a network with only this partition or isolation, or nullptr if the order is invalid.  `names` must outlive it. */
static struct fault_net *build_network(const struct derivation *nodes, const struct fault_order *order, const char **names)
{
	struct fault_options options = { .nodes = names, .node_count = nodes->names.count, .calm_ns = FAULT_NEVER };
	size_t count = 0, bad;
	struct fault_net *net;
	struct fault_out out;
	const char *why;

	for (; count < options.node_count; count++)
		names[count] = nodes->node[count]->name;
	for (const char *rest = order->nodes; *rest; rest += strspn(rest, ",|")) {
		struct wire_text name = { rest, strcspn(rest, ",|") };

		if (!derive_find_node(nodes, name))
			names[count++] = scene_excerpt(nodes->scene, name, WIRE_NAME_BYTES_MAX);
		rest += name.len;
	}
	if (count > FAULT_NODES_MAX)
		return nullptr;
	options.clients_known = names + options.node_count;
	options.clients_known_count = count - options.node_count;
	net = fault_net_new(&options, &bad, &why);
	if (net && fault_net_order(net, 0, order, &out)) {
		fault_net_free(net);
		return nullptr;
	}
	return net;
}

/* With --tcp, the name "client" stands for all connections. */
static int find_end(const struct fault_net *net, const struct lane *lane)
{
	int end = fault_net_end(net, lane->name, lane->name_len);

	return end >= 0 || lane->kind == LANE_NODE ? end : fault_net_end(net, "client", strlen("client"));
}

static void add_cut_links(const struct spacetime *model, const struct derivation *nodes, const struct fault_order *order,
			  struct link_set *links)
{
	const char **names = must_calloc(nodes->names.count + strlen(order->nodes) + 1, sizeof *names);
	struct fault_net *net = build_network(nodes, order, names);
	int end[SCENE_PROCESSES_MAX], count = model->lanes;

	if (net) {
		for (int i = 0; i < count; i++)
			end[i] = find_end(net, &model->lane[i]);
		for (int from = 0; from < count; from++)
			for (int to = 0; to < count; to++)
				links->row[from] |= (uint64_t)fault_net_cut(net, end[from], end[to]) << to;
		fault_net_free(net);
	}
	free(names);
}

static void add_matching_links(const struct spacetime *model, const struct fault_order *order, struct link_set *links)
{
	struct fault_pattern pattern = { .open = false };

	if (!fault_pattern_read(&pattern, order->nodes))
		return;
	for (int from = 0; from < model->lanes; from++) {
		for (int to = 0; to < model->lanes; to++) {
			const struct lane *a = &model->lane[from], *b = &model->lane[to];

			if (a != b && fault_pattern_matches(&pattern, a->name, a->name_len, a->kind == LANE_NODE, b->name, b->name_len,
							    b->kind == LANE_NODE))
				links->row[from] |= UINT64_C(1) << to;
		}
	}
}

void link_set_find(struct link_set *set, const struct fault_order *order, const struct spacetime *model, const struct derivation *nodes)
{
	*set = (struct link_set){ .is_cut = order->kind != FAULT_ORDER_LINK || order->settings.loss.p >= 1 };
	if (!order->nodes)
		return;
	if (order->kind == FAULT_ORDER_LINK)
		add_matching_links(model, order, set);
	else if (nodes->names.count > 0)
		add_cut_links(model, nodes, order, set);
}

/* --- The counts --- */

static void change_counts(struct links *links, const struct link_set *set, int change)
{
	for (int from = 0; from < SCENE_PROCESSES_MAX; from++) {
		int *count = set->is_cut ? links->cut[from] : links->faulty[from];

		for (uint64_t rest = set->row[from]; rest; rest &= rest - 1)
			count[__builtin_ctzll(rest)] += change;
	}
}

void links_add(struct links *links, const struct link_set *set)
{
	change_counts(links, set, 1);
}

void links_remove(struct links *links, const struct link_set *set)
{
	change_counts(links, set, -1);
}

void links_publish(const struct links *links, const struct spacetime *model, struct scene *scene)
{
	static const struct fact_value working, is_cut = { .text = { "cut" } }, is_faulty = { .text = { "faulty" } };

	for (int from = 0; from < model->lanes; from++) {
		for (int to = 0; to < model->lanes; to++) {
			struct fact_value state = working;

			if (model->lane[from].kind != LANE_NODE && model->lane[to].kind != LANE_NODE)
				continue;
			if (links->cut[from][to] > 0)
				state = is_cut;
			else if (links->faulty[from][to] > 0)
				state = is_faulty;
			scene_set(scene, FACT_LINK, from, (uint64_t)to, state);
		}
	}
}
