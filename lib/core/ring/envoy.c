/*
 * envoy: Envoy's load balancing policies ring_hash and maglev (ring_hash_lb.cc, maglev_lb.cc, thread_aware_lb_impl.cc).
 *
 * Both normalize the weights to doubles and then accumulate them.  This file adds the same numbers in the same order,
 * because integer arithmetic gives a different result for nearly every weighted table.  Without settings, each node is
 * one host whose key is the node's name.
 *
 * With several priority levels, a key's hash modulo 100 selects the level.  The rings of all levels are stored as one
 * set of points, and their tables one after another.
 */
#include "lib/core/ring/envoy.h"

#include <stdlib.h>
#include <string.h>

#include "lib/core/ring/compat.h"
#include "lib/core/ring/hash.h"
#include "lib/core/ring/maglev.h"

#define MURMUR_SEED UINT32_C(0xc70f6907)        /* that of libstdc++'s std::hash */

static const struct ring_envoy defaults = {
	.ring_size_min = ENVOY_RING_SIZE_MIN, .ring_size_max = ENVOY_RING_SIZE_MAX, .table_size = RING_TABLE_DEFAULT,
	.levels = 1,
};

static const struct ring_envoy *settings(const struct ring *r)
{
	return r->set->envoy ? r->set->envoy : &defaults;
}

static uint32_t host_count(const struct ring *r, uint32_t level)
{
	return r->set->envoy ? r->set->envoy->level[level].hosts : r->n;
}

/* Without settings, a drained node is a host of share 0. */
static struct envoy_host host_at(const struct ring *r, uint32_t level, uint32_t i)
{
	if (r->set->envoy)
		return r->set->envoy->level[level].host[i];
	return (struct envoy_host){ r->nodes[i].name, r->nodes[i].name_len, i, (double)r->nodes[i].weight / (double)r->weight };
}

static bool has_levels(const struct ring *r)
{
	return settings(r)->levels > 1;
}

static uint32_t level_of(const struct ring *r, uint64_t hash)
{
	return settings(r)->level_of_hash[hash % ENVOY_PERCENTS];
}

static uint64_t hash_bytes(const void *p, size_t len, bool murmur)
{
	return murmur ? murmur64a(p, len, MURMUR_SEED) : xxh64(p, len, 0);
}

static void hash_keys(const struct ring *r, const struct ring_key *keys, size_t n, uint64_t *hash)
{
	const bool murmur = settings(r)->murmur_keys;
	uint8_t room[16];

	for (size_t i = 0; i < n; i++) {
		struct ring_key key = r->set->part ? r->set->part(r->set, keys[i], room) : keys[i];

		hash[i] = hash_bytes(key.p, key.len, murmur);
	}
}

/* The host of the least share gets a whole number of points, unless the ring would exceed its maximum size. */
static double scale_for(const struct ring_envoy *set, double least)
{
	double points = (double)(uint64_t)(least * set->ring_size_min);

	if (points < least * set->ring_size_min)
		points++;
	return points / least < set->ring_size_max ? points / least : set->ring_size_max;
}

double envoy_ring_scale(const struct ring_envoy *set, const struct envoy_level *level)
{
	double least = 1.0;

	for (uint32_t i = 0; i < level->hosts; i++)
		if (level->host[i].share < least)
			least = level->host[i].share;
	return scale_for(set, least);
}

/* The running sums that distribute a level's points to its hosts, in their order. */
struct deal {
	double scale, target;
	uint32_t dealt;
};

static struct deal deal_begin(const struct ring *r, uint32_t level)
{
	uint32_t least = RING_WEIGHT_MAX;

	if (r->set->envoy)
		return (struct deal){ .scale = envoy_ring_scale(r->set->envoy, &r->set->envoy->level[level]) };
	for (uint32_t i = 0; i < r->n; i++)
		if (r->nodes[i].weight && r->nodes[i].weight < least)
			least = r->nodes[i].weight;
	return (struct deal){ .scale = scale_for(&defaults, (double)least / (double)r->weight) };
}

/* Returns the number of points of the next host. */
static uint32_t deal_next(struct deal *d, double share)
{
	uint32_t before = d->dealt;

	d->target += d->scale * share;
	while (d->dealt < d->target)
		d->dealt++;
	return d->dealt - before;
}

