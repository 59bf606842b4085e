/* like_envoy_endpoints: reads the localities and endpoints of a ClusterLoadAssignment, and makes a node of each address. */
#include "cmd/hashring/config/envoy/like_envoy.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/err.h"

/* The values of Envoy's DiscoveryType. */
enum discovery { STATIC, STRICT_DNS, LOGICAL_DNS, EDS, ORIGINAL_DST };

struct walk {
	enum discovery discovery;
	bool warned_dns;
};

static enum discovery custom_discovery(struct envoy_reader *r, const struct yaml_value *type)
{
	struct wire_text name = yaml_text(envoy_field(type, "name"));
	const struct yaml_value *config = envoy_field(type, "typed_config");

	if (envoy_has_type(config, ".DnsCluster"))
		return envoy_boolean(r, config, "all_addresses_in_single_endpoint") ? LOGICAL_DNS : STRICT_DNS;
	if (word_among(&name, "envoy.cluster.strict_dns envoy.cluster.dns envoy.clusters.dns"))
		return STRICT_DNS;
	if (word_is(&name, "envoy.cluster.logical_dns"))
		return LOGICAL_DNS;
	if (word_is(&name, "envoy.cluster.eds"))
		return EDS;
	if (!word_is(&name, "envoy.cluster.static") && !r->live)
		envoy_fail(r, type->line, "cluster_type '%.100s' finds its endpoints at run time: read the output of Envoy's "
			   "/config_dump?include_eds instead", name.p);
	return STATIC;
}

static enum discovery read_discovery(struct envoy_reader *r)
{
	static const char *const types[] = { "STATIC", "STRICT_DNS", "LOGICAL_DNS", "EDS", "ORIGINAL_DST", nullptr };
	const struct yaml_value *custom = envoy_message(r, r->cluster, "cluster_type");

	if (!r->cluster)
		return EDS;
	return custom ? custom_discovery(r, custom) : (enum discovery)envoy_enum(r, r->cluster, "type", types);
}

/* Prints a socket address as Envoy does.  Returns false if it has a host name in place of an IP address. */
static bool print_socket(struct envoy_reader *r, const struct yaml_value *socket, char *name, size_t room)
{
	struct wire_text host = yaml_text(envoy_field(socket, "address"));
	uint32_t port = envoy_number(r, socket, "port_value", (struct envoy_range){ 0, UINT16_MAX, 0 });
	char canonical[INET6_ADDRSTRLEN];
	uint8_t address[16];
	size_t bytes = like_address(host.p, host.len, address);

	if (!host.len || !envoy_field(socket, "port_value"))
		envoy_fail(r, socket->line, "socket_address needs the fields address and port_value");
	if (bytes == 16)
		snprintf(name, room, "[%s]:%u", inet_ntop(AF_INET6, address, canonical, sizeof canonical), port);
	else
		snprintf(name, room, "%s:%u", host.p, port);
	return bytes > 0;
}

/* Envoy hashes the addresses that a name resolves to, unless the endpoint has another key. */
static void check_host_name(struct envoy_reader *r, struct walk *w, const struct yaml_value *socket, bool has_key)
{
	const char *host = envoy_string(socket, "address");

	if (w->discovery == LOGICAL_DNS || r->failed)
		return;
	if (w->discovery != STRICT_DNS) {
		envoy_fail(r, socket->line, "'%.100s' is not an IP address, and Envoy resolves names only in clusters of type "
			   "STRICT_DNS or LOGICAL_DNS", host);
	} else if (!has_key) {
		envoy_fail(r, socket->line, "Envoy hashes the IP addresses of '%.100s', and hashring resolves no names: write one "
			   "endpoint per address, or read the output of Envoy's /config_dump?include_eds", host);
	} else if (!w->warned_dns) {
		like_warn(r->like, socket->line, "the owners shown are only right if '%.100s' and the other names resolve to one "
			  "address each; the output of Envoy's /config_dump?include_eds has the actual endpoints", host);
		w->warned_dns = true;
	}
}

static const char *read_address(struct envoy_reader *r, struct walk *w, const struct yaml_value *address, bool has_key)
{
	const struct yaml_value *socket = envoy_message(r, address, "socket_address");
	const struct yaml_value *internal = envoy_message(r, address, "envoy_internal_address");
	char name[RING_NAME_BYTES_MAX + 2];     /* nodes_add refuses a name that fills this */

	if (internal)
		snprintf(name, sizeof name, "envoy://%s/%s", envoy_string(internal, "server_listener_name"),
			 envoy_string(internal, "endpoint_id"));
	else if (!socket)
		snprintf(name, sizeof name, "%s", envoy_string(envoy_message(r, address, "pipe"), "path"));
	else if (!print_socket(r, socket, name, sizeof name))
		check_host_name(r, w, socket, has_key);
	return nodes_keep(r->nodes, name, strlen(name));
}

