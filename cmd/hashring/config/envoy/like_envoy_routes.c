/*
 * like_envoy_routes: checks how the routes and proxy filters that use the cluster compute a request's hash.
 *
 * A hash policy for a header, cookie, query parameter or source address takes xxHash64 of that value, which is the key.
 * The Redis proxy takes MurmurHash2 of the key or of its hash tag.
 */
#include "cmd/hashring/config/envoy/like_envoy.h"

#include <string.h>

struct users {
	const struct yaml_value *hashing;       /* a route with a hash policy */
	const struct yaml_value *random;        /* a route without one */
	const struct yaml_value *redis;
	const struct yaml_value *sessions;      /* a stateful session filter */
	bool warned;                            /* about a hash policy */
};

static bool names_cluster(const struct envoy_reader *r, const struct yaml_value *message, const char *field)
{
	return *r->name && !strcmp(envoy_string(message, field), r->name);
}

static bool uses_cluster(const struct envoy_reader *r, const struct yaml_value *action)
{
	const struct yaml_value *weighted = envoy_field(envoy_field(action, "weighted_clusters"), "clusters");

	ENVOY_EACH(cluster, weighted)
		if (names_cluster(r, cluster, "name"))
			return true;
	return names_cluster(r, action, "cluster");
}

/* Returns true after a warning. */
static bool check_policies(struct envoy_reader *r, const struct yaml_value *policies)
{
	bool combines = false;

	ENVOY_EACH(policy, policies) {
		const char *problem = nullptr;

		if (combines)
			problem = "Envoy combines this hash policy with the one before it; "
				  "the owners shown are only right for requests that match one policy";
		else if (envoy_field(envoy_field(policy, "header"), "regex_rewrite"))
			problem = "regex_rewrite changes the header before Envoy hashes it: give the rewritten values as keys";
		else if (envoy_field(policy, "filter_state"))
			problem = "a filter_state hash policy uses the hash that a filter computed; "
				  "the owners shown are only right if that is xxHash64 of the key";
		else if (envoy_field(policy, "key"))
			problem = "this hash policy hashes a constant, so all sessions have one owner: give that constant as the key";
		if (problem) {
			like_warn(r->like, policy->line, "%s", problem);
			return true;
		}
		combines = !envoy_boolean(r, policy, "terminal");
	}
	return false;
}

static void check_route(struct envoy_reader *r, struct users *users, const struct yaml_value *action)
{
	const struct yaml_value *policies = envoy_field(action, "hash_policy");

	if (!policies)
		policies = envoy_field(action, "hash_policies");
	if (!policies || !policies->len) {
		users->random = users->random ? users->random : action;
		return;
	}
	users->hashing = action;
	if (!users->warned)
		users->warned = check_policies(r, policies);
}

/* A route may send its reads, and copies of its requests, to other clusters. */
static bool redis_route_uses_cluster(const struct envoy_reader *r, const struct yaml_value *route)
{
	const struct yaml_value *mirrors = envoy_field(route, "request_mirror_policy");

	ENVOY_EACH(mirror, mirrors)
		if (names_cluster(r, mirror, "cluster"))
			return true;
	return names_cluster(r, route, "cluster") || names_cluster(r, envoy_field(route, "read_command_policy"), "cluster");
}

static bool check_redis_route(struct envoy_reader *r, const struct yaml_value *route)
{
	if (!redis_route_uses_cluster(r, route))
		return false;
	if (envoy_boolean(r, route, "remove_prefix") || *envoy_string(route, "key_formatter"))
		like_warn(r->like, route->line, "this Redis route changes a key (remove_prefix or key_formatter) before Envoy "
			  "hashes it: give the changed keys");
	return true;
}

static struct ring_key redis_key(const struct ring_settings *set, struct ring_key key, uint8_t room[16])
{
	(void)room;
	return set->tag[0] ? like_tag(key, set->tag[0], set->tag[1]) : key;
}

static void check_redis(struct envoy_reader *r, struct users *users, const struct yaml_value *proxy)
{
	const struct yaml_value *prefixes = envoy_field(proxy, "prefix_routes"), *routes = envoy_field(prefixes, "routes");
	bool used = check_redis_route(r, envoy_field(prefixes, "catch_all_route")), tags;

	ENVOY_EACH(route, routes)
		used |= check_redis_route(r, route);
	if (!used)
		return;
	tags = envoy_boolean(r, envoy_field(proxy, "settings"), "enable_hashtagging");
	if (users->redis) {
		if (tags != (r->like->set.tag[0] != '\0'))
			like_warn(r->like, proxy->line, "this Redis proxy differs in enable_hashtagging from the one on line %u, "
				  "whose owners are shown: remove that one to see the owners of this one", users->redis->line);
		return;
	}
	users->redis = proxy;
	r->set->murmur_keys = true;
	r->like->set.part = redis_key;
	if (tags)
		memcpy(r->like->set.tag, "{}", 2);
	like_summarize(r->like, ", Redis proxy%s", tags ? " with hash tags" : "");
}

/* The HTTP router has its action in the field `route`.  The TCP and UDP proxies name the cluster themselves. */
static void check_message(struct envoy_reader *r, struct users *users, const struct yaml_value *message)
{
	const struct yaml_value *route = envoy_field(message, "route");

	if (route && !r->hash_policy && uses_cluster(r, route))
		check_route(r, users, route);
	if (envoy_has_type(message, ".StatefulSession"))
		users->sessions = message;
	if (!envoy_field(message, "stat_prefix"))
		return;
	if (envoy_field(message, "prefix_routes"))
		check_redis(r, users, message);
	else if (!r->hash_policy && uses_cluster(r, message))
		check_route(r, users, message);
}

/* A CDS file has no listeners, but a Redis password or health check shows that a Redis proxy may use the cluster. */
static void warn_absent_redis(struct envoy_reader *r)
{
	for (const struct yaml_value *v = r->cluster; v && v < yaml_after(r->cluster); v++) {
		if (!envoy_has_type(v, ".RedisProtocolOptions") && !envoy_has_type(v, ".Redis"))
			continue;
		like_warn(r->like, v->line, "this cluster has Redis settings, and Envoy's Redis proxy uses another hash function "
			  "than the one assumed here: append the proxy's listener after a line '---' to get its owners");
		return;
	}
}

void envoy_read_routes(struct envoy_reader *r)
{
	struct users users = {};

	for (const struct yaml_value *v = r->root; v < yaml_after(r->root); v++)
		if (v->kind == YAML_MAPPING)
			check_message(r, &users, v);
	check_policies(r, r->hash_policy);
	if (users.random)
		like_warn(r->like, users.random->line, "this route to cluster '%.100s' has no hash_policy, so Envoy sends its "
			  "requests to random endpoints: add a hash_policy", r->name);
	if (!users.redis && !users.hashing && !users.random)
		warn_absent_redis(r);
	if (users.redis && users.hashing)
		like_warn(r->like, users.hashing->line, "this route hashes keys differently from the Redis proxy on line %u, whose "
			  "owners are shown: remove that proxy to see the owners of this route", users.redis->line);
	if (users.sessions)
		like_warn(r->like, users.sessions->line, "the stateful_session filter keeps a session on its endpoint; "
			  "the owners shown are for requests without a session");
}
