/* ketama_family: the programs that use ketama, how they differ, and how each hashes a key.  See ketama.h. */
#include "lib/core/ring/compat.h"
#include "lib/core/ring/hash.h"
#include "lib/core/ring/ketama.h"

#include <assert.h>

static void words_of_md5(const char *label, size_t len, uint64_t point[KETAMA_WORDS])
{
	uint32_t word[KETAMA_WORDS];

	md5(label, len, word);
	for (int i = 0; i < KETAMA_WORDS; i++)
		point[i] = (uint64_t)word[i] << 32;
}

/* Reads the digest as one big-endian number.  Its upper 64 bits suffice. */
static void md5_as_number(const char *label, size_t len, uint64_t point[KETAMA_WORDS])
{
	uint32_t word[KETAMA_WORDS];

	md5(label, len, word);
	*point = (uint64_t)__builtin_bswap32(word[0]) << 32 | __builtin_bswap32(word[1]);
}

static void by_one_at_a_time(const char *label, size_t len, uint64_t point[KETAMA_WORDS])
{
	*point = (uint64_t)one_at_a_time(label, len) << 32;
}

/* Dalli assigns a key to the last point at or before it, so both points and key hashes are inverted. */
static void sha1_downwards(const char *label, size_t len, uint64_t point[KETAMA_WORDS])
{
	*point = (uint64_t)~sha1_word(label, len) << 32;
}

static const struct ketama rows[] = {
	{ .algo = &ring_algo_libmemcached, .label = LABEL_SHORT, .count = COUNT_FLOAT, .digest = words_of_md5, .points = 4,
	  .port = ":11211", .socket = ":0", .bare = true },
	{ .algo = &ring_algo_libmemcached_spy, .label = LABEL_SLASH_PORT, .count = COUNT_FLOAT, .digest = words_of_md5, .points = 4,
	  .port = ":11211", .socket = ":0", .bare = true },
	{ .algo = &ring_algo_libmemcached_plain, .label = LABEL_SHORT, .count = COUNT_100, .digest = by_one_at_a_time, .points = 1,
	  .port = ":11211", .socket = ":0", .bare = true },
	{ .algo = &ring_algo_libmemcached_plain, .label = LABEL_SHORT, .count = COUNT_FLOAT, .digest = words_of_md5, .points = 4,
	  .port = ":11211", .socket = ":0", .bare = true },
	/* twemproxy sorts its servers, shorter names first, and its sort of the points is stable with glibc. */
	{ .algo = &ring_algo_twemproxy, .label = LABEL_SHORT, .count = COUNT_FLOAT_EPSILON, .digest = words_of_md5, .points = 4,
	  .port = ":11211", .socket = ":", .tie = TIE_SHORTEST, .weight_max = UINT32_MAX },
	{ .algo = &ring_algo_ketama, .label = LABEL_PORT, .count = COUNT_FLOAT_DOUBLE, .digest = words_of_md5, .points = 4,
	  .port = ":11211" },
	/* spymemcached sums the weights in a Java int. */
	{ .algo = &ring_algo_spymemcached, .label = LABEL_STRIPPED_PORT, .count = COUNT_40, .digest = words_of_md5, .points = 4,
	  .port = ":11211", .tie = TIE_LAST },
	{ .algo = &ring_algo_spymemcached, .label = LABEL_STRIPPED_PORT, .count = COUNT_FLOAT_EPSILON, .digest = words_of_md5,
	  .points = 4, .port = ":11211", .tie = TIE_LAST, .weight_max = INT32_MAX },
	{ .algo = &ring_algo_couchbase, .label = LABEL_PORT, .count = COUNT_40, .digest = words_of_md5, .points = 4,
	  .port = ":11210", .tie = TIE_LAST },
	{ .algo = &ring_algo_uhashring, .count = COUNT_INTEGER, .digest = words_of_md5, .points = 4, .tie = TIE_LAST },
	{ .algo = &ring_algo_uhashring_default, .count = COUNT_160_A_WEIGHT, .digest = md5_as_number, .points = 1, .tie = TIE_LAST },
	{ .algo = &ring_algo_hash_ring, .count = COUNT_INTEGER, .digest = words_of_md5, .points = 3, .tie = TIE_LAST },
	{ .algo = &ring_algo_node_hashring, .count = COUNT_DOUBLE, .digest = words_of_md5, .points = 4 },
	{ .algo = &ring_algo_node_memcached, .label = LABEL_SHORT, .count = COUNT_DOUBLE, .digest = words_of_md5, .points = 4,
	  .port = ":11211" },
	{ .algo = &ring_algo_dalli, .label = LABEL_PORT, .count = COUNT_DOUBLE_160, .digest = sha1_downwards, .points = 1,
	  .port = ":11211", .socket = "", .bare = true, .between = ':', .tie = TIE_LAST },
};

