/* tags=tool:hashring,tier:quick */
/*
 * libFuzzer: another program's configuration is taken or refused with a reason, and what is taken makes a ring that every key
 * has an owner in.
 *
 * The first byte chooses the program; a NUL ends the configuration, and a replication for Cassandra may follow.
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/hashring/config/like.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_ring(struct like *like, const struct nodes *nodes)
{
	static const struct ring_key keys[] = { { (const uint8_t *)"a{b}", 4 }, { (const uint8_t *)"192.0.2.1", 9 }, { (const uint8_t *)"", 0 } };
	struct ring_conf conf = { .set = &like->set };
	struct ring_picker *picker;
	uint64_t hash[3], weight = 0;
	uint32_t owner[3], several[RING_REPLICAS_MAX];
	struct ring *r;

	for (uint32_t i = 0; i < nodes->n; i++)
		weight += nodes->at[i].weight;
	if (weight > 1000 || ring_new(&r, like->algo, &conf, nodes->at, nodes->n) != RING_OK)
		return;
	ring_hash(r, keys, 3, hash);
	ring_owner(r, hash, 3, owner);
	assert(ring_picker_new(&picker, r) == RING_OK);
	for (int i = 0; i < 3; i++) {
		uint32_t n;

		if (like->placeholders && owner[i] == nodes->n - 1)
			continue;       /* an unassigned slot of Redis */
		n = ring_pick(picker, hash[i], owner[i], nullptr, several, 3);
		assert(owner[i] < nodes->n && nodes->at[owner[i]].weight);
		for (uint32_t j = 0; j < n; j++)
			assert(several[j] < nodes->n && nodes->at[several[j]].weight);
	}
	ring_picker_free(picker);
	ring_free(r);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const char *const programs[] = { "nginx", "haproxy-avalanche", "twemproxy", "cassandra", "libmemcached", "redis" };
	struct nodes_fault fault = {};
	struct nodes nodes = { .like = true };
	struct like like = {};
	char *text;
	size_t len;

	if (!size)
		return 0;
	text = malloc(size);
	memcpy(text, data + 1, size - 1);
	text[size - 1] = '\0';
	len = strlen(text);
	like.algo = nodes.algo = ring_algo_find(programs[data[0] % (sizeof programs / sizeof *programs)]);
	if (like_read(&like, &nodes, text, len, &fault) || nodes_end(&nodes, &fault))
		assert(*fault.why);
	else if ((ring_algo_traits(like.algo) & RING_TOKENED) && like_tokens(&like, &nodes) != RING_NONE)
		assert(nodes.n);
	else if ((ring_algo_traits(like.algo) & RING_TOKENED) && len + 1 < size &&
		 like_replication(&like, &nodes, text + len + 1, &fault) < 0)
		assert(*fault.why);
	else
		check_ring(&like, &nodes);
	like_release(&like);
	nodes_release(&nodes);
	free(text);
	return 0;
}