static void add_points(struct points_sink *sink, const struct envoy_host *host, uint32_t n, bool murmur)
{
	char label[RING_NAME_BYTES_MAX + 1 + DECIMAL_BYTES_MAX];
	size_t len = host->key_len;

	memcpy(label, host->key, len);
	label[len++] = '_';
	for (uint32_t k = 0; k < n; k++)
		points_add(sink, hash_bytes(label, len + put_decimal(label + len, k), murmur), host->node);
}

/* Returns the number of points in all levels, and adds them to the sink unless it is NULL. */
static uint64_t deal_points(const struct ring *r, struct points_sink *sink)
{
	uint64_t total = 0;

	for (uint32_t level = 0; level < settings(r)->levels; level++) {
		struct deal deal = deal_begin(r, level);

		for (uint32_t i = 0; i < host_count(r, level); i++) {
			struct envoy_host host = host_at(r, level, i);
			uint32_t n = deal_next(&deal, host.share);

			if (sink)
				add_points(sink, &host, n, settings(r)->murmur_points);
		}
		total += deal.dealt;
	}
	return total;
}

static int envoy_points(const struct ring *r, struct points_sink *sink)
{
	deal_points(r, sink);
	return RING_OK;
}

static int envoy_ring_build(struct ring *r)
{
	if (!r->set->envoy && r->weight > UINT32_MAX)   /* Envoy refuses such a sum */
		return RING_ENODES;
	return points_build(&r->points, r, envoy_points, deal_points(r, NULL), NULL);
}

/* Returns the first point at or after the hash that belongs to the hash's level.  Every level has a point. */
static const struct point *level_point(const struct ring *r, uint64_t hash)
{
	uint32_t at = points_find(&r->points, hash);

	while (settings(r)->level_of_node[r->points.at[at].node] != level_of(r, hash))
		at = (at + 1) % r->points.n;
	return &r->points.at[at];
}

static void envoy_ring_owner(const struct ring *r, const uint64_t *hash, size_t n, uint32_t *owner)
{
	if (!has_levels(r)) {
		points_algo_owner(r, hash, n, owner);
		return;
	}
	for (size_t i = 0; i < n; i++)
		owner[i] = level_point(r, hash[i])->node;
}

static void envoy_ring_explain(const struct ring *r, uint64_t hash, struct ring_why *why)
{
	points_algo_explain(r, hash, why);
	if (!has_levels(r))
		return;
	why->point = point_hash(level_point(r, hash));
	why->owner = level_point(r, hash)->node;
	why->text = "the next point in the ring of the priority level that hash mod 100 selects";
}

static bool envoy_ring_shares(const struct ring *r, uint64_t *share)
{
	return !has_levels(r) && points_algo_shares(r, share);
}

const struct ring_algo ring_algo_envoy_ring = {
	.name = "envoy-ring",
	.summary = "Envoy's ring_hash, xxHash64, ring sizes by default",
	.takes = "weights of at most 4294967295 in all",
	.traits = RING_COMPAT | RING_LISTED | RING_EXCESS | RING_ADDRESSED | RING_SECTIONED,
	.zero = RING_ZERO_REFUSED,
	.build = envoy_ring_build,
	.release = points_algo_release,
	.hash = hash_keys,
	.owner = envoy_ring_owner,
	.walk = points_algo_walk,
	.explain = envoy_ring_explain,
	.shares = envoy_ring_shares,
	.bytes = points_algo_bytes,
};

/* The state of a host while the table is filled. */
struct claimant {
	double share, target;
	uint32_t node, at, skip;
};

static struct maglev level_table(const struct ring *r, uint32_t level)
{
	return (struct maglev){ r->maglev.entry + (size_t)level * r->maglev.size, r->maglev.size };
}

static void claim(const struct maglev *m, struct claimant *c)
{
	while (m->entry[c->at] != RING_NONE) {
		c->at += c->skip;
		if (c->at >= m->size)
			c->at -= m->size;
	}
	m->entry[c->at] = c->node;
}

