/* identify_trial: see identify_trial.h */
#include "cmd/hashring/identify/identify_trial.h"

#include <stdlib.h>
#include <string.h>

#include "cmd/hashring/input/flow.h"

enum { POINTS_MAX = 1 << 24, POINTS_PER_WEIGHT = 160, HAPROXY_POINTS = 16, HAPROXY_WEIGHT_MAX = 256 };

static uint64_t points_per_weight(const struct ring_algo *algo, const struct ring_conf *conf)
{
	const char *name = ring_algo_name(algo);

	if (!strcmp(name, "ring"))
		return conf->points ? conf->points : RING_POINTS_DEFAULT;
	if (!strcmp(name, "nginx") || !strcmp(name, "uhashring-default"))
		return POINTS_PER_WEIGHT;
	if (!strncmp(name, "haproxy", 7))
		return HAPROXY_POINTS;
	return !strcmp(name, "anchor") || !strcmp(name, "jump");
}

bool trial_too_large(const struct ring_algo *algo, const struct trial_conf *conf)
{
	uint64_t weight = 0;

	for (uint32_t i = 0; i < conf->n; i++) {
		if (conf->nodes[i].weight > HAPROXY_WEIGHT_MAX && !strncmp(ring_algo_name(algo), "haproxy", 7))
			return false;   /* the layout refuses these nodes */
		weight += conf->nodes[i].weight;
	}
	return weight * points_per_weight(algo, &conf->ring) > POINTS_MAX;
}

static int by_name(const void *a, const void *b, void *nodes)
{
	const struct ring_node *node = nodes;

	return ring_node_cmp(&node[*(const uint32_t *)a], &node[*(const uint32_t *)b]);
}

/* Lists the nodes as `hashring -a LAYOUT` does, with the same checks of their names. */
static bool list_nodes(struct trial *t, const struct trial_conf *conf)
{
	struct state *s = &t->state;
	const unsigned traits = ring_algo_traits(s->algo);
	struct nodes_fault fault;

	t->position = must_calloc(conf->n, sizeof *t->position);
	for (uint32_t i = 0; i < conf->n; i++)
		t->position[i] = conf->order ? conf->order[i] : i;
	if (!(traits & (RING_LISTED | RING_NUMBERED)))
		qsort_r(t->position, conf->n, sizeof *t->position, by_name, (void *)(uintptr_t)conf->nodes);
	s->nodes.algo = s->algo;
	for (uint32_t i = 0; i < conf->n; i++) {
		const struct ring_node *node = &conf->nodes[t->position[i]];

		if (nodes_add(&s->nodes, node->name, node->name_len, node->weight, nullptr, 0, &fault))
			return false;
	}
	if (nodes_end(&s->nodes, &fault))
		return false;
	return !(traits & RING_TOKENED) || like_tokens(&s->like, &s->nodes) == RING_NONE;
}

static bool build_ring(struct trial *t, struct ring_conf conf)
{
	struct state *s = &t->state;
	int rc = RING_OK;

	conf.set = &s->like.set;
	if (ring_algo_traits(s->algo) & RING_NUMBERED && !conf.state) {
		rc = ring_state_init(&s->numbering, s->algo, s->nodes.at, s->nodes.n, 0);
		conf.state = &s->numbering;
	}
	if (rc == RING_OK)
		rc = ring_new(&t->ring, s->algo, &conf, s->nodes.at, s->nodes.n);
	if (rc == RING_ENOMEM)
		die(EXIT_SYSTEM, "cannot build the layout %s for %u nodes: out of memory", ring_algo_name(s->algo), s->nodes.n);
	return rc == RING_OK;
}

bool trial_init(struct trial *t, const struct ring_algo *algo, const struct trial_conf *conf)
{
	*t = (struct trial){ .state.algo = algo };
	if (!trial_too_large(algo, conf) && list_nodes(t, conf) && build_ring(t, conf->ring))
		return true;
	trial_release(t);
	return false;
}

void trial_release(struct trial *t)
{
	ring_free(t->ring);
	state_release(&t->state);
	free(t->position);
}

void trial_owners(const struct trial *t, const struct ring_key *key, size_t n, uint32_t *owner)
{
	uint64_t hash[FLOW_BATCH];

	for (size_t at = 0; at < n; at += FLOW_BATCH) {
		size_t batch = n - at < FLOW_BATCH ? n - at : FLOW_BATCH;

		ring_hash(t->ring, key + at, batch, hash);
		ring_owner(t->ring, hash, batch, owner + at);
	}
	for (size_t i = 0; i < n; i++)
		owner[i] = t->position[owner[i]];
}

size_t trial_explained(const struct trial *t, const struct ring_key *key, const uint32_t *observed, size_t n)
{
	const bool empty_is_random = ring_algo_traits(t->state.algo) & RING_EMPTY_RANDOM;
	uint32_t owner[FLOW_BATCH];
	size_t explained = 0;

	for (size_t at = 0; at < n; at += FLOW_BATCH) {
		size_t batch = n - at < FLOW_BATCH ? n - at : FLOW_BATCH;

		trial_owners(t, key + at, batch, owner);
		for (size_t i = 0; i < batch; i++) {
			if (empty_is_random && !key[at + i].len)
				explained += observed[at + i] != RING_NONE;
			else
				explained += observed[at + i] == owner[i];
		}
	}
	return explained;
}
