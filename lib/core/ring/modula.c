/*
 * modula: the layouts that take a key's hash modulo the length of a table of servers.
 *
 * This is not consistent hashing: adding a server moves nearly every key.  The layouts differ in the hash function and in
 * the table.  A server of weight w has w entries, or one entry if the program ignores weights.  The entries are in list
 * order, except that twemproxy sorts its servers, shorter names first.  Kafka's table is its partitions.
 */
#include "lib/core/ring/compat.h"
#include "lib/core/ring/hash.h"
#include "lib/core/ring/ketama.h"
#include "lib/core/ring/maglev.h"

#include <stdlib.h>

enum { NGINX_REHASHES_MAX = 20 };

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

static uint32_t entries_of(const struct ring *r, uint32_t node)
{
	uint32_t weight = r->nodes[node].weight;

	return r->algo->traits & RING_IGNORES_WEIGHTS ? weight > 0 : weight;
}

static int modula_build(struct ring *r)
{
	const uint64_t entries = r->algo->traits & RING_IGNORES_WEIGHTS ? r->live : r->weight;
	uint32_t n = 0, *node;

	if (entries > RING_SLOTS_MAX)
		return RING_ENODES;
	/* Leaving out a drained partition would renumber the others, which Kafka never does. */
	if (r->algo->traits & RING_PARTITIONED && r->live < r->n)
		return RING_ENODES;
	node = calloc(r->n, sizeof *node);
	r->maglev.entry = malloc(entries * sizeof *r->maglev.entry);
	if (!node || !r->maglev.entry) {
		free(node);
		return RING_ENOMEM;     /* ring_new releases the table */
	}
	for (uint32_t i = 0; i < r->n; i++)
		node[i] = i;
	if (r->algo == &ring_algo_twemproxy_modula)
		sort_nodes(r, node);
	for (uint32_t i = 0; i < r->n; i++)
		for (uint32_t left = entries_of(r, node[i]); left; left--)
			r->maglev.entry[n++] = node[i];
	r->maglev.size = n;
	free(node);
	return RING_OK;
}

/* sarama reads the hash as a signed number and drops the remainder's sign, which equals dropping the hash's sign. */
static uint32_t fnv1a_magnitude(const void *p, size_t len)
{
	const uint32_t hash = fnv1a_32_unsigned(p, len);

	return hash > INT32_MAX ? -hash : hash;
}

/* Hashes the keys with the program's default function, unless its configuration selects another. */
#define HASH_KEYS(NAME, FUNCTION)                                                                       \
	static void NAME(const struct ring *r, const struct ring_key *keys, size_t n, uint64_t *hash)   \
	{                                                                                               \
		for (size_t i = 0; i < n; i++)                                                          \
			hash[i] = settled_hash(r->set, keys[i], FUNCTION);                              \
	}

HASH_KEYS(crc32_keys, crc32_key)
HASH_KEYS(twemproxy_keys, fnv1a_64_low)
HASH_KEYS(libmemcached_keys, one_at_a_time)
HASH_KEYS(spymemcached_keys, java_hash_code)
HASH_KEYS(kafka_keys, murmur2_kafka)
HASH_KEYS(sarama_keys, fnv1a_magnitude)

static void modula_explain(const struct ring *r, uint64_t hash, struct ring_why *why)
{
	maglev_algo_explain(r, hash, why);
	why->hash_bits = 32;
	why->text = "the hash modulo the number of servers";
	if (r->algo->traits & RING_PARTITIONED)
		why->text = "the hash modulo the number of partitions";
	else if (r->maglev.size > r->live)
		why->text = "the hash modulo the sum of the weights";
}

/*
 * An upstream's settings have nginx's own table, in which servers can be down.  The ring's table then holds only the
 * servers that are up, and serves for their shares and in place of nginx's round robin.
 */
static bool is_down(const struct ring_settings *set, uint64_t hash)
{
	return set->entry && set->entry[hash % set->entries] == RING_NONE;
}

/* While the key's server is down, nginx adds the hash of the attempt's number followed by the key. */
static void nginx_keys(const struct ring *r, const struct ring_key *keys, size_t n, uint64_t *hash)
{
	for (size_t i = 0; i < n; i++) {
		uint8_t room[16];
		const struct ring_key key = r->set->part ? r->set->part(r->set, keys[i], room) : keys[i];

		hash[i] = crc32_part(key.p, key.len);
		for (uint32_t attempt = 1; attempt <= NGINX_REHASHES_MAX && is_down(r->set, hash[i]); attempt++) {
			char number[DECIMAL_BYTES_MAX];
			const uint32_t crc = crc32_ieee(0, number, put_decimal(number, attempt));

			hash[i] += crc32_ieee(crc, key.p, key.len) >> 16 & 0x7fff;
		}
	}
}

