/* like_redis_diff: pairs the masters of two states of a Redis Cluster, whose addresses may have changed. */
#include "cmd/hashring/config/like.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/err.h"

struct pairing {
	const struct like *was, *is;
	const struct nodes *was_nodes, *is_nodes;
	uint32_t *kept;                 /* by old position: the new one, or RING_NONE */
	bool *paired;                   /* by new position */
};

int like_member_order(const void *left, const void *right)
{
	const struct wire_text a = ((const struct like_member *)left)->id, b = ((const struct like_member *)right)->id;

	return a.len == b.len ? memcmp(a.p, b.p, a.len) : (a.len > b.len) - (a.len < b.len);
}

/* Returns the position of the master with this ID, or RING_NONE. */
static uint32_t find_master(const struct like *like, struct wire_text id)
{
	const struct like_member wanted = { .id = id };
	const struct like_member *found = bsearch(&wanted, like->member, like->members, sizeof wanted, like_member_order);

	return found ? found->node : RING_NONE;
}

static bool has_slots(const struct nodes *nodes, uint32_t node)
{
	return node != RING_NONE && nodes->at[node].weight;
}

/* Returns false if either node is missing or already paired. */
static bool pair(struct pairing *p, uint32_t was, uint32_t is)
{
	if (was == RING_NONE || is == RING_NONE || p->kept[was] != RING_NONE || p->paired[is])
		return false;
	p->kept[was] = is;
	p->paired[is] = true;
	return true;
}

/* A replica that has slots now, while its master has none, already had the master's keys. */
static void pair_failovers(struct pairing *p)
{
	for (const struct like_member *m = p->was->member; m < p->was->member + p->was->members; m++) {
		const uint32_t was = find_master(p->was, m->master_id), is = find_master(p->is, m->id);

		if (has_slots(p->was_nodes, was) && has_slots(p->is_nodes, is) &&
		    !has_slots(p->is_nodes, find_master(p->is, m->master_id)) && pair(p, was, is))
			warn("master %.*s failed over to its replica %.*s, which has its keys: they do not count as moved",
			     (int)p->was_nodes->at[was].name_len, p->was_nodes->at[was].name,
			     (int)p->is_nodes->at[is].name_len, p->is_nodes->at[is].name);
	}
}

static void pair_ids(struct pairing *p)
{
	const struct ring_node *from = nullptr, *to = nullptr;
	uint32_t changed = 0;

	for (const struct like_member *m = p->was->member; m < p->was->member + p->was->members; m++) {
		const uint32_t is = find_master(p->is, m->id);

		if (!pair(p, m->node, is) || !ring_node_cmp(&p->was_nodes->at[m->node], &p->is_nodes->at[is]) || changed++)
			continue;
		from = &p->was_nodes->at[m->node];
		to = &p->is_nodes->at[is];
	}
	if (from)
		warn("%u %s a new address (%.*s is now %.*s): masters are compared by node ID, so a new address moves no key",
		     changed, changed == 1 ? "master has" : "masters have", (int)from->name_len, from->name,
		     (int)to->name_len, to->name);
}

uint32_t *like_kept(const struct like *was, const struct nodes *was_nodes, const struct like *is, const struct nodes *is_nodes)
{
	uint32_t *by_name = nodes_kept(was_nodes, is_nodes);
	struct pairing p = { .was = was, .is = is, .was_nodes = was_nodes, .is_nodes = is_nodes };

	if (!was->members || !is->members)
		return by_name;
	p.kept = must_calloc(was_nodes->n, sizeof *p.kept);
	p.paired = must_calloc(is_nodes->n, sizeof *p.paired);
	for (uint32_t i = 0; i < was_nodes->n; i++)
		p.kept[i] = RING_NONE;
	pair_failovers(&p);
	pair_ids(&p);
	for (uint32_t i = 0; i < was_nodes->n; i++)
		pair(&p, i, by_name[i]);
	free(p.paired);
	free(by_name);
	return p.kept;
}
