/*
 * `ring`: consistent hashing on a circle (Karger et al. 1997).
 *
 * A node of weight w has w * V points, SipHash(key, name || j) for j = 0, 1, ...
 * as four little-endian bytes.  Nothing is normalised by the other nodes, so a
 * node that comes, goes or changes its weight moves no key between two others.
 * Equal points go to the first name.
 *
 * A lazy ring starts without points.  For a few hashes, a *scan* computes every point once, and keeps only each node's first
 * point at or after each hash.  Clockwise from such a hash, the nodes then first appear in the same order as on the whole
 * ring.  So its owner, its replicas and its explanation are the same, and come from the same code.
 */
#include "lib/core/ring/algo.h"
#include "lib/core/ring/hash.h"
#include "lib/core/ring/lanes.h"

#include <stdlib.h>

enum {
	BATCH = 256,
	SCANS_MAX = 2,                  /* a last line without a newline arrives on its own */
	SCAN_HASHES_MAX = 32,
	SCAN_SAVING_MIN = 8,            /* a scan keeps at most one point in so many */
};

static uint32_t points_a_weight(const struct ring *r)
{
	return r->conf.points ? r->conf.points : RING_POINTS_DEFAULT;
}

/* Computes up to BATCH points of the node, starting with number `first`.  Returns how many, or 0 after the last. */
static uint32_t node_points(const struct ring *r, const struct ring_node *node, uint32_t first, uint64_t point[BATCH])
{
	const uint32_t left = node->weight * points_a_weight(r) - first, n = left < BATCH ? left : BATCH;

	if (n)
		siphash_series(r->conf.key, node->name, node->name_len, first, n, point, r->conf.cpu);
	return n;
}

static int circle_points(const struct ring *r, struct points_sink *sink)
{
	uint64_t point[BATCH];

	for (uint32_t i = 0; i < r->n; i++)
		for (uint32_t first = 0, n; (n = node_points(r, &r->nodes[i], first, point)); first += n)
			for (uint32_t b = 0; b < n; b++)
				points_add(sink, point[b], i);
	return RING_OK;
}

static int build_whole(struct ring *r)
{
	return points_build(&r->points, r, circle_points, r->weight * points_a_weight(r), NULL);
}

/* Returns the least of `least` and the clockwise distances from the hash to the points. */
static uint64_t least_distance(uint64_t least, uint64_t hash, const uint64_t *point, uint32_t n)
{
	for (uint32_t b = 0; b < n; b++)
		if (point[b] - hash < least)
			least = point[b] - hash;
	return least;
}

/* Sets nearest[k] to the node's first point at or after hash[k]. */
static void scan_node(const struct ring *r, const struct ring_node *node, const uint64_t *hash, size_t hashes, uint64_t *nearest)
{
	uint64_t point[BATCH], distance[SCAN_HASHES_MAX];

	for (size_t k = 0; k < hashes; k++)
		distance[k] = UINT64_MAX;
	for (uint32_t first = 0, n; (n = node_points(r, node, first, point)); first += n)
		for (size_t k = 0; k < hashes; k++)
			distance[k] = least_distance(distance[k], hash[k], point, n);
	for (size_t k = 0; k < hashes; k++)
		nearest[k] = hash[k] + distance[k];
}

static int scanned_points(const struct ring *r, struct points_sink *sink)
{
	const uint64_t *nearest = r->lazy.nearest;

	for (uint32_t i = 0; i < r->n; i++)
		for (size_t k = 0; k < r->lazy.hashes && r->nodes[i].weight; k++)
			points_add(sink, *nearest++, i);
	return RING_OK;
}

static int build_by_scan(struct ring *r, const uint64_t *hash, size_t hashes)
{
	uint64_t *nearest = malloc(r->live * hashes * sizeof *nearest);
	int rc;

	if (!nearest)
		return RING_ENOMEM;
	for (uint32_t i = 0, live = 0; i < r->n; i++)
		if (r->nodes[i].weight)
			scan_node(r, &r->nodes[i], hash, hashes, nearest + hashes * live++);
	points_release(&r->points);
	r->lazy.nearest = nearest;
	r->lazy.hashes = hashes;
	rc = points_build(&r->points, r, scanned_points, r->live * hashes, NULL);
	free(nearest);
	return rc;
}

static bool is_scan_cheaper(const struct ring *r, size_t hashes)
{
	return hashes <= SCAN_HASHES_MAX && hashes * r->live * SCAN_SAVING_MIN <= r->weight * points_a_weight(r);
}

uint64_t ring_points_deferred(const struct ring *r)
{
	return r->lazy.partial ? r->weight * points_a_weight(r) : 0;
}

int ring_complete(struct ring *r)
{
	int rc;

	if (!r->lazy.partial)
		return RING_OK;
	points_release(&r->points);
	rc = build_whole(r);
	r->lazy.partial = rc != RING_OK;
	return rc;
}

int ring_prepare(struct ring *r, const uint64_t *hash, size_t n)
{
	if (!r->lazy.partial || !n)
		return RING_OK;
	return r->lazy.scans++ < SCANS_MAX && is_scan_cheaper(r, n) ? build_by_scan(r, hash, n) : ring_complete(r);
}

static int circle_build(struct ring *r)
{
	/* The first condition keeps the product from overflowing. */
	if (r->weight > RING_POINTS_MAX || r->weight * points_a_weight(r) > RING_POINTS_MAX)
		return RING_ETOOBIG;
	r->lazy.partial = r->set->lazy;
	return r->lazy.partial ? RING_OK : build_whole(r);
}

static void circle_hash(const struct ring *r, const struct ring_key *keys, size_t n, uint64_t *hash)
{
	siphash_batch_prefetch(r->conf.key, keys, n, hash, r->conf.cpu, (struct lanes_prefetch){ r->points.line, r->points.shift });
}

const struct ring_algo ring_algo_ring = {
	.name = "ring",
	.summary = "a ring of SipHash points, in proportion to each node's weight",
	.build = circle_build,
	.release = points_algo_release,
	.hash = circle_hash,
	.owner = points_algo_owner,
	.walk = points_algo_walk,
	.explain = points_algo_explain,
	.shares = points_algo_shares,
	.bytes = points_algo_bytes,
};
