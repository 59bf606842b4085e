/* fallback: see fallback.h */
#include "cmd/hashring/fallback.h"

#include "lib/format/request_table.h"

static bool has_name(const struct ring_node *node, const char *name)
{
	return wire_text_is((struct wire_text){ node->name, node->name_len }, name);
}

static bool is_in_ring(const struct nodes *groups, const char *name)
{
	for (uint32_t i = 0; i < groups->n; i++)
		if (has_name(&groups->at[i], name))
			return true;
	return false;
}

static bool sees_watched_changes(const char *group, const struct request *r, struct place *p)
{
	enum { VALUE, FROM, FIELDS };
	const struct wire_value *key = &r->part[REQUEST_KEY].value;
	struct wire_value field[FIELDS];
	struct wire_line line;

	if (!key->kind || wire_parse(&line, r->line.p, r->line.len))
		return false;
	/* A lease waits for its lock with these fields.  The lock's key and the index belong to the group that has the lease. */
	wire_line_body(WIRE_NAMES("value", "from"), &line, field);
	if (field[VALUE].kind && field[FROM].kind)
		return true;
	/* With --needs, the key can move during the watch. */
	return !p->needs && !place_find_key(key, p) && has_name(&p->fleet->state.nodes.at[p->owner], group);
}

bool fallback_can_serve(const char *group, const struct request *r, struct place *p)
{
	const enum request_id id = request_id_of_value(&r->part[REQUEST_TYPE].value);
	const struct nodes *groups = &p->fleet->state.nodes;

	if (groups->n == 1 && is_in_ring(groups, group))
		return true;
	if (id == REQUEST_watch)
		return sees_watched_changes(group, r, p);
	/* A client that lists the ring's groups one by one would miss a group outside the ring, which has the router's leases. */
	if (id == REQUEST_leases || id == REQUEST_locks)
		return !is_in_ring(groups, group);
	if (id == REQUEST_backup)
		return false;
	return !request_rows[id].is_of_store || request_rows[id].effect != EFFECT_READS;
}