/* A host of the greatest share claims an entry in every round, and one with a third of that share in every third. */
static void fill(const struct maglev *m, struct claimant *c, uint32_t n)
{
	double greatest = 0;
	uint32_t claimed = 0;

	for (uint32_t i = 0; i < n; i++)
		if (c[i].share > greatest)
			greatest = c[i].share;
	for (uint32_t round = 1; claimed < m->size; round++) {
		for (uint32_t i = 0; i < n && claimed < m->size; i++) {
			if (c[i].share <= 0 || round * c[i].share < c[i].target)
				continue;
			c[i].target += greatest;
			claim(m, &c[i]);
			claimed++;
		}
	}
}

/* The hosts take turns in the order of their keys. */
static int fill_level(const struct ring *r, uint32_t level)
{
	const struct maglev m = level_table(r, level);
	const uint32_t n = host_count(r, level);
	struct claimant *c = calloc(n, sizeof *c);

	if (!c)
		return RING_ENOMEM;
	for (uint32_t i = 0; i < n; i++) {
		struct envoy_host host = host_at(r, level, i);

		c[i].share = host.share;
		c[i].node = host.node;
		c[i].at = (uint32_t)(xxh64(host.key, host.key_len, 0) % m.size);
		c[i].skip = (uint32_t)(xxh64(host.key, host.key_len, 1) % (m.size - 1)) + 1;
	}
	memset(m.entry, 0xff, m.size * sizeof *m.entry);
	fill(&m, c, n);
	free(c);
	return RING_OK;
}

static int envoy_maglev_build(struct ring *r)
{
	const uint32_t size = r->conf.table ? r->conf.table : settings(r)->table_size, levels = settings(r)->levels;
	int rc = RING_OK;

	if ((uint64_t)size * levels > RING_SLOTS_MAX)
		return RING_ETOOBIG;
	if (!maglev_prime(size))
		return RING_ETABLE;
	if (!r->set->envoy && r->weight > UINT32_MAX)
		return RING_ENODES;
	r->maglev.entry = malloc((size_t)size * levels * sizeof *r->maglev.entry);
	r->maglev.size = size;
	if (!r->maglev.entry)
		return RING_ENOMEM;
	for (uint32_t level = 0; level < levels && rc == RING_OK; level++)
		rc = fill_level(r, level);
	return rc;      /* after an error, ring_new releases the table */
}

static uint32_t level_entry(const struct ring *r, uint64_t hash)
{
	return level_table(r, level_of(r, hash)).entry[maglev_slot(&r->maglev, hash)];
}

static void envoy_maglev_owner(const struct ring *r, const uint64_t *hash, size_t n, uint32_t *owner)
{
	if (!has_levels(r)) {
		maglev_algo_owner(r, hash, n, owner);
		return;
	}
	for (size_t i = 0; i < n; i++)
		owner[i] = level_entry(r, hash[i]);
}

static void envoy_maglev_explain(const struct ring *r, uint64_t hash, struct ring_why *why)
{
	maglev_algo_explain(r, hash, why);
	if (!has_levels(r))
		return;
	why->owner = level_entry(r, hash);
	why->text = "the entry in the table of the priority level that hash mod 100 selects";
}

static bool envoy_maglev_shares(const struct ring *r, uint64_t *share)
{
	return !has_levels(r) && maglev_algo_shares(r, share);
}

static size_t envoy_maglev_bytes(const struct ring *r)
{
	return settings(r)->levels * maglev_algo_bytes(r);
}

const struct ring_algo ring_algo_envoy_maglev = {
	.name = "envoy-maglev",
	.summary = "Envoy's maglev, xxHash64, a table of 65537 by default",
	.takes = "weights of at most 4294967295 in all",
	.traits = RING_COMPAT | RING_EXCESS | RING_TABLE | RING_ADDRESSED | RING_SECTIONED,
	.zero = RING_ZERO_REFUSED,
	.build = envoy_maglev_build,
	.release = maglev_algo_release,
	.hash = hash_keys,
	.owner = envoy_maglev_owner,
	.explain = envoy_maglev_explain,
	.shares = envoy_maglev_shares,
	.at = maglev_algo_at,
	.bytes = envoy_maglev_bytes,
};
