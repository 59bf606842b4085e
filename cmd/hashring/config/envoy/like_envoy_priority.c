/*
 * like_envoy_priority: divides 100 % of the keys among a cluster's priority levels by their health, as Envoy's
 * LoadBalancerBase does (load_balancer_impl.cc; "Priority levels" and "Panic threshold" in Envoy's manual).
 */
#include "cmd/hashring/config/envoy/like_envoy.h"

enum { OVERPROVISIONING_DEFAULT = 140, HEALTHS = ENVOY_DRAINING + 1 };

struct priority {
	uint64_t count[HEALTHS], weight[HEALTHS];       /* of its endpoints, by their health */
	uint32_t available[2], load[2];                 /* in per cent, for healthy and for degraded endpoints */
};

struct priorities {
	struct priority at[ENVOY_PRIORITIES];
	uint32_t n;
	uint32_t available;                             /* the total, at most 100 */
};

static uint32_t at_most(uint64_t value, uint32_t most)
{
	return value < most ? (uint32_t)value : most;
}

/* Draining endpoints do not count. */
static uint64_t counted(const uint64_t by_health[HEALTHS])
{
	return by_health[ENVOY_HEALTHY] + by_health[ENVOY_DEGRADED] + by_health[ENVOY_UNHEALTHY];
}

static void measure(struct envoy_reader *r, struct priorities *all)
{
	const struct yaml_value *policy = envoy_message(r, r->assignment, "policy");
	uint64_t factor = envoy_number(r, policy, "overprovisioning_factor",
				       (struct envoy_range){ 1, UINT32_MAX, OVERPROVISIONING_DEFAULT });
	bool by_weight = envoy_boolean(r, policy, "weighted_priority_health");

	for (uint32_t i = 0; i < r->localities; i++)
		if (r->locality[i].priority >= all->n)
			all->n = r->locality[i].priority + 1;
	for (const struct envoy_endpoint *e = r->endpoint; e < r->endpoint + r->endpoints; e++) {
		all->at[e->priority].count[e->health]++;
		all->at[e->priority].weight[e->health] += e->weight;
	}
	for (struct priority *p = all->at; p < all->at + all->n; p++) {
		const uint64_t *amount = by_weight ? p->weight : p->count;

		for (int h = ENVOY_HEALTHY; h <= ENVOY_DEGRADED && counted(amount); h++) {
			p->available[h] = at_most(factor * amount[h] / counted(amount), 100);
			all->available = at_most(all->available + p->available[h], 100);
		}
	}
}

/* Healthy endpoints come first, then degraded ones.  The first available level also gets the rounding error. */
static void divide_by_health(struct priorities *all)
{
	uint32_t left = 100, *first = nullptr;

	for (int h = ENVOY_HEALTHY; h <= ENVOY_DEGRADED; h++) {
		for (struct priority *p = all->at; p < all->at + all->n; p++) {
			if (!p->available[h])
				continue;
			p->load[h] = at_most(p->available[h] * 100 / all->available, left);
			left -= p->load[h];
			first = first ? first : &p->load[h];
		}
	}
	*(first ? first : &all->at[0].load[ENVOY_HEALTHY]) += left;
}

/* When every level is in panic, health is disregarded. */
static void divide_by_count(struct priorities *all, uint32_t endpoints)
{
	uint32_t left = 100, *first = nullptr;

	for (struct priority *p = all->at; p < all->at + all->n; p++) {
		uint64_t count = counted(p->count) + p->count[ENVOY_DRAINING];

		p->load[ENVOY_HEALTHY] = (uint32_t)(100 * count / endpoints);
		left -= p->load[ENVOY_HEALTHY];
		if (count && !first)
			first = &p->load[ENVOY_HEALTHY];
	}
	*(first ? first : &all->at[0].load[ENVOY_HEALTHY]) += left;
}

static bool is_below(const struct priority *p, uint32_t threshold)
{
	double count = (double)counted(p->count);

	if (!counted(p->count))
		return threshold > 0;
	return 100.0 * (double)p->count[ENVOY_HEALTHY] / count + 100.0 * (double)p->count[ENVOY_DEGRADED] / count < threshold;
}

void envoy_divide_load(struct envoy_reader *r, struct envoy_load *load)
{
	struct priorities all = {};
	bool total_panic = true;
	uint32_t percent = 0;

	measure(r, &all);
	for (uint32_t i = 0; i < all.n; i++) {
		load->panic[i] = all.available < 100 && is_below(&all.at[i], r->panic_threshold);
		total_panic &= load->panic[i];
	}
	if (total_panic)
		divide_by_count(&all, r->endpoints);
	else
		divide_by_health(&all);
	for (int h = ENVOY_HEALTHY; h <= ENVOY_DEGRADED; h++)
		for (uint32_t i = 0; i < all.n; i++)
			for (uint32_t k = 0; k < all.at[i].load[h]; k++)
				load->priority[percent++] = (uint8_t)i;
}
