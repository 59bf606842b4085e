/*
 * like_envoy_levels: lists the hosts of each priority level that receives keys, in Envoy's order and with Envoy's
 * normalized weights (normalizeWeights in thread_aware_lb_impl.cc).
 */
#include "cmd/hashring/config/envoy/like_envoy.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/err.h"
#include "lib/base/stable_sort.h"

enum { NO_LEVEL = UINT8_MAX };
static const double FILL_STEPS_MAX = 1e9;       /* of all Maglev tables: a few seconds */

struct levels {
	struct envoy_reader *reader;
	struct envoy_host *host;        /* of all levels */
	uint32_t hosts;
	uint8_t *level_of_node;
	double *share;                  /* of each node, over all levels */
	uint64_t *weight;               /* of each node: the sum over its hosts */
	double points, fill_steps;

	uint32_t priority;              /* of the level being made */
	bool panic;
};

static bool receives_keys(const struct levels *l, const struct envoy_endpoint *e)
{
	return e->priority == l->priority && (l->panic || e->health == ENVOY_HEALTHY);
}

/* Adds the hosts of `n` localities, which together have the share `total`. */
static void add_hosts(struct levels *l, const struct envoy_locality *locality, uint32_t n, double total)
{
	struct envoy_reader *r = l->reader;
	const uint32_t first = l->hosts;
	uint64_t sum = 0;

	for (; n; n--, locality++) {
		for (uint32_t i = 0; i < locality->endpoints; i++) {
			const struct envoy_endpoint *e = &r->endpoint[locality->first + i];

			if (!receives_keys(l, e))
				continue;
			sum += e->weight;
			l->weight[e->node] += e->weight;
			l->host[l->hosts++] = (struct envoy_host){ e->key, (uint32_t)strlen(e->key), e->node, e->weight };
			if (sum > UINT32_MAX)
				envoy_fail(r, e->line, "the endpoints' weights add up to more than %u, which Envoy rejects", UINT32_MAX);
		}
	}
	for (uint32_t i = first; i < l->hosts; i++)
		l->host[i].share = l->host[i].share * total / (double)sum;
}

/* Within a priority, Envoy's own locality comes first, and the others follow by name. */
static int compare_localities(const struct envoy_locality *a, const struct envoy_locality *b)
{
	int order = a->priority != b->priority ? (int)a->priority - (int)b->priority : b->local - a->local;

	for (int i = 0; i < 3 && !order; i++)
		order = strcmp(a->name[i], b->name[i]);
	return order;
}

static int by_locality(const void *x, const void *y)
{
	const struct envoy_locality *a = x, *b = y;
	int order = compare_localities(a, b);

	return order ? order : (a->position > b->position) - (a->position < b->position);
}

/* Entries of the same locality are merged, and the last weight counts.  A locality without endpoints has no weight. */
static uint32_t merge(const struct levels *l, uint32_t first, uint32_t *weight)
{
	const struct envoy_reader *r = l->reader;
	uint32_t n = 0, endpoints = 0;

	*weight = 0;
	for (; first + n < r->localities && !compare_localities(&r->locality[first], &r->locality[first + n]); n++) {
		endpoints += r->locality[first + n].endpoints;
		if (r->locality[first + n].weighted)
			*weight = r->locality[first + n].weight;
	}
	if (!endpoints || r->locality[first].priority != l->priority)
		*weight = 0;
	return n;
}

static void add_weighted_localities(struct levels *l)
{
	struct envoy_reader *r = l->reader;
	uint64_t sum = 0;
	uint32_t weight;

	for (uint32_t i = 0; i < r->localities; sum += weight)
		i += merge(l, i, &weight);
	if (!sum)
		envoy_fail(r, r->assignment->line, "locality_weighted_lb_config is set, but no locality of priority %u has a "
			   "name and a load_balancing_weight, so Envoy uses no endpoint", l->priority);
	for (uint32_t i = 0, n; i < r->localities; i += n) {
		n = merge(l, i, &weight);
		if (weight)
			add_hosts(l, &r->locality[i], n, (double)weight / (double)sum);
	}
}