/* Returns nullptr if the endpoint has no usable hash_key.  Keys of metadata have no camelCase form. */
static const char *read_hash_key(struct envoy_reader *r, const struct yaml_value *lb_endpoint)
{
	const struct yaml_value *metadata = envoy_message(r, envoy_message(r, lb_endpoint, "metadata"), "filter_metadata");
	const struct yaml_value *key = yaml_find(yaml_find(metadata, "envoy.lb", yaml_equals), "hash_key", yaml_equals);
	const char *text = key ? envoy_struct_string(r, key) : nullptr;

	if (key && !text)
		like_warn(r->like, key->line, "Envoy ignores hash_key %.60s, because it is not a string: put it in quotes", key->text);
	return text && *text ? text : nullptr;
}

/* A DNS cluster uses the configured address as the default host name. */
static const char *read_hostname(struct envoy_reader *r, const struct walk *w, const struct yaml_value *endpoint)
{
	const char *hostname = envoy_string(endpoint, "hostname");

	if (!*hostname && (w->discovery == STRICT_DNS || w->discovery == LOGICAL_DNS))
		hostname = envoy_string(envoy_field(envoy_field(endpoint, "address"), "socket_address"), "address");
	if (!*hostname)
		envoy_fail(r, endpoint->line, "use_hostname_for_hashing is set, but this endpoint has no hostname: add one");
	return hostname;
}

static enum envoy_health read_health(struct envoy_reader *r, const struct yaml_value *lb_endpoint)
{
	static const char *const names[] = { "UNKNOWN", "HEALTHY", "UNHEALTHY", "DRAINING", "TIMEOUT", "DEGRADED", nullptr };
	static const enum envoy_health health[] = {
		ENVOY_HEALTHY, ENVOY_HEALTHY, ENVOY_UNHEALTHY, ENVOY_DRAINING, ENVOY_UNHEALTHY, ENVOY_DEGRADED,
	};

	return health[envoy_enum(r, lb_endpoint, "health_status", names)];
}

/* Returns false if the address is a node already.  The name needs none of the checks of a list of servers. */
static bool add_node(struct envoy_reader *r, const struct envoy_endpoint *e)
{
	const struct ring_algo *algo = r->nodes->algo;

	if (nodes_find(r->nodes, e->name, strlen(e->name)) != RING_NONE)
		return false;
	r->nodes->algo = nullptr;
	r->fault->line = e->line;
	r->failed = nodes_add(r->nodes, e->name, strlen(e->name), 1, nullptr, 0, r->fault) != 0;
	r->nodes->algo = algo;
	return true;
}

static void read_endpoint(struct envoy_reader *r, struct walk *w, const struct yaml_value *lb_endpoint, uint32_t priority)
{
	const struct yaml_value *endpoint = envoy_message(r, lb_endpoint, "endpoint");
	const char *key = read_hash_key(r, lb_endpoint);
	struct envoy_endpoint e = {
		.line = lb_endpoint->line, .priority = priority, .health = read_health(r, lb_endpoint),
		.weight = envoy_number(r, lb_endpoint, "load_balancing_weight", (struct envoy_range){ 1, UINT32_MAX, 1 }),
	};

	if (!key && endpoint && r->use_hostname)
		key = read_hostname(r, w, endpoint);
	e.name = read_address(r, w, envoy_message(r, endpoint, "address"), key);
	if (!*e.name)
		envoy_fail(r, e.line, "this item of lb_endpoints lacks endpoint.address with a socket_address or a pipe");
	if (key && strlen(key) > RING_NAME_BYTES_MAX)
		envoy_fail(r, e.line, "the hash_key or hostname is longer than %d bytes", RING_NAME_BYTES_MAX);
	if (r->failed)
		return;
	e.key = key ? nodes_keep(r->nodes, key, strlen(key)) : e.name;
	/* EDS drops a repeated address.  The other types keep it as a second host. */
	if (!add_node(r, &e) && w->discovery == EDS)
		return;
	MUST_RESERVE(r->endpoint, r->endpoints_room, r->endpoints + 1);
	r->endpoint[r->endpoints++] = e;
}

