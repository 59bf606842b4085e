/*
 * rendezvous: pymemcache's RendezvousHash.  The node with the greatest MurmurHash3 of "NODE-KEY" owns the key, and the
 * greater name wins a tie.
 *
 * pymemcache hashes a Python string: the lower 8 bits of each character, with the number of characters as the length.
 */
#include "lib/core/ring/compat.h"
#include "lib/core/ring/hash.h"

#include <stdlib.h>
#include <string.h>

/* MurmurHash3 of 32 bits (Appleby 2011), fed byte by byte. */
struct label_hash {
	uint32_t h, k, len;     /* k: the bytes after the last whole word */
};

static inline uint32_t scramble(uint32_t k)
{
	return rotl32(k * 0xcc9e2d51, 15) * 0x1b873593;
}

static inline void feed_byte(struct label_hash *m, uint32_t c)
{
	m->k |= c << 8 * (m->len & 3);
	if (++m->len & 3)
		return;
	m->h = rotl32(m->h ^ scramble(m->k), 13) * 5 + 0xe6546b64;
	m->k = 0;
}

/* Feeds the lower 8 bits of each character.  In UTF-8 they are in the last two bytes of a multi-byte character. */
static void feed(struct label_hash *m, const uint8_t *p, size_t len)
{
	for (size_t i = 0; i < len; i++) {
		if (i + 1 < len && p[i] >= 0x80 && p[i + 1] >> 6 == 2)
			continue;
		feed_byte(m, p[i] >> 6 == 2 && i ? (uint8_t)(p[i - 1] << 6) | (p[i] & 0x3f) : p[i]);
	}
}

static uint32_t ended(const struct label_hash *m)
{
	uint32_t h = m->h ^ scramble(m->k) ^ m->len;

	h = (h ^ h >> 16) * 0x85ebca6b;
	h = (h ^ h >> 13) * 0xc2b2ae35;
	return h ^ h >> 16;
}

/* Feeds the server's name as pymemcache forms it: without brackets, and with port 11211 if it has no port. */
static void feed_server(struct label_hash *m, const struct ring_node *node)
{
	const uint8_t *name = (const uint8_t *)node->name;
	size_t len = node->name_len, host = host_len(node);

	if (*name == '[' && host > 2 && name[host - 1] == ']') {
		feed(m, name + 1, host - 2);
		feed(m, name + host, len - host);
	} else {
		feed(m, name, len);
	}
	if (host == len && *name != '/')
		feed(m, (const uint8_t *)":11211", 6);
}

static int rendezvous_build(struct ring *r)
{
	r->label = calloc(r->n, sizeof *r->label);
	if (!r->label)
		return RING_ENOMEM;
	for (uint32_t i = 0; i < r->n; i++) {
		if (r->algo == &ring_algo_pymemcache)
			feed_server(&r->label[i], &r->nodes[i]);
		else
			feed(&r->label[i], (const uint8_t *)r->nodes[i].name, r->nodes[i].name_len);
		feed_byte(&r->label[i], '-');
	}
	return RING_OK;
}

static void rendezvous_release(struct ring *r)
{
	free(r->label);
}

/* The owner depends on the whole key, so the hash carries it: the top 24 bits are the node, the next 32 its score. */
static uint64_t best(const struct ring *r, const struct ring_key *key)
{
	uint32_t node = RING_NONE, most = 0;

	for (uint32_t i = 0; i < r->n; i++) {
		struct label_hash m = r->label[i];
		uint32_t score;

		if (!r->nodes[i].weight)
			continue;
		feed(&m, key->p, key->len);
		score = ended(&m);
		if (node == RING_NONE || score > most || (score == most && ring_node_cmp(&r->nodes[i], &r->nodes[node]) > 0)) {
			node = i;
			most = score;
		}
	}
	return (uint64_t)node << 40 | (uint64_t)most << 8;
}

static void rendezvous_hash(const struct ring *r, const struct ring_key *keys, size_t n, uint64_t *hash)
{
	for (size_t i = 0; i < n; i++)
		hash[i] = best(r, &keys[i]);
}

static void rendezvous_owner(const struct ring *r, const uint64_t *hash, size_t n, uint32_t *owner)
{
	(void)r;
	for (size_t i = 0; i < n; i++)
		owner[i] = (uint32_t)(hash[i] >> 40);
}

static void rendezvous_explain(const struct ring *r, uint64_t hash, struct ring_why *why)
{
	why->hash_bits = 32;
	why->hash = hash >> 8 & UINT32_MAX;
	rendezvous_owner(r, &hash, 1, &why->owner);
	why->text = "the greatest hash of all nodes for this key";
}

static size_t rendezvous_bytes(const struct ring *r)
{
	return r->n * sizeof *r->label;
}

#define RENDEZVOUS(NAME, SUMMARY, TRAITS) {                             \
	.name = (NAME),                                                 \
	.summary = (SUMMARY),                                           \
	.traits = RING_COMPAT | RING_UNWEIGHTED | RING_OWNER_HASHED | (TRAITS), \
	.build = rendezvous_build,                                      \
	.release = rendezvous_release,                                  \
	.hash = rendezvous_hash,                                        \
	.owner = rendezvous_owner,                                      \
	.explain = rendezvous_explain,                                  \
	.bytes = rendezvous_bytes,                                      \
}

const struct ring_algo ring_algo_pymemcache =
	RENDEZVOUS("pymemcache", "Python's pymemcache: HashClient", RING_ADDRESSED);

const struct ring_algo ring_algo_rendezvous_hash =
	RENDEZVOUS("rendezvous-hash", "pymemcache's RendezvousHash by itself", 0);