static int by_key(const void *a, const void *b)
{
	return strcmp(((const struct envoy_host *)a)->key, ((const struct envoy_host *)b)->key);
}

/* Returns the number of hosts that repeat a key.  The hosts are sorted by key. */
static uint32_t check_keys(struct envoy_reader *r, const struct envoy_host *host, uint32_t n)
{
	uint32_t repeated = 0;

	for (uint32_t i = 1; i < n; i++) {
		if (by_key(&host[i - 1], &host[i]))
			continue;
		repeated++;
		if (host[i - 1].node != host[i].node)
			envoy_fail(r, 0, "endpoints %.60s and %.60s are both hashed as '%.100s', so Envoy chooses between them "
				   "arbitrarily: give each its own hash_key or hostname", r->nodes->at[host[i - 1].node].name,
				   r->nodes->at[host[i].node].name, host[i].key);
	}
	return repeated;
}

/* A table takes a step per host and round, and a repeated key may probe the whole table again. */
static void prepare_table(struct levels *l, struct envoy_host *host, uint32_t n)
{
	struct envoy_reader *r = l->reader;
	double greatest = 0, sum = 0;

	stable_sort(host, n, sizeof *host, by_key);
	for (uint32_t i = 0; i < n; i++) {
		greatest = fmax(greatest, host[i].share);
		sum += host[i].share;
	}
	l->fill_steps += r->set->table_size * (n * greatest / sum + check_keys(r, host, n));
	if (l->fill_steps > FILL_STEPS_MAX || (uint64_t)r->set->table_size * r->set->levels > RING_SLOTS_MAX)
		envoy_fail(r, 0, "the Maglev table is too large for %u endpoints with these weights and priorities: "
			   "reduce table_size", r->endpoints);
}

/* If a host's number of points is fractional, the rounding depends on the hosts before it. */
static bool depends_on_order(const struct envoy_level *level, double scale)
{
	for (uint32_t i = 0; i < level->hosts; i++)
		if (scale * level->host[i].share != floor(scale * level->host[i].share))
			return true;
	return false;
}

static void check_order(const struct levels *l, const struct envoy_level *level, double scale)
{
	struct envoy_reader *r = l->reader;
	uint32_t localities = 0;

	for (uint32_t i = 0; i < r->localities; i++)
		localities += r->locality[i].priority == l->priority;
	if (localities < 2 || !depends_on_order(level, scale))
		return;
	if (r->live && !r->locality_weighted)
		like_warn(r->like, r->assignment->line, "config_dump sorts the endpoints by locality, but the ring depends on their "
			  "original order, so a few owners may differ: read the original endpoints for exact owners");
	else if (!r->live && r->locality_weighted && !r->local_name[0])
		like_warn(r->like, r->assignment->line, "Envoy puts its own locality first in the ring, which may change a few "
			  "owners: if Envoy runs with a locality, add node.locality to this file");
}

static void check_ring(struct levels *l, const struct envoy_level *level)
{
	struct envoy_reader *r = l->reader;
	struct envoy_host *sorted = must_calloc(level->hosts, sizeof *sorted);
	double scale = envoy_ring_scale(r->set, level);

	memcpy(sorted, level->host, level->hosts * sizeof *sorted);
	stable_sort(sorted, level->hosts, sizeof *sorted, by_key);
	check_keys(r, sorted, level->hosts);
	free(sorted);
	l->points += scale;
	if (l->points > ENVOY_RING_SIZE_MAX)
		envoy_fail(r, 0, "the rings of the priority levels have more than %d points in total: reduce minimum_ring_size",
			   ENVOY_RING_SIZE_MAX);
	check_order(l, level, scale);
}

