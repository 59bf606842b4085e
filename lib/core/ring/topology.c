/*
 * topology: which nodes keep a key by Cassandra's NetworkTopologyStrategy, as version 4 has it.
 *
 * Once around the circle from the key's token: a node is taken if its data centre still wants a copy, and its rack has none
 * yet.  Where a data centre has fewer racks than copies, as many nodes as are then missing may repeat a rack, the first ones
 * met.  Owners are told in the order in which they are met.
 */
#include "lib/core/ring/algo.h"

static bool among(const uint32_t *list, uint32_t n, uint32_t node)
{
	for (uint32_t i = 0; i < n; i++)
		if (list[i] == node)
			return true;
	return false;
}

/* How many of the owners are in the region, and whether one of them is in the zone. */
static uint32_t placed(const struct ring *r, const uint32_t *owners, uint32_t n, uint16_t region, uint16_t zone,
		       uint32_t *repeats, bool *taken)
{
	uint32_t count = 0;

	*repeats = 0;
	*taken = false;
	for (uint32_t i = 0; i < n; i++) {
		uint16_t at = r->nodes[owners[i]].zone;
		bool repeat = false;

		if (r->set->region_of[at] != region)
			continue;
		for (uint32_t j = 0; j < i && !repeat; j++)
			repeat = r->nodes[owners[j]].zone == at;
		*repeats += repeat;
		*taken |= at == zone;
		count++;
	}
	return count;
}

uint32_t topology_pick(const struct ring *r, uint64_t hash, uint32_t *owners)
{
	struct ring_walk walk = { 0 };
	uint32_t n = 0, node;

	while (n < r->set->copies && (node = r->algo->walk(r, hash, &walk)) != RING_NONE) {
		uint16_t zone = r->nodes[node].zone, region = r->set->region_of[zone];
		const struct ring_region *want = &r->set->region[region];
		uint32_t repeats;
		bool taken;

		if (among(owners, n, node) || placed(r, owners, n, region, zone, &repeats, &taken) >= want->copies)
			continue;
		if (taken && repeats + want->racks >= want->copies)
			continue;
		owners[n++] = node;
	}
	return n;
}
