/*
 * cassandra: tokens of Murmur3Partitioner (Cassandra, ScyllaDB).
 *
 * A node owns the keys whose token is at or before one of its own and after the
 * next lower one of any node; replicas are the next nodes onwards.  Which tokens
 * a node has is the cluster's to say: they are in the settings.  If none are,
 * each node has one, as the documentation has it for clusters without virtual
 * nodes, evenly spaced in the order of the list: -2^63 + i * floor(2^64 / n).
 *
 * Tokens are signed; as places on the circle their sign bit is flipped.
 */
#include "lib/core/ring/algo.h"
#include "lib/core/ring/hash.h"

#define SIGN (UINT64_C(1) << 63)

static int given_points(const struct ring *r, struct points_sink *sink)
{
	const struct ring_settings *set = r->set;

	for (uint32_t i = 0; i < set->tokens; i++)
		if (r->nodes[set->token[i].node].weight)
			points_add(sink, (uint64_t)set->token[i].token ^ SIGN, set->token[i].node);
	return RING_OK;
}

static int even_points(const struct ring *r, struct points_sink *sink)
{
	/* floor(2^64 / live); of a single node, whose only token is the lowest, it is not used. */
	uint64_t step = UINT64_MAX / r->live + (UINT64_MAX % r->live == r->live - 1), place = 0;

	for (uint32_t i = 0; i < r->n; i++) {
		if (!r->nodes[i].weight)
			continue;
		points_add(sink, place, i);
		place += step;
	}
	return RING_OK;
}

/* Two nodes with one token: the cluster would not let the second join. */
static int check_distinct(struct points *p)
{
	for (uint32_t i = 1; i < p->n; i++) {
		if (point_hash(&p->at[i - 1]) != point_hash(&p->at[i]))
			continue;
		points_release(p);
		return RING_ENODES;
	}
	return RING_OK;
}

static int cassandra_build(struct ring *r)
{
	const struct ring_settings *set = r->set;
	uint64_t total = 0;
	int rc;

	if (!set->tokens)
		return points_build(&r->points, r, even_points, r->live, NULL);
	for (uint32_t i = 0; i < set->tokens; i++)
		total += r->nodes[set->token[i].node].weight;
	rc = points_build(&r->points, r, given_points, total, NULL);
	return rc == RING_OK ? check_distinct(&r->points) : rc;
}

static void cassandra_hash(const struct ring *r, const struct ring_key *keys, size_t n, uint64_t *hash)
{
	(void)r;
	for (size_t i = 0; i < n; i++)
		hash[i] = (uint64_t)cassandra_token(keys[i].p, keys[i].len) ^ SIGN;
}

/* Tokens in two's complement, as cassandra_token gives them. */
static void cassandra_explain(const struct ring *r, uint64_t hash, struct ring_why *why)
{
	points_algo_explain(r, hash, why);
	why->text = why->point >= hash ? "the first token at or after the key's"
				       : "no token at or after the key's: it wraps to the lowest";
	why->hash ^= SIGN;
	why->point ^= SIGN;
	why->is_signed = true;
}

const struct ring_algo ring_algo_cassandra = {
	.name = "cassandra",
	.summary = "Cassandra's Murmur3 tokens: NAME@TOKEN+TOKEN, or evenly spaced",
	.takes = "NAME@TOKEN+TOKEN for all names or for none, each 64-bit token of Murmur3Partitioner once, and no weights",
	.traits = RING_COMPAT | RING_LISTED | RING_EXCESS | RING_UNWEIGHTED | RING_TOKENED,
	.build = cassandra_build,
	.release = points_algo_release,
	.hash = cassandra_hash,
	.owner = points_algo_owner,
	.walk = points_algo_walk,
	.explain = cassandra_explain,
	.shares = points_algo_shares,
	.bytes = points_algo_bytes,
};
