/*
 * modula: a key's hash modulo the number of servers, where a server of weight w is listed w times.
 *
 * This is not consistent hashing: adding a server moves nearly every key.  Go's gomemcache uses CRC-32 and keeps the
 * servers in list order. twemproxy's `distribution: modula` sorts them, shorter names first.
 */
#include "lib/core/ring/compat.h"
#include "lib/core/ring/hash.h"
#include "lib/core/ring/ketama.h"
#include "lib/core/ring/maglev.h"

#include <stdlib.h>

/* Shell's sort: twemproxy sorts servers by name before it numbers them. */
static void sort_nodes(const struct ring *r, uint32_t *node)
{
	const struct ketama *row = ketama_row(&ring_algo_twemproxy, false);
	uint32_t gap = 1;

	while (gap < r->n / 9)
		gap = 3 * gap + 1;
	for (; gap; gap /= 3) {
		for (uint32_t i = gap; i < r->n; i++) {
			uint32_t moved = node[i], j = i;

			for (; j >= gap && ketama_shorter(row, r, moved, node[j - gap]); j -= gap)
				node[j] = node[j - gap];
			node[j] = moved;
		}
	}
}

static int modula_build(struct ring *r)
{
	uint32_t n = 0, *node;

	if (r->weight > RING_SLOTS_MAX)
		return RING_ENODES;
	node = calloc(r->n, sizeof *node);
	r->maglev.entry = malloc(r->weight * sizeof *r->maglev.entry);
	if (!node || !r->maglev.entry) {
		free(node);
		return RING_ENOMEM;     /* ring_new releases the table */
	}
	for (uint32_t i = 0; i < r->n; i++)
		node[i] = i;
	if (r->algo == &ring_algo_twemproxy_modula)
		sort_nodes(r, node);
	for (uint32_t i = 0; i < r->n; i++)
		for (uint32_t w = 0; w < r->nodes[node[i]].weight; w++)
			r->maglev.entry[n++] = node[i];
	r->maglev.size = n;
	free(node);
	return RING_OK;
}

static void crc32_keys(const struct ring *r, const struct ring_key *keys, size_t n, uint64_t *hash)
{
	(void)r;
	for (size_t i = 0; i < n; i++)
		hash[i] = crc32_key(keys[i].p, keys[i].len);
}

static void twemproxy_keys(const struct ring *r, const struct ring_key *keys, size_t n, uint64_t *hash)
{
	for (size_t i = 0; i < n; i++)
		hash[i] = settled_hash(r->set, keys[i], fnv1a_64_low);
}

static void modula_explain(const struct ring *r, uint64_t hash, struct ring_why *why)
{
	maglev_algo_explain(r, hash, why);
	why->hash_bits = 32;
	why->text = "the hash modulo the number of servers";
}

#define MODULA(NAME, SUMMARY, TRAITS, ZERO, HASH) {                     \
	.name = (NAME),                                                 \
	.summary = (SUMMARY),                                           \
	.takes = "weights of at most 16777216 in all",                  \
	.traits = RING_COMPAT | RING_LISTED | RING_EXCESS | RING_ADDRESSED | (TRAITS), \
	.zero = (ZERO),                                                 \
	.build = modula_build,                                          \
	.release = maglev_algo_release,                                 \
	.hash = (HASH),                                                 \
	.owner = maglev_algo_owner,                                     \
	.explain = modula_explain,                                      \
	.shares = maglev_algo_shares,                                   \
	.at = maglev_algo_at,                                           \
	.bytes = maglev_algo_bytes,                                     \
}

const struct ring_algo ring_algo_gomemcache =
	MODULA("gomemcache", "Go's gomemcache: CRC-32 modulo the servers", 0, RING_ZERO_DRAINS, crc32_keys);

const struct ring_algo ring_algo_twemproxy_modula =
	MODULA("twemproxy-modula", "twemproxy with `distribution: modula`", RING_NAMED | RING_SECTIONED, RING_ZERO_REFUSED, twemproxy_keys);
