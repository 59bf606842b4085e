/* Faults that are valid but cannot affect the given nodes. */
#include "lib/format/plan/inside.h"

#include <stdlib.h>
#include <string.h>

struct nodes {
	const char *const *name;
	size_t count;
};

static bool is_node(struct nodes nodes, struct wire_text name)
{
	for (size_t i = 0; i < nodes.count; i++)
		if (wire_text_is(name, nodes.name[i]))
			return true;
	return false;
}

/* True if the group contains every node and nothing else.  The parser has refused repeated names. */
static bool is_everyone(const char *group, struct nodes nodes)
{
	struct wire_text rest = wire_text_of(group);
	size_t named = 0;

	while (rest.p) {
		struct wire_text name = piece_cut(&rest, ',');

		if (wire_text_is(name, "*"))
			named += nodes.count;
		else if (wire_text_is(name, "?") || is_node(nodes, name))
			named++;
		else if (name.len && *name.p == '?')
			named += strtoul(name.p + 1, nullptr, 10);
		else
			return false;
	}
	return named >= nodes.count;
}

static const char *partition_without_effect(const struct fault_order *o, struct nodes nodes)
{
	if (o->shape == FAULT_RING && !o->one_way && nodes.count <= 3)
		return "this partition cuts no link: a ring needs at least four nodes";
	if (o->shape == FAULT_RING && nodes.count <= 2)
		return "this partition cuts no link: a one-way ring needs at least three nodes";
	if (o->shape || strchr(o->nodes, '|') || !is_everyone(o->nodes, nodes))
		return nullptr;
	return "this partition cuts no link, because all nodes are in one group: give two groups, as in 'n1 n2,n3' "
	       "or [[\"n1\"],[\"n2\",\"n3\"]]";
}

const char *plan_without_effect(const struct fault_order *o, const char *const *names, size_t count)
{
	struct nodes nodes = { names, count };

	if (o->kind == FAULT_ORDER_PARTITION)
		return partition_without_effect(o, nodes);
	if (o->kind == FAULT_ORDER_ISOLATE && count == 1 && is_everyone(o->nodes, nodes))
		return "this isolation cuts no link, because there is no other node";
	return nullptr;
}

bool plan_mentions(const struct fault_order *o, const char *name)
{
	for (const char *at = o->nodes; at && *at;) {
		struct wire_text word = { at, strcspn(at, o->kind == FAULT_ORDER_LINK ? "<>" : ",|") };

		if (wire_text_is(word, name))
			return true;
		at += word.len + (at[word.len] != '\0');
	}
	return false;
}