static void credit_nodes(struct levels *l, const struct envoy_level *level, uint32_t percent)
{
	struct envoy_reader *r = l->reader;
	const uint8_t number = (uint8_t)(level - r->set->level);

	for (const struct envoy_host *h = level->host; h < level->host + level->hosts; h++) {
		if (r->policy == ENVOY_RING_HASH && l->level_of_node[h->node] != NO_LEVEL && l->level_of_node[h->node] != number)
			envoy_fail(r, 0, "endpoint %.100s receives keys in two priority levels, which hashring does not support",
				   r->nodes->at[h->node].name);
		l->level_of_node[h->node] = number;
		l->share[h->node] += h->share * percent / ENVOY_PERCENTS;
	}
}

static void add_level(struct levels *l, uint32_t percent)
{
	struct envoy_reader *r = l->reader;
	struct envoy_level *level = &r->set->level[r->set->levels++];
	struct envoy_host *first = l->host + l->hosts;

	if (r->locality_weighted)
		add_weighted_localities(l);
	else
		add_hosts(l, r->locality, r->localities, 1.0);
	*level = (struct envoy_level){ first, (uint32_t)(l->host + l->hosts - first) };
	if (!level->hosts)
		envoy_fail(r, r->assignment->line, "priority %u receives %u %% of the keys but has no healthy endpoint, so Envoy "
			   "fails those requests", l->priority, percent);
	if (r->failed)
		return;
	if (r->policy == ENVOY_MAGLEV)
		prepare_table(l, first, level->hosts);
	else
		check_ring(l, level);
	credit_nodes(l, level, percent);
	if (percent < ENVOY_PERCENTS || l->priority)
		like_summarize(r->like, ", %u %% to priority %u", percent, l->priority);
	if (l->panic)
		like_warn(r->like, r->assignment->line, "less than %u %% of the endpoints of priority %u are healthy, so Envoy is "
			  "in panic mode, and unhealthy endpoints own keys too (see healthy_panic_threshold)",
			  r->panic_threshold, l->priority);
}

/* A node's weight only sets its ideal fraction in reports.  It is the configured weight where that says the same. */
static void weigh_nodes(const struct levels *l)
{
	struct envoy_reader *r = l->reader;
	bool configured = !r->locality_weighted && r->set->levels == 1;

	for (uint32_t i = 0; i < r->nodes->n; i++)
		configured &= l->weight[i] <= RING_WEIGHT_MAX;
	for (uint32_t i = 0; i < r->nodes->n; i++) {
		uint32_t *weight = &r->nodes->at[i].weight;

		if (configured || !l->weight[i])
			*weight = (uint32_t)l->weight[i];
		else
			*weight = (uint32_t)fmax(1, round(l->share[i] * RING_WEIGHT_MAX));
		r->like->out += !*weight;
	}
}

static void add_levels(struct levels *l, const struct envoy_load *load)
{
	struct envoy_reader *r = l->reader;

	for (l->priority = 0; l->priority < ENVOY_PRIORITIES && !r->failed; l->priority++) {
		uint32_t percent = 0;

		for (uint32_t i = 0; i < ENVOY_PERCENTS; i++) {
			if (load->priority[i] != l->priority)
				continue;
			r->set->level_of_hash[i] = (uint8_t)r->set->levels;
			percent++;
		}
		l->panic = load->panic[l->priority];
		if (percent)
			add_level(l, percent);
	}
}

void envoy_make_levels(struct envoy_reader *r, const struct envoy_load *load)
{
	const uint32_t nodes = r->nodes->n;
	struct levels l = {
		.reader = r, .share = must_calloc(nodes, sizeof *l.share), .weight = must_calloc(nodes, sizeof *l.weight),
	};

	if (!MEMORY_NEW(&r->nodes->memory, l.host, r->endpoints) || !MEMORY_NEW(&r->nodes->memory, l.level_of_node, nodes))
		die_of_memory(r->endpoints * sizeof *l.host);
	r->set->level_of_node = memset(l.level_of_node, NO_LEVEL, nodes);
	if (r->locality_weighted)
		qsort(r->locality, r->localities, sizeof *r->locality, by_locality);
	add_levels(&l, load);
	weigh_nodes(&l);
	free(l.share);
	free(l.weight);
}