const struct ketama *ketama_row(const struct ring_algo *algo, bool weighted)
{
	const size_t n = sizeof rows / sizeof *rows;
	size_t i = 0;

	while (i < n - 1 && rows[i].algo != algo)
		i++;
	assert(rows[i].algo == algo);
	return &rows[i + (weighted && i + 1 < n && rows[i + 1].algo == algo)];
}

static void hash_md5(const struct ring *r, const struct ring_key *keys, size_t n, uint64_t *hash)
{
	md5_batch(keys, n, hash, r->conf.cpu);
}

/* Python's bisect() skips the points that equal the key's hash. */
static void hash_md5_beyond(const struct ring *r, const struct ring_key *keys, size_t n, uint64_t *hash)
{
	md5_batch(keys, n, hash, r->conf.cpu);
	for (size_t i = 0; i < n; i++)
		hash[i]++;
}

static void hash_number_beyond(const struct ring *r, const struct ring_key *keys, size_t n, uint64_t *hash)
{
	(void)r;
	for (size_t i = 0; i < n; i++) {
		uint64_t number[KETAMA_WORDS];

		md5_as_number((const char *)keys[i].p, keys[i].len, number);
		hash[i] = *number + 1;
	}
}

static void hash_one_at_a_time(const struct ring *r, const struct ring_key *keys, size_t n, uint64_t *hash)
{
	(void)r;
	for (size_t i = 0; i < n; i++)
		hash[i] = (uint64_t)one_at_a_time(keys[i].p, keys[i].len) << 32;
}

static void hash_twemproxy(const struct ring *r, const struct ring_key *keys, size_t n, uint64_t *hash)
{
	for (size_t i = 0; i < n; i++)
		hash[i] = (uint64_t)settled_hash(r->set, keys[i], fnv1a_64_low) << 32;
}

/* Returns the length in bytes of the key's first `characters` UTF-8 characters. */
static size_t prefix_bytes(const struct ring_key *key, size_t characters)
{
	size_t i = 0;

	while (i < key->len && (key->p[i] >> 6 == 2 || characters--))
		i++;
	return i;
}

/* Dalli shortens a key of over 250 characters to a prefix plus its MD5, and hashes the result. */
static uint32_t dalli_hash(const struct ring_key *key)
{
	static const char digits[] = "0123456789abcdef", between[] = ":md5:";
	enum { KEY_MAX = 250, KEPT = 212 };
	char hex[32];
	uint32_t word[KETAMA_WORDS], crc;

	if (key->len <= KEY_MAX || prefix_bytes(key, KEY_MAX) == key->len)
		return crc32_key(key->p, key->len);
	md5(key->p, key->len, word);
	for (int i = 0; i < 32; i++)
		hex[i] = digits[word[i / 8] >> (i % 8 / 2 * 8 + (i % 2 ? 0 : 4)) & 15];
	crc = crc32_ieee(0, key->p, prefix_bytes(key, KEPT));
	crc = crc32_ieee(crc, between, sizeof between - 1);
	return crc32_ieee(crc, hex, sizeof hex);
}

static void hash_crc32_downwards(const struct ring *r, const struct ring_key *keys, size_t n, uint64_t *hash)
{
	(void)r;
	for (size_t i = 0; i < n; i++)
		hash[i] = (uint64_t)~dalli_hash(&keys[i]) << 32;
}

static void explain_beyond(const struct ring *r, uint64_t hash, struct ring_why *why)
{
	points_algo_explain32(r, hash, why);
	why->text = why->point > why->hash ? "the first point after the hash"
					   : "no point after the hash: it wraps to the first point";
}

static void explain_number_beyond(const struct ring *r, uint64_t hash, struct ring_why *why)
{
	points_algo_explain(r, hash, why);
	why->hash--;
	why->text = why->point > why->hash ? "the first point after the hash"
					   : "no point after the hash: it wraps to the first point";
}

static void explain_downwards(const struct ring *r, uint64_t hash, struct ring_why *why)
{
	points_algo_explain32(r, hash, why);
	why->hash = (uint32_t)~why->hash;
	why->point = (uint32_t)~why->point;
	why->text = why->point <= why->hash ? "the last point at or before the hash"
					    : "no point at or before the hash: it wraps to the last of all";
}

