/*
 * like_envoy_policy: reads a cluster's load balancing policy.  It is given by lb_policy with ring_hash_lb_config,
 * maglev_lb_config and common_lb_config, or by load_balancing_policy, which supersedes them.
 */
#include "cmd/hashring/config/envoy/like_envoy.h"

#include <stdlib.h>
#include <string.h>

#include "lib/core/ring/maglev.h"

enum { TABLE_SIZE_MAX = 5000011, PANIC_THRESHOLD_DEFAULT = 50 };

/* The policy that a LoadBalancingPolicy message selects. */
struct typed_policy {
	enum envoy_policy policy;
	const struct yaml_value *config;
	const struct yaml_value *subsets, *override;    /* the policies that wrap it */
	const struct yaml_value *skipped;               /* an earlier policy that is not one of Envoy's own */
};

/* Envoy uses the first policy that it supports.  Returns the name of its type, and sets t->config. */
static const char *first_supported(struct typed_policy *t, const struct yaml_value *message)
{
	static const char prefix[] = "envoy.extensions.load_balancing_policies.";
	const struct yaml_value *policies = envoy_field(message, "policies");

	ENVOY_EACH(policy, policies) {
		const struct yaml_value *config = envoy_field(envoy_field(policy, "typed_extension_config"), "typed_config");
		bool wrapped = envoy_has_type(config, ".TypedStruct");
		const char *type = strstr(envoy_string(config, wrapped ? "type_url" : "@type"), prefix);

		if (type) {
			t->config = wrapped ? envoy_field(config, "value") : config;
			return strrchr(type, '.') + 1;
		}
		t->skipped = policy;
	}
	return "";
}

static struct typed_policy find_typed(const struct yaml_value *message)
{
	struct typed_policy t = {};

	for (;;) {
		const char *type = first_supported(&t, message);

		if (!strcmp(type, "Subset")) {
			t.subsets = t.config;
			message = envoy_field(t.config, "subset_lb_policy");
		} else if (!strcmp(type, "OverrideHost")) {
			t.override = t.config;
			message = envoy_field(t.config, "fallback_policy");
		} else {
			if (!strcmp(type, "RingHash"))
				t.policy = ENVOY_RING_HASH;
			else if (!strcmp(type, "Maglev"))
				t.policy = ENVOY_MAGLEV;
			return t;
		}
	}
}

enum envoy_policy envoy_policy_of(const struct yaml_value *cluster)
{
	const struct yaml_value *typed = envoy_field(cluster, "load_balancing_policy");
	const char *name = envoy_string(cluster, "lb_policy");

	if (typed)
		return find_typed(typed).policy;
	if (!strcasecmp(name, "RING_HASH") || !strcmp(name, "2"))
		return ENVOY_RING_HASH;
	if (!strcasecmp(name, "MAGLEV") || !strcmp(name, "5"))
		return ENVOY_MAGLEV;
	return ENVOY_NO_HASH;
}

static uint32_t read_size(struct envoy_reader *r, const struct yaml_value *config, const char *name, struct envoy_range range)
{
	uint32_t size = envoy_number(r, config, name, range);

	if (size != range.absent)
		like_summarize(r->like, ", %s %u", name, size);
	return size;
}

static void read_ring(struct envoy_reader *r, const struct yaml_value *config, const char *const *functions)
{
	struct ring_envoy *set = r->set;

	if (!config)
		return;
	set->ring_size_min = read_size(r, config, "minimum_ring_size",
				       (struct envoy_range){ 1, ENVOY_RING_SIZE_MAX, ENVOY_RING_SIZE_MIN });
	set->ring_size_max = read_size(r, config, "maximum_ring_size",
				       (struct envoy_range){ 1, ENVOY_RING_SIZE_MAX, ENVOY_RING_SIZE_MAX });
	if (set->ring_size_min > set->ring_size_max)
		envoy_fail(r, config->line, "minimum_ring_size (%u) is greater than maximum_ring_size (%u), which Envoy rejects",
			   set->ring_size_min, set->ring_size_max);
	set->murmur_points = !strcmp(functions[envoy_enum(r, config, "hash_function", functions)], "MURMUR_HASH_2");
	if (set->murmur_points)
		like_summarize(r->like, ", MURMUR_HASH_2");
}

static void read_table(struct envoy_reader *r, const struct yaml_value *config)
{
	if (!config)
		return;
	r->set->table_size = read_size(r, config, "table_size", (struct envoy_range){ 2, TABLE_SIZE_MAX, RING_TABLE_DEFAULT });
	if (!maglev_prime(r->set->table_size))
		envoy_fail(r, config->line, "table_size is %u, but Envoy requires a prime number", r->set->table_size);
}

/* Reads a ConsistentHashingLbConfig, or the same fields of a RingHash. */
static void read_hashing(struct envoy_reader *r, const struct yaml_value *config)
{
	uint32_t factor = envoy_number(r, config, "hash_balance_factor", (struct envoy_range){ 100, UINT32_MAX, 0 });

	r->use_hostname = envoy_boolean(r, config, "use_hostname_for_hashing");
	r->hash_policy = envoy_field(config, "hash_policy");
	if (r->use_hostname)
		like_summarize(r->like, ", use_hostname_for_hashing");
	if (factor)
		like_warn(r->like, envoy_field(config, "hash_balance_factor")->line,
			  "with hash_balance_factor, Envoy sends a request to another endpoint while its owner has more than "
			  "%u %% of the average load; the owners shown are Envoy's first choice, and --bound estimates the effect",
			  factor);
}

