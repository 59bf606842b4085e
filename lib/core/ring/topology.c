/*
 * topology: chooses a key's replicas as the NetworkTopologyStrategy of Cassandra 4 does.
 *
 * Walk the ring once from the key's token.  Take a node if its data centre still needs a replica and its rack has none
 * yet.  If a data centre has fewer racks than replicas, the first nodes that repeat a rack make up the difference.
 * Owners are returned in the order of the walk.
 */
#include "lib/core/ring/algo.h"

/* Counts the owners in the region. *repeats: how many of them repeat a zone. *taken: one of them is in `zone`. */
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
	struct ring_walk walk = {};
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
