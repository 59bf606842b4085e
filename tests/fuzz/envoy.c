/* tags=tool:hashring,tier:quick */
/* libFuzzer: Envoy's configuration is read or refused with a reason.  In a cluster that is read, every key has an owner. */
#include <assert.h>

#include "lib/core/ring/envoy.h"
#include "cmd/hashring/config/like.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* A large ring or table would make the fuzzer slow. */
static bool is_small(const struct ring_envoy *set)
{
	for (uint32_t i = 0; i < set->levels; i++)
		if (envoy_ring_scale(set, &set->level[i]) > 20000)
			return false;
	return set->table_size <= RING_TABLE_DEFAULT;
}

static void check_owners(const struct like *like, const struct nodes *nodes)
{
	struct ring_conf conf = { .set = &like->set };
	struct ring *ring;

	assert(ring_new(&ring, like->algo, &conf, nodes->at, nodes->n) == RING_OK);
	for (uint64_t i = 0; i < ENVOY_PERCENTS; i++) {
		uint64_t hash = UINT64_MAX / ENVOY_PERCENTS / ENVOY_PERCENTS * ENVOY_PERCENTS * i + i;
		struct ring_why why;
		uint32_t owner;

		ring_owner(ring, &hash, 1, &owner);
		ring_explain(ring, hash, &why);
		assert(owner == why.owner);
		assert(owner < nodes->n && nodes->at[owner].weight);
	}
	ring_free(ring);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct like like = { .algo = ring_algo_find("envoy-ring") };
	struct nodes nodes = { .algo = like.algo, .like = true };
	struct nodes_fault fault = {};

	if (!size)
		return 0;
	if (like_read(&like, &nodes, (const char *)data, size, &fault) || nodes_end(&nodes, &fault))
		assert(*fault.why);
	else if (like.set.envoy && is_small(like.set.envoy))
		check_owners(&like, &nodes);
	like_release(&like);
	nodes_release(&nodes);
	return 0;
}
