/*
 * carbon: the consistent-hashing router of Graphite's carbon-relay, with the hash types carbon_ch and fnv1a_ch.
 *
 * The ring has 65536 positions, and a destination has 100 points.  Collisions are therefore common.  A point whose position
 * is taken gets the next free one, so the order of the list matters.  That search does not wrap: a point can lie beyond the
 * last position, where it is never a key's first owner but still counts for replicas.
 */
#include "lib/core/ring/compat.h"
#include "lib/core/ring/hash.h"

#include <stdlib.h>
#include <string.h>

enum {
	POINTS = 100,
	POSITION_BITS = 16, POSITIONS = 1 << POSITION_BITS, SHIFT = 64 - POSITION_BITS,
	LABEL_BYTES_MAX = RING_NAME_BYTES_MAX + 32,
};

struct text {
	const char *p;
	size_t len;
};

/* The port is not hashed.  instance.p is nullptr if the name has no instance. */
struct destination {
	struct text host, instance;
};

static const char *find_or_end(const char *at, const char *end, char c)
{
	while (at < end && *at != c)
		at++;
	return at;
}

/* Parses HOST[:PORT[:INSTANCE]], where an IPv6 host is in brackets.  Returns false for any other name. */
static bool parse_destination(const struct ring_node *node, struct destination *d)
{
	const char *end = node->name + node->name_len;
	const bool bracketed = node->name_len && *node->name == '[';
	const char *host = node->name + bracketed, *at = find_or_end(host, end, bracketed ? ']' : ':'), *port;

	*d = (struct destination){ .host = { host, (size_t)(at - host) } };
	/* Python would escape these two characters in a label. */
	if (find_or_end(host, end, '\'') < end || find_or_end(host, end, '\\') < end)
		return false;
	if (at == host || (bracketed && at == end))
		return false;
	at += bracketed;
	if (at == end)
		return true;
	if (*at != ':')
		return false;
	port = ++at;
	while (at < end && *at >= '0' && *at <= '9')
		at++;
	if (at == port || (at < end && *at != ':'))
		return false;
	if (at < end)
		d->instance = (struct text){ at + 1, (size_t)(end - at - 1) };
	return true;
}

static char *put(char *to, const char *text, size_t len)
{
	memcpy(to, text, len);
	return to + len;
}

/* Writes the text as Python prints a string or None. */
static char *put_python(char *to, struct text text, bool quoted)
{
	if (!text.p)
		return put(to, "None", 4);
	if (quoted)
		*to++ = '\'';
	to = put(to, text.p, text.len);
	if (quoted)
		*to++ = '\'';
	return to;
}

static uint32_t position_of(const struct ring *r, const void *p, size_t len)
{
	uint32_t hash;

	if (r->algo == &ring_algo_carbon)
		return __builtin_bswap32(md5_word(p, len)) >> POSITION_BITS;
	hash = fnv1a_32_unsigned(p, len);
	return (hash ^ hash >> POSITION_BITS) % POSITIONS;
}

/* Point 7 of host:2004:a has the label "('host', 'a'):7" in carbon_ch, and "7-a" in fnv1a_ch. */
static uint32_t point_position(const struct ring *r, const struct destination *d, uint32_t number)
{
	char label[LABEL_BYTES_MAX], *to = label;

	if (r->algo == &ring_algo_carbon) {
		to = put_python(put(to, "(", 1), d->host, true);
		to = put_python(put(to, ", ", 2), d->instance, true);
		to = put(to, "):", 2);
		to += put_decimal(to, number);
	} else {
		to += put_decimal(to, number);
		to = put_python(put(to, "-", 1), d->instance, false);
	}
	return position_of(r, label, (size_t)(to - label));
}

/* Takes the first free position from `at` on.  skip[p] is 0 if p is free, and else counts positions from p that are taken. */
static uint32_t take_position(uint32_t *skip, uint32_t at)
{
	while (skip[at]) {
		skip[at] += skip[at + skip[at]];
		at += skip[at];
	}
	skip[at] = 1;
	return at;
}

/* The positions beyond the last one keep their order in the low bits. */
static uint64_t place_of(uint32_t position)
{
	const uint64_t within = position < POSITIONS ? position : POSITIONS - 1;

	return within << SHIFT | (position - within);
}

