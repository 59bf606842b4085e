/* shards: see shards.h */
#include "cmd/hashring/shards.h"

#include <sodium.h>

enum { GROUPS_MAX = 1000, SLOTS_MAX = 1 << 19 };        /* so that the reply fits into a line */

void shard_map_release(struct shard_map *map)
{
	buf_release(&map->list);
	free(map->of_slot);
	*map = (struct shard_map){};
}

/* --- The map --- */

static void begin_shard(struct shard_map *map, const struct ring_node *group)
{
	buf_puts(&map->list, map->count++ ? ",{\"group\":" : "{\"group\":");
	wire_put_string(&map->list, group->name, group->name_len);
	buf_puts(&map->list, ",\"needs\":[");
}

static void end_shard(struct shard_map *map)
{
	buf_puts(&map->list, "]}");
}

/* `owner` has the group of each slot. */
static void add_group(struct shard_map *map, const struct nodes *groups, uint32_t group, const uint32_t *owner, uint32_t slots)
{
	uint32_t needs = 0;

	begin_shard(map, &groups->at[group]);
	for (uint32_t slot = 0; slot < slots; slot++) {
		if (owner[slot] != group)
			continue;
		if (needs == PLACE_NEEDS_MAX) {
			end_shard(map);
			begin_shard(map, &groups->at[group]);
			needs = 0;
		}
		place_put_marker(&map->list, slot, !needs++);
		map->of_slot[slot] = map->count - 1;
	}
	end_shard(map);
}

/* Routers with the same nodes compute the same version, so a client can switch between them. */
static uint32_t compute_version(const struct shard_map *map, const struct nodes *groups)
{
	unsigned char digest[crypto_generichash_BYTES];
	uint32_t version = 0;

	crypto_generichash(digest, sizeof(digest), (const unsigned char *)map->list.at, map->list.len, nullptr, 0);
	for (size_t i = 0; i < sizeof(version); i++)
		version = version << 8 | digest[i];
	for (uint32_t i = 0; i < groups->n; i++)
		version = version * 1000003 + groups->at[i].weight;
	return version;
}

static void build_map(struct shard_map *map, const struct fleet *fleet, uint32_t slots)
{
	uint32_t *owner = must_calloc(slots + 1, sizeof(*owner));

	if (slots)
		map->of_slot = must_calloc(slots, sizeof(*map->of_slot));
	for (uint32_t slot = 0; slot < slots; slot++) {
		uint64_t hash = ring_slot(fleet->ring, slot);

		ring_owner(fleet->ring, &hash, 1, &owner[slot]);
	}
	for (uint32_t group = 0; group < fleet->state.nodes.n; group++)
		add_group(map, &fleet->state.nodes, group, owner, slots);
	map->version = compute_version(map, &fleet->state.nodes);
	free(owner);
}

/* --- Replies --- */

static void put_owners(const struct shard_map *map, struct place *place, struct wire_walk keys, struct buf *fields)
{
	struct wire_value key;

	for (bool is_first = true; wire_walk_next(&keys, &key); is_first = false) {
		if (!is_first)
			buf_putc(fields, ',');
		if (place_find_key(&key, place))
			buf_puts(fields, "null");
		else
			buf_u64(fields, map->of_slot ? map->of_slot[place->slot[0]] : place->owner);
	}
}

const char *shard_map_reply(struct shard_map *map, struct place *place, const struct wire_line *request, struct buf *fields)
{
	uint64_t slots = place->needs ? ring_points(place->fleet->ring) : 0;
	struct wire_value keys;
	struct wire_walk walk = {};

	wire_line_body(WIRE_NAMES("keys"), request, &keys);
	if (keys.kind && !wire_walk_init(&walk, keys.json))
		return "'keys' must be an array";
	if (slots > SLOTS_MAX || place->fleet->state.nodes.n > GROUPS_MAX)
		return "the router has more than 1000 groups or 524288 slots; select a group with --to";
	if (!map->count)
		build_map(map, place->fleet, (uint32_t)slots);
	buf_printf(fields, "\"type\":\"shards_ok\",\"version\":%u,\"%s\":[", map->version, keys.kind ? "owners" : "shards");
	if (keys.kind)
		put_owners(map, place, walk, fields);
	else
		buf_add(fields, map->list.at, map->list.len);
	buf_putc(fields, ']');
	return nullptr;
}