#define KETAMA(NAME, SUMMARY, TRAITS, ZERO, HASH, EXPLAIN) {            \
	.name = (NAME),                                                 \
	.summary = (SUMMARY),                                           \
	.takes = (TRAITS) & RING_UNWEIGHTED ? nullptr : "weights whose sum fits 32 bits (spymemcached: 31)", \
	.traits = RING_COMPAT | RING_LISTED | (TRAITS),                 \
	.zero = (ZERO),                                                 \
	.build = ketama_build,                                          \
	.release = points_algo_release,                                 \
	.hash = (HASH),                                                 \
	.owner = points_algo_owner,                                     \
	.walk = points_algo_walk,                                       \
	.explain = (EXPLAIN),                                           \
	.shares = points_algo_shares,                                   \
	.bytes = points_algo_bytes,                                     \
}

#define ROUNDED (RING_KETAMA | RING_EXCESS)

const struct ring_algo ring_algo_libmemcached =
	KETAMA("libmemcached", "libmemcached with ketama_weighted, which is not its default", ROUNDED | RING_ADDRESSED,
	       RING_ZERO_IS_ONE, hash_md5, points_algo_explain32);

const struct ring_algo ring_algo_libmemcached_plain =
	KETAMA("libmemcached-plain", "libmemcached's ketama without weights, keys by one_at_a_time", RING_EXCESS | RING_ADDRESSED,
	       RING_ZERO_IS_ONE, hash_one_at_a_time, points_algo_explain32);

const struct ring_algo ring_algo_libmemcached_spy =
	KETAMA("libmemcached-spy", "libmemcached's weighted ketama in its spymemcached mode", ROUNDED | RING_ADDRESSED,
	       RING_ZERO_IS_ONE, hash_md5, points_algo_explain32);

const struct ring_algo ring_algo_twemproxy =
	KETAMA("twemproxy", "twemproxy (nutcracker): ketama, keys by fnv1a_64", ROUNDED | RING_ADDRESSED | RING_NAMED | RING_SECTIONED,
	       RING_ZERO_REFUSED, hash_twemproxy, points_algo_explain32);

const struct ring_algo ring_algo_ketama =
	KETAMA("ketama", "last.fm's libketama, the first of the family", ROUNDED | RING_ADDRESSED,
	       RING_ZERO_REFUSED, hash_md5, points_algo_explain32);

const struct ring_algo ring_algo_spymemcached =
	KETAMA("spymemcached", "spymemcached's ketama locator, which is not its default", ROUNDED | RING_ADDRESSED,
	       RING_ZERO_COUNTS, hash_md5, points_algo_explain32);

/* Each node always has 40 labels, so a change of nodes never alters the points of the others. */
const struct ring_algo ring_algo_couchbase =
	KETAMA("couchbase", "Couchbase's clients on a memcached bucket (RFC 26)", RING_UNWEIGHTED | RING_ADDRESSED,
	       RING_ZERO_DRAINS, hash_md5, points_algo_explain32);

const struct ring_algo ring_algo_uhashring =
	KETAMA("uhashring", "Python's uhashring with hash_fn='ketama'", RING_EXCESS, RING_ZERO_COUNTS, hash_md5_beyond, explain_beyond);

const struct ring_algo ring_algo_uhashring_default =
	KETAMA("uhashring-default", "Python's uhashring without hash_fn", 0, RING_ZERO_DRAINS, hash_number_beyond,
	       explain_number_beyond);

const struct ring_algo ring_algo_hash_ring =
	KETAMA("hash-ring", "Python's hash_ring: three points per label", RING_EXCESS, RING_ZERO_COUNTS, hash_md5_beyond, explain_beyond);

const struct ring_algo ring_algo_node_hashring =
	KETAMA("node-hashring", "npm's hashring", ROUNDED, RING_ZERO_IS_ONE, hash_md5, points_algo_explain32);

const struct ring_algo ring_algo_node_memcached =
	KETAMA("node-memcached", "npm's memcached: node-hashring, but port 11211 is not hashed", ROUNDED | RING_ADDRESSED,
	       RING_ZERO_IS_ONE, hash_md5, points_algo_explain32);

const struct ring_algo ring_algo_dalli =
	KETAMA("dalli", "Ruby's dalli: points by SHA-1, keys by CRC-32", RING_EXCESS | RING_ADDRESSED, RING_ZERO_COUNTS,
	       hash_crc32_downwards, explain_downwards);
