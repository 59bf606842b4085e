/*
 * names: which line a name has.
 *
 * The nodes are known from the header on.  Whoever else sends something that is shown is a client; `net` is neither.
 * The first clients have lines of their own, the rest share one, and names that have no line are not remembered.
 */

#include "lib/base/err.h"
#include "lib/format/names.h"
#include "cmd/spacetime/inside.h"

enum { NAMES_MAX = 1 << 12, LANES_CROWDED = 14 };

static uint64_t name_hash(struct wire_text t)
{
	return trace_link_hash((struct trace_link){ .src = t });
}

/* Returns NULL if the name is not remembered. */
static const struct known_name *find(const struct known_names *names, struct wire_text t)
{
	uint32_t i;

	for (struct index_probe p = index_probe(&names->index, name_hash(t)); index_next(&p, &i); )
		if (wire_text_equal(names->at[i].text, t))
			return &names->at[i];
	return NULL;
}

static void remember(struct spacetime *s, struct wire_text t, struct lane *lane)
{
	struct known_names *names = &s->names;
	uint32_t i = names->index.count;

	if (find(names, t) || i == NAMES_MAX)
		return;
	if (!MEMORY_RESERVE(&s->memory, names->at, names->room, i + 1) ||
	    !index_add(&names->index, &s->memory, name_hash(t), i))
		die_of_memory((i + 1) * sizeof *names->at);
	names->at[i] = (struct known_name){ { spacetime_copy(s, t), t.len }, lane };
}

static bool has_spot(const struct spacetime *s, struct wire_text t)
{
	for (size_t i = 0; i < s->o.spots; i++)
		if (wire_text_equal(s->o.spot[i].name, t))
			return true;
	return false;
}

static struct lane *new_lane(struct spacetime *s, struct wire_text t, enum lane_kind kind, int order)
{
	struct lane *lane = &s->lane[s->lanes];

	if ((size_t)s->lanes + (has_spot(s, t) ? 0 : s->o.spots) >= SPACETIME_LANES_MAX) {
		s->lanes_left_out++;
		return NULL;
	}
	*lane = (struct lane){ .name = spacetime_copy(s, t), .name_len = t.len, .kind = kind, .order = order,
			       .life = -1, .lead = -1 };
	s->lanes++;
	return lane;
}

/* Where the list of --nodes has it, or 0 where there is none; -1: not shown. */
static int order_of(struct spacetime *s, struct wire_text t)
{
	int order = s->o.nodes ? list_find(s->o.nodes, t.p, t.len) : 0;

	if (s->o.nodes && order >= 0)
		s->item_found[order] = true;
	return order;
}

void names_note(struct spacetime *s, struct wire_text t)
{
	order_of(s, t);
}

void names_node(struct spacetime *s, struct wire_text t)
{
	const struct known_name *known = find(&s->names, t);
	int order = order_of(s, t);

	if (!known) {
		remember(s, t, order < 0 ? NULL : new_lane(s, t, LANE_NODE, order));
	} else if (known->lane && known->lane->kind == LANE_CLIENT) {
		/* The node of a hub gets messages before it has connected. */
		known->lane->kind = LANE_NODE;
		s->clients--;
	}
}

/* Maelstrom's services: they stand behind the nodes, which ask them. */
static bool is_service(struct wire_text t)
{
	for (size_t i = 0; i < SERVICES; i++)
		if (wire_text_is(t, service_name[i]))
			return true;
	return false;
}

/* Of a name without a line so far. */
static bool client_shown(const struct spacetime *s, struct wire_text t)
{
	if ((s->o.no_clients && !is_service(t)) || (wire_text_is(t, "net") && !s->o.nodes))
		return false;
	return !s->o.nodes || list_find(s->o.nodes, t.p, t.len) >= 0;
}

static struct lane *client_lane(struct spacetime *s, struct wire_text t)
{
	static const struct wire_text others = { "other clients", 13 };
	bool room = s->clients < SPACETIME_CLIENTS_MAX && !(s->o.pixels && s->lanes >= LANES_CROWDED);
	struct lane *lane;
	int order;

	if (!client_shown(s, t))
		return NULL;
	order = order_of(s, t);
	if (s->o.nodes || room || is_service(t) || has_spot(s, t)) {
		s->clients += !is_service(t);
		lane = new_lane(s, t, is_service(t) ? LANE_NODE : LANE_CLIENT, order);
		remember(s, t, lane);
		return lane;
	}
	if (!s->names.others)
		s->names.others = new_lane(s, others, LANE_OTHERS, order);
	return s->names.others;
}

struct lane *names_lane(struct spacetime *s, struct wire_text t)
{
	const struct known_name *name = find(&s->names, t);

	return name ? name->lane : wire_text_is(t, "net") ? NULL : s->names.others;
}

struct lane *names_lane_made(struct spacetime *s, struct wire_text t)
{
	const struct known_name *name = find(&s->names, t);

	return name ? name->lane : client_lane(s, t);
}

void names_spots(struct spacetime *s)
{
	for (size_t i = 0; i < s->o.spots; i++) {
		struct spot *spot = &s->light.spot[i];

		*spot = (struct spot){ .given = &s->o.spot[i], .lane = names_lane_made(s, s->o.spot[i].name) };
		/* Packets do not show which request a reply belongs to, so a client host is marked like a node. */
		if (spot->lane)
			spot->state = spot->lane->kind == LANE_NODE || s->flights.packets ? SPOT_NODE : SPOT_CLIENT;
	}
}

struct lane *names_lane_connected(struct spacetime *s, struct wire_text t)
{
	bool room = s->o.nodes || s->clients < SPACETIME_CLIENTS_MAX || s->names.index.count == NAMES_MAX;

	for (int i = 0; i < s->lanes && !room; i++)
		if (s->lane[i].kind == LANE_CLIENT && s->lane[i].ended) {
			remember(s, t, &s->lane[i]);
			return &s->lane[i];
		}
	return names_lane_made(s, t);
}

bool names_known(const struct spacetime *s, struct wire_text t)
{
	return wire_text_is(t, "net") || find(&s->names, t);
}

bool names_shown(struct spacetime *s, struct wire_text t)
{
	const struct known_name *name = find(&s->names, t);

	return name ? name->lane != NULL : client_shown(s, t);
}

bool spacetime_nobody(const struct spacetime *s, struct wire_text *item)
{
	for (size_t i = 0; i < s->items; i++)
		if (!s->item_found[i])
			return list_item(s->o.nodes, i, item);
	return false;
}