static void nginx_owner(const struct ring *r, const uint64_t *hash, size_t n, uint32_t *owner)
{
	maglev_algo_owner(r, hash, n, owner);
	for (size_t i = 0; i < n && r->set->entry; i++)
		if (!is_down(r->set, hash[i]))
			owner[i] = r->set->entry[hash[i] % r->set->entries];
}

static void nginx_explain(const struct ring *r, uint64_t hash, struct ring_why *why)
{
	modula_explain(r, hash, why);
	if (!r->set->entry)
		return;
	nginx_owner(r, &hash, 1, &why->owner);
	why->slots = r->set->entries;
	why->slot = (uint32_t)(hash % why->slots);
	if (is_down(r->set, hash))
		why->text = "any server, because nginx uses round robin after 21 servers that are down";
	else if (why->slots > r->maglev.size)
		why->text = "the hash modulo the sum of the weights, rehashed while its server is down";
}

#define MODULA_WITH(NAME, SUMMARY, TRAITS, ZERO, HASH, OWNER, EXPLAIN) { \
	.name = (NAME),                                                 \
	.summary = (SUMMARY),                                           \
	.takes = (TRAITS) & RING_PARTITIONED ? "one node per partition, without weights" \
					     : "weights whose sum is at most 16777216", \
	.traits = RING_COMPAT | RING_LISTED | RING_EXCESS | (TRAITS),   \
	.zero = (ZERO),                                                 \
	.build = modula_build,                                          \
	.release = maglev_algo_release,                                 \
	.hash = (HASH),                                                 \
	.owner = (OWNER),                                               \
	.explain = (EXPLAIN),                                           \
	.shares = maglev_algo_shares,                                   \
	.at = maglev_algo_at,                                           \
	.bytes = maglev_algo_bytes,                                     \
}
#define MODULA(...) MODULA_WITH(__VA_ARGS__, maglev_algo_owner, modula_explain)

const struct ring_algo ring_algo_gomemcache =
	MODULA("gomemcache", "Go's gomemcache: CRC-32 modulo the servers", RING_ADDRESSED, RING_ZERO_DRAINS, crc32_keys);

const struct ring_algo ring_algo_twemproxy_modula =
	MODULA("twemproxy-modula", "twemproxy with `distribution: modula`", RING_ADDRESSED | RING_NAMED | RING_SECTIONED,
	       RING_ZERO_REFUSED, twemproxy_keys);

const struct ring_algo ring_algo_libmemcached_modula =
	MODULA("libmemcached-modula", "the default of libmemcached, pylibmc and PHP's memcached",
	       RING_ADDRESSED | RING_IGNORES_WEIGHTS, RING_ZERO_IS_ONE, libmemcached_keys);

const struct ring_algo ring_algo_spymemcached_modula =
	MODULA("spymemcached-modula", "spymemcached's default: String.hashCode modulo the servers",
	       RING_ADDRESSED | RING_IGNORES_WEIGHTS, RING_ZERO_IS_ONE, spymemcached_keys);

const struct ring_algo ring_algo_nginx_modula =
	MODULA_WITH("nginx-modula", "nginx's `hash KEY` without `consistent`; Cache::Memcached",
		    RING_ADDRESSED | RING_SECTIONED | RING_OWNER_HASHED | RING_EMPTY_RANDOM, RING_ZERO_REFUSED, nginx_keys,
		    nginx_owner, nginx_explain);

#define KAFKA (RING_PARTITIONED | RING_UNWEIGHTED)

const struct ring_algo ring_algo_kafka =
	MODULA("kafka", "Kafka's Java producer: murmur2 modulo the partitions", KAFKA, RING_ZERO_DRAINS, kafka_keys);

const struct ring_algo ring_algo_sarama =
	MODULA("sarama", "sarama's default partitioner: FNV-1a modulo the partitions", KAFKA, RING_ZERO_DRAINS, sarama_keys);

const struct ring_algo ring_algo_librdkafka =
	MODULA("librdkafka", "librdkafka's default partitioner: CRC-32 modulo the partitions", KAFKA | RING_EMPTY_RANDOM,
	       RING_ZERO_DRAINS, crc32_keys);
