/* links: see links.h */
#include "lib/netfault/router/links.h"
#include "lib/base/err.h"
#include "lib/netfault/router/names.h"

#include <string.h>

void traffic_link_refresh(struct traffic_link *l, struct fault_net *net)
{
	l->version = fault_net_version(net);
	fault_net_settings(net, l->names, l->from_len, l->from_index, l->names + l->from_len, l->to_len, l->to_index,
			   &l->settings);
	l->perfect = fault_settings_none(&l->settings);
}

static void find_ends(struct traffic_link *l, const struct fault_net *net)
{
	l->from_index = fault_net_node(net, l->names, l->from_len);
	l->to_index = fault_net_node(net, l->names + l->from_len, l->to_len);
	l->from_side = fault_net_end(net, l->names, l->from_len);
	l->to_side = fault_net_end(net, l->names + l->from_len, l->to_len);
	l->of_client = l->from_index < 0 || l->to_index < 0;
}

void traffic_links_nodes_changed(struct traffic_links *t, struct fault_net *net)
{
	for (size_t i = 0; i < t->count; i++) {
		find_ends(t->link[i], net);
		t->link[i]->of = NULL;
	}
}

static struct traffic_link *link_new(struct traffic_links *t, struct fault_net *net, uint64_t hash, const char *from,
				     size_t from_len, const char *to, size_t to_len)
{
	struct traffic_link *l = memory_array(&t->memory, 1, sizeof(*l) + from_len + to_len);

	if (!l || !MEMORY_RESERVE(&t->memory, t->link, t->room, t->count + 1) ||
	    !index_add(&t->by_names, &t->memory, hash, t->count))
		die(EXIT_SYSTEM, "no memory");
	t->link[t->count++] = l;
	l->from_len = from_len;
	l->to_len = to_len;
	memcpy(l->names, from, from_len);
	memcpy(l->names + from_len, to, to_len);
	find_ends(l, net);
	fault_link_init(&l->model, t->seed, from, from_len, to, to_len);
	traffic_link_refresh(l, net);
	return l;
}

struct traffic_link *traffic_links_get(struct traffic_links *t, struct fault_net *net, const char *from, size_t from_len,
				       const char *to, size_t to_len)
{
	uint64_t hash = names_hash(names_hash(t->seed, from, from_len), to, to_len);
	uint32_t i;

	for (struct index_probe p = index_probe(&t->by_names, hash); index_next(&p, &i);) {
		struct trace_link names = traffic_link_names(t->link[i]);

		if (wire_text_equal(names.src, (struct wire_text){ from, from_len }) &&
		    wire_text_equal(names.dest, (struct wire_text){ to, to_len }))
			return t->link[i];
	}
	if (t->count >= TRAFFIC_LINKS_MAX && !(from_len == 1 && to_len == 1 && *from == '?' && *to == '?'))
		return traffic_links_get(t, net, "?", 1, "?", 1);
	return link_new(t, net, hash, from, from_len, to, to_len);
}