static int carbon_points(const struct ring *r, struct points_sink *sink)
{
	uint32_t *skip = calloc(POSITIONS + (size_t)r->live * POINTS, sizeof *skip);

	if (!skip)
		return RING_ENOMEM;
	for (uint32_t i = 0; i < r->n; i++) {
		struct destination d;

		if (!r->nodes[i].weight)
			continue;
		parse_destination(&r->nodes[i], &d);
		for (uint32_t number = 0; number < POINTS; number++)
			points_add(sink, place_of(take_position(skip, point_position(r, &d, number))), i);
	}
	free(skip);
	return RING_OK;
}

static bool text_equal(struct text a, struct text b)
{
	if (!a.p || !b.p)
		return a.p == b.p;
	return a.len == b.len && !memcmp(a.p, b.p, a.len);
}

/* Sets the zones in r->by_host and returns their number, or 0 if carbon refuses the nodes.  `d` is zeroed room for each node. */
static uint16_t number_hosts(struct ring *r, struct destination *d)
{
	uint16_t hosts = 0;

	for (uint32_t i = 0; i < r->n; i++) {
		uint16_t zone = 0;

		if (!r->nodes[i].weight)
			continue;
		if (!parse_destination(&r->nodes[i], &d[i]))
			return 0;
		for (uint32_t earlier = 0; earlier < i; earlier++) {
			if (!text_equal(d[earlier].host, d[i].host))
				continue;
			if (text_equal(d[earlier].instance, d[i].instance))
				return 0;
			zone = r->by_host[earlier].zone;
		}
		r->by_host[i].zone = zone ? zone : ++hosts;
	}
	return hosts;
}

static bool has_zones(const struct ring *r)
{
	for (uint32_t i = 0; i < r->n; i++)
		if (r->nodes[i].zone)
			return true;
	return false;
}

static int carbon_build(struct ring *r)
{
	struct destination *destinations;
	uint16_t hosts;

	if (r->n > RING_CARBON_NODES_MAX)
		return RING_ENODES;
	r->by_host = malloc(r->n * sizeof *r->by_host);
	destinations = calloc(r->n, sizeof *destinations);
	if (!r->by_host || !destinations) {
		free(destinations);
		return RING_ENOMEM;
	}
	memcpy(r->by_host, r->nodes, r->n * sizeof *r->by_host);
	hosts = number_hosts(r, destinations);
	free(destinations);
	if (!hosts)
		return RING_ENODES;
	/* DIVERSE_REPLICAS, carbon's default, allows one replica per host.  The caller's zones replace that rule. */
	if (!has_zones(r)) {
		r->nodes = r->by_host;
		r->zones = r->owners_max = hosts;
	}
	return points_build(&r->points, r, carbon_points, (uint64_t)r->live * POINTS, nullptr);
}

static void carbon_release(struct ring *r)
{
	points_algo_release(r);
	free(r->by_host);
}

static void carbon_hash(const struct ring *r, const struct ring_key *keys, size_t n, uint64_t *hash)
{
	for (size_t i = 0; i < n; i++)
		hash[i] = place_of(position_of(r, keys[i].p, keys[i].len));
}

static void carbon_explain(const struct ring *r, uint64_t hash, struct ring_why *why)
{
	points_algo_explain(r, hash, why);
	why->hash_bits = POSITION_BITS;
	why->hash >>= SHIFT;
	why->point >>= SHIFT;
}

static size_t carbon_bytes(const struct ring *r)
{
	return points_algo_bytes(r) + r->n * sizeof *r->by_host;
}

#define CARBON(NAME, SUMMARY) {                                                 \
	.name = (NAME),                                                         \
	.summary = (SUMMARY),                                                   \
	.takes = "up to 4096 of HOST[:PORT[:INSTANCE]], each pair of host and instance once, without quotes or weights", \
	.traits = RING_COMPAT | RING_LISTED | RING_EXCESS | RING_UNWEIGHTED,    \
	.build = carbon_build,                                                  \
	.release = carbon_release,                                              \
	.hash = carbon_hash,                                                    \
	.owner = points_algo_owner,                                             \
	.walk = points_algo_walk,                                               \
	.explain = carbon_explain,                                              \
	.shares = points_algo_shares,                                           \
	.bytes = carbon_bytes,                                                  \
}

const struct ring_algo ring_algo_carbon = CARBON("carbon_ch", "Graphite's carbon-relay with its default hash, 16 bits of MD5");
const struct ring_algo ring_algo_carbon_fnv1a = CARBON("fnv1a_ch", "Graphite's carbon-relay with FNV-1a, folded to 16 bits");