static void warn_subsets(struct envoy_reader *r, const struct yaml_value *config)
{
	const struct yaml_value *selectors = envoy_field(config, "subset_selectors");

	if (selectors && selectors->len)
		like_warn(r->like, selectors->line, "with subset_selectors, Envoy hashes each request over the subset of endpoints "
			  "that its route selects; the owners shown are for all endpoints, so remove those outside the subset");
}

static void read_classic(struct envoy_reader *r, const struct yaml_value *common)
{
	static const char *const functions[] = { "XX_HASH", "MURMUR_HASH_2", nullptr };

	if (r->policy == ENVOY_RING_HASH)
		read_ring(r, envoy_message(r, r->cluster, "ring_hash_lb_config"), functions);
	else
		read_table(r, envoy_message(r, r->cluster, "maglev_lb_config"));
	read_hashing(r, envoy_message(r, common, "consistent_hashing_lb_config"));
	r->locality_weighted = envoy_message(r, common, "locality_weighted_lb_config");
	warn_subsets(r, envoy_message(r, r->cluster, "lb_subset_config"));
}

static void warn_superseded(struct envoy_reader *r, const struct yaml_value *message, const char *name)
{
	const struct yaml_value *v = envoy_field(message, name);

	if (v)
		like_warn(r->like, v->line, "%s is ignored, because load_balancing_policy supersedes it: move its settings there",
			  name);
}

static void read_typed(struct envoy_reader *r, const struct yaml_value *common, struct typed_policy t)
{
	static const char *const functions[] = { "DEFAULT_HASH", "XX_HASH", "MURMUR_HASH_2", nullptr };
	const struct yaml_value *hashing = envoy_message(r, t.config, "consistent_hashing_lb_config");

	if (r->policy == ENVOY_RING_HASH)
		read_ring(r, t.config, functions);
	else
		read_table(r, t.config);
	read_hashing(r, hashing || r->policy == ENVOY_MAGLEV ? hashing : t.config);
	r->locality_weighted = envoy_message(r, t.config, "locality_weighted_lb_config");
	warn_subsets(r, t.subsets);
	if (t.override)
		like_warn(r->like, t.override->line, "the override_host policy lets a request name its endpoint; "
			  "the owners shown are for requests that name none");
	if (t.skipped)
		like_warn(r->like, t.skipped->line, "this load balancing policy is not part of Envoy and is skipped; "
			  "the owners shown are only right for an Envoy that lacks it");
	warn_superseded(r, r->cluster, "ring_hash_lb_config");
	warn_superseded(r, r->cluster, "maglev_lb_config");
	warn_superseded(r, r->cluster, "lb_subset_config");
	warn_superseded(r, common, "consistent_hashing_lb_config");
	warn_superseded(r, common, "locality_weighted_lb_config");
}

/* Envoy truncates the percentage after scaling it. */
static uint32_t read_panic_threshold(struct envoy_reader *r, const struct yaml_value *common)
{
	const struct yaml_value *threshold = envoy_message(r, common, "healthy_panic_threshold");
	const char *text = envoy_string(threshold, "value");
	char *end;
	double percent = strtod(text, &end);

	if (!threshold)
		return PANIC_THRESHOLD_DEFAULT;
	if (!*end && percent >= 0 && percent <= 100)
		return (uint32_t)(100 * (percent / 100.0));
	envoy_fail(r, threshold->line, "healthy_panic_threshold is '%.60s', but must be a number from 0 to 100", text);
	return 0;
}

void envoy_read_policy(struct envoy_reader *r)
{
	const struct yaml_value *typed = envoy_field(r->cluster, "load_balancing_policy");
	const struct yaml_value *common = envoy_message(r, r->cluster, "common_lb_config");

	if (r->cluster)
		r->policy = envoy_policy_of(r->cluster);
	*r->set = (struct ring_envoy){
		.ring_size_min = ENVOY_RING_SIZE_MIN, .ring_size_max = ENVOY_RING_SIZE_MAX, .table_size = RING_TABLE_DEFAULT,
	};
	like_summarize(r->like, ", %s", r->policy == ENVOY_MAGLEV ? "MAGLEV" : "RING_HASH");
	if (typed)
		read_typed(r, common, find_typed(typed));
	else
		read_classic(r, common);
	if (r->locality_weighted)
		like_summarize(r->like, ", locality weights");
	r->panic_threshold = read_panic_threshold(r, common);
}

void envoy_check_table(struct like *like, uint32_t table)
{
	if (!table || !like->set.envoy)
		return;
	if (!(ring_algo_traits(like->algo) & RING_TABLE))
		like_warn(like, 0, "--table is ignored, because the cluster uses RING_HASH, which has no table");
	else if (table != like->set.envoy->table_size)
		like_warn(like, 0, "--table %u overrides the cluster's table_size of %u, so the owners shown are not Envoy's: "
			  "omit --table to use the size in the file", table, like->set.envoy->table_size);
}