/* Misplaced, these fields would leave an endpoint with its defaults. */
static void check_misplaced(struct envoy_reader *r, const struct yaml_value *lb_endpoint)
{
	static const char *const fields[] = { "load_balancing_weight", "metadata", "health_status" };
	const struct yaml_value *endpoint = envoy_field(lb_endpoint, "endpoint");

	for (size_t i = 0; i < sizeof fields / sizeof *fields; i++) {
		const struct yaml_value *v = envoy_field(endpoint, fields[i]);

		if (v)
			envoy_fail(r, v->line, "%s belongs beside 'endpoint', not inside it: reduce its indentation", fields[i]);
	}
}

static void read_locality(struct envoy_reader *r, struct walk *w, const struct yaml_value *group)
{
	static const char *const parts[] = { "region", "zone", "sub_zone" };
	const struct yaml_value *locality = envoy_message(r, group, "locality"), *list = envoy_field(group, "lb_endpoints");
	struct envoy_locality l = {
		.priority = envoy_number(r, group, "priority", (struct envoy_range){ 0, ENVOY_PRIORITIES - 1, 0 }),
		.weight = envoy_number(r, group, "load_balancing_weight", (struct envoy_range){ 0, UINT32_MAX, 0 }),
		.weighted = locality && envoy_field(group, "load_balancing_weight"),
		.local = r->local_name[0], .first = r->endpoints, .position = r->localities,
	};

	for (size_t i = 0; i < 3; i++) {
		l.name[i] = envoy_string(locality, parts[i]);
		l.local = l.local && !strcmp(l.name[i], r->local_name[i]);
	}
	if (envoy_field(group, "leds_cluster_locality_config") && !r->live)
		envoy_fail(r, group->line, "this locality gets its endpoints by LEDS: read the output of Envoy's "
			   "/config_dump?include_eds instead");
	ENVOY_EACH(lb_endpoint, list) {
		check_misplaced(r, lb_endpoint);
		if (r->failed)
			return;
		read_endpoint(r, w, lb_endpoint, l.priority);
	}
	l.endpoints = r->endpoints - l.first;
	MUST_RESERVE(r->locality, r->localities_room, r->localities + 1);
	r->locality[r->localities++] = l;
}

static size_t count_items(const struct yaml_value *field)
{
	size_t n = 0;

	ENVOY_EACH(item, field)
		n++;
	return n;
}

static void check_size(struct envoy_reader *r, const struct yaml_value *groups)
{
	size_t endpoints = 0;

	ENVOY_EACH(group, groups)
		endpoints += count_items(envoy_field(group, "lb_endpoints"));
	if (endpoints > ENVOY_ENDPOINTS_MAX || count_items(groups) > ENVOY_ENDPOINTS_MAX)
		envoy_fail(r, groups->line, "the cluster has more than %d endpoints or localities", ENVOY_ENDPOINTS_MAX);
}

static int by_name(const void *a, const void *b)
{
	return ring_node_cmp(a, b);
}

/* A Maglev table requires its nodes in the order of their names. */
static void number_nodes(struct envoy_reader *r)
{
	if (r->policy == ENVOY_MAGLEV)
		nodes_sort(r->nodes);
	for (uint32_t i = 0; i < r->endpoints; i++) {
		struct envoy_endpoint *e = &r->endpoint[i];
		struct ring_node wanted = { .name = e->name, .name_len = (uint16_t)strlen(e->name) };
		const struct ring_node *nodes = r->nodes->at;

		if (r->policy == ENVOY_MAGLEV)
			e->node = (uint32_t)((const struct ring_node *)bsearch(&wanted, nodes, r->nodes->n, sizeof wanted, by_name) - nodes);
		else
			e->node = nodes_find(r->nodes, wanted.name, wanted.name_len);
	}
}

void envoy_read_endpoints(struct envoy_reader *r)
{
	const struct yaml_value *groups = envoy_field(r->assignment, "endpoints");
	const size_t line = r->cluster ? r->cluster->line : r->assignment->line;
	struct walk w = { .discovery = read_discovery(r) };

	if (w.discovery == EDS && !r->assignment)
		envoy_fail(r, line, "cluster '%.100s' gets its endpoints by EDS, and they are not in this file: append the EDS "
			   "file after a line '---', or read the output of Envoy's /config_dump?include_eds", r->name);
	if (groups)
		check_size(r, groups);
	ENVOY_EACH(group, groups)
		if (!r->failed)
			read_locality(r, &w, group);
	if (!r->endpoints)
		envoy_fail(r, line, "cluster '%.100s' has no endpoints: they belong in load_assignment.endpoints.lb_endpoints",
			   r->name);
	if (w.discovery == LOGICAL_DNS && r->endpoints > 1)
		envoy_fail(r, line, "a LOGICAL_DNS cluster must have exactly one endpoint: use STRICT_DNS for several");
	if (!r->failed)
		number_nodes(r);
}
