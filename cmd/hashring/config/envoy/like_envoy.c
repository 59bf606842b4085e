/*
 * like_envoy: finds a cluster and its endpoints in Envoy's YAML or JSON.
 *
 * The file may be a bootstrap, an xDS response (`resources`), the admin interface's config_dump, a cluster, a list of
 * clusters, or several of these one after another.  Any other file is a list of nodes.
 */
#include "cmd/hashring/config/envoy/like_envoy.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/err.h"
#include "cmd/hashring/config/markup.h"

enum resource_kind { CLUSTER, ASSIGNMENT };

struct resource {
	const struct yaml_value *message;
	enum resource_kind kind;
	bool in_bootstrap;              /* inside a config_dump's copy of the bootstrap */
	bool live;                      /* a config_dump's endpoint_config */
};

struct resources {
	struct resource *at;
	size_t n, room;
	bool active_clusters;           /* some cluster is not in_bootstrap */
};

static bool has_any_field(const struct yaml_value *message, const char *const *names)
{
	while (*names && !envoy_field(message, *names))
		names++;
	return *names;
}

static bool is_cluster(const struct yaml_value *message)
{
	static const char *const fields[] = {
		"lb_policy", "load_balancing_policy", "load_assignment", "eds_cluster_config", "cluster_type", "connect_timeout",
		nullptr,
	};

	return has_any_field(message, fields) || envoy_has_type(message, ".Cluster");
}

/* Warming clusters are left out: they receive no requests yet. */
static bool is_container(const struct yaml_value *key)
{
	static const char *const fields[] = {
		"static_resources", "clusters", "resources", "resource", "configs", "bootstrap", "static_clusters",
		"dynamic_active_clusters", "cluster", "static_endpoint_configs", "dynamic_endpoint_configs", "endpoint_config",
	};

	for (size_t i = 0; i < sizeof fields / sizeof *fields; i++)
		if (envoy_field_is(key, fields[i]))
			return !key->ignored;
	return false;
}

/* Returns false for a message that is neither a cluster nor an assignment. */
static bool add_resource(struct resources *all, struct resource found)
{
	if (!found.message->len)
		return true;
	if (is_cluster(found.message))
		found.kind = CLUSTER;
	else if (envoy_field(found.message, "cluster_name") || envoy_field(found.message, "endpoints"))
		found.kind = ASSIGNMENT;
	else
		return false;
	all->active_clusters |= found.kind == CLUSTER && !found.in_bootstrap;
	MUST_RESERVE(all->at, all->room, all->n + 1);
	all->at[all->n++] = found;
	return true;
}

static void read_local_locality(struct envoy_reader *r, const struct yaml_value *node)
{
	const struct yaml_value *locality = envoy_field(node, "locality");

	if (!locality)
		return;
	r->local_name[0] = envoy_string(locality, "region");
	r->local_name[1] = envoy_string(locality, "zone");
	r->local_name[2] = envoy_string(locality, "sub_zone");
}

/* Walks through lists and container fields.  Every repeated key counts, so that files can be concatenated. */
static void find_resources(struct envoy_reader *r, struct resources *all)
{
	struct frame {
		struct resource parent;
		const struct yaml_value *next;
	} stack[YAML_TREE_DEPTH_MAX + 1] = { { { .message = r->root }, r->root + 1 } };

	for (size_t depth = 1; depth; ) {
		struct frame *top = &stack[depth - 1];
		const struct yaml_value *key = top->parent.message->kind == YAML_MAPPING ? top->next : nullptr;
		struct resource child = top->parent;

		if (top->next == yaml_after(top->parent.message)) {
			depth--;
			continue;
		}
		child.message = key ? yaml_after(key) : top->next;
		top->next = yaml_after(child.message);
		if (key && envoy_field_is(key, "node"))
			read_local_locality(r, child.message);
		if (child.message->kind == YAML_SCALAR || (key && !is_container(key)))
			continue;
		child.in_bootstrap |= key && envoy_field_is(key, "bootstrap");
		child.live |= key && envoy_field_is(key, "endpoint_config");
		if (child.message->kind == YAML_SEQUENCE || !add_resource(all, child))
			stack[depth++] = (struct frame){ child, child.message + 1 };
	}
}

static struct wire_text name_of(const struct resource *resource)
{
	return yaml_text(envoy_field(resource->message, resource->kind == CLUSTER ? "name" : "cluster_name"));
}

/* A config_dump lists a static cluster twice. */
static bool is_candidate(const struct envoy_reader *r, const struct resources *all, const struct resource *resource)
{
	struct wire_text name = name_of(resource);

	if (resource->in_bootstrap && all->active_clusters)
		return false;
	return !r->like->section || word_is(&name, r->like->section);
}

/* Prefers the clusters with the policy that was asked for, and otherwise takes those with the other hash policy. */
static const struct resource *choose_cluster(struct envoy_reader *r, const struct resources *all)
{
	struct like_sections sections[2] = {};
	const struct resource *chosen[2] = { nullptr }, *unhashed = nullptr;
	size_t others = 0;
	bool fallback;

	for (const struct resource *c = all->at; c < all->at + all->n; c++) {
		struct wire_text name = name_of(c);
		enum envoy_policy policy;

		if (c->kind != CLUSTER || !is_candidate(r, all, c))
			continue;
		policy = envoy_policy_of(c->message);
		if (policy == ENVOY_NO_HASH) {
			unhashed = c;
			others++;
			continue;
		}
		like_section(&sections[policy != r->policy], &name);
		chosen[policy != r->policy] = c;
	}
	fallback = !sections[0].n;
	if (!sections[fallback].n && others == 1)
		envoy_fail(r, unhashed->message->line, "cluster '%.100s' does not use the policy RING_HASH or MAGLEV, so its keys "
			   "have no owner", name_of(unhashed).p);
	else if (like_sections_end(&sections[fallback], r->like, "cluster", " with RING_HASH or MAGLEV", r->fault))
		r->failed = true;
	return r->failed ? nullptr : chosen[fallback];
}

/* The endpoints of a running Envoy have resolved addresses and their current health, so they are preferred. */
static void find_assignment(struct envoy_reader *r, const struct resources *all)
{
	const struct yaml_value *eds = envoy_field(r->cluster, "eds_cluster_config");
	struct wire_text service = yaml_text(envoy_field(eds, "service_name"));
	const struct resource *found = nullptr;

	if (!service.len)
		service = wire_text_of(r->name);
	r->assignment = eds ? nullptr : envoy_message(r, r->cluster, "load_assignment");
	for (const struct resource *a = all->at; a < all->at + all->n; a++) {
		if (a->kind != ASSIGNMENT || (r->assignment && !a->live) || !wire_text_equal(name_of(a), service))
			continue;
		if (found && !a->live)
			like_warn(r->like, a->message->line, "these endpoints of '%.100s' replace those on line %u", service.p,
				  found->message->line);
		found = a;
	}
	if (found) {
		r->assignment = found->message;
		r->live = found->live;
	}
}

/* An EDS file has no cluster, so the policy is the one that was asked for. */
static void choose_assignment(struct envoy_reader *r, const struct resources *all)
{
	struct like_sections sections = {};

	for (const struct resource *a = all->at; a < all->at + all->n; a++) {
		struct wire_text name = name_of(a);

		if (!is_candidate(r, all, a))
			continue;
		like_section(&sections, &name);
		r->assignment = a->message;
		r->live = a->live;
		r->name = name.p;
	}
	r->failed = like_sections_end(&sections, r->like, "cluster", "", r->fault) != 0;
	if (!r->failed)
		like_warn(r->like, 0, "the file has endpoints but no cluster, so Envoy's default sizes and hashing are assumed: "
			  "append the cluster after a line '---' to use its settings");
}

static void choose(struct envoy_reader *r, const struct resources *all)
{
	const struct resource *cluster = nullptr;
	size_t clusters = 0;

	for (size_t i = 0; i < all->n; i++)
		clusters += all->at[i].kind == CLUSTER;
	if (!all->n)
		envoy_fail(r, 0, "no Envoy cluster found: give a bootstrap, a CDS or EDS file, a cluster, or the output of "
			   "Envoy's /config_dump?include_eds; extract a file that is embedded in a ConfigMap first");
	else if (!clusters)
		choose_assignment(r, all);
	else
		cluster = choose_cluster(r, all);
	if (!cluster)
		return;
	r->cluster = cluster->message;
	r->name = name_of(cluster).p;
	find_assignment(r, all);
}

static void read_cluster(struct envoy_reader *r)
{
	const enum envoy_policy asked = r->policy;
	struct envoy_load load = {};

	if (!MEMORY_NEW(&r->nodes->memory, r->set, 1))
		die_of_memory(sizeof *r->set);
	r->like->set.envoy = r->set;
	like_summarize(r->like, "cluster%s%.150s", *r->name ? " " : "", r->name);
	envoy_read_policy(r);
	r->like->algo = ring_algo_find(r->policy == ENVOY_MAGLEV ? "envoy-maglev" : "envoy-ring");
	if (r->policy != asked && r->cluster)
		like_warn(r->like, r->cluster->line, "cluster '%.100s' has another policy than --like names: it is read as %s",
			  r->name, ring_algo_name(r->like->algo));
	if (!r->failed)
		envoy_read_endpoints(r);
	if (!r->failed)
		envoy_divide_load(r, &load);
	if (!r->failed)
		envoy_make_levels(r, &load);
	if (!r->failed)
		envoy_read_routes(r);
}

static bool contains(struct wire_text text, const char *part)
{
	return memmem(text.p, text.len, part, strlen(part));
}

/* In a list of nodes, a line may be a JSON object with a name. */
static bool is_node_object(struct wire_text line)
{
	static const char *const envoy_words[] = {
		"\"lb_policy\"", "\"lbPolicy\"", "\"load_assignment\"", "\"loadAssignment\"", "\"load_balancing_policy\"",
		"\"loadBalancingPolicy\"", "\"eds_cluster_config\"", "\"edsClusterConfig\"", "\"@type\"", "\"static_resources\"",
	};

	if (line.p[line.len - 1] != '}' || !contains(line, "\"name\""))
		return false;
	for (size_t i = 0; i < sizeof envoy_words / sizeof *envoy_words; i++)
		if (contains(line, envoy_words[i]))
			return false;
	return true;
}

/* Decides by the first line.  A list of nodes may start with a bracket, in an IPv6 address. */
static bool is_list_of_nodes(const char *text, size_t len)
{
	struct yaml_line line = { .next = text, .end = text + len };
	struct wire_text first;

	if (!yaml_next_line(&line))
		return true;
	first = word_before(&line.text, ' ');
	if (*first.p == '{') {
		struct wire_text rest = { line.text.p, (size_t)(line.next - line.text.p) };

		while (strchr(" \t\r\n", rest.p[rest.len - 1]))
			rest.len--;
		return is_node_object(line.text) || is_node_object(rest);
	}
	if (*first.p == '[')
		return first.len > 1 && first.p[1] != '{';
	return !word_among(&first, "- ---") && !yaml_starts_mapping(line.text);
}

/* Markup in the first line must not make a configuration look like a list of nodes. */
static bool is_list_without_markup(const char *text, size_t len)
{
	char *copy = memcpy(must_malloc(len + 1), text, len);
	bool list;

	(void)markup_blank_fences(copy, len);
	(void)markup_blank_comments(copy, len);
	list = is_list_of_nodes(copy, len);
	free(copy);
	return list;
}

int like_envoy(struct like *like, struct nodes *nodes, const char *text, size_t len, struct nodes_fault *f)
{
	struct envoy_reader r = { .like = like, .nodes = nodes, .fault = f };
	struct resources all = {};
	struct yaml_tree tree;

	if (is_list_of_nodes(text, len) && is_list_without_markup(text, len)) {
		if (like->section)
			return nodes_fail(f, "--section selects a cluster, but this file is a list of nodes");
		return nodes_parse_file(nodes, text, len, f);
	}
	r.policy = strcmp(ring_algo_name(like->algo), "envoy-maglev") ? ENVOY_RING_HASH : ENVOY_MAGLEV;
	r.failed = yaml_tree_parse(&tree, text, len, f) != 0;
	r.root = tree.root;
	if (!r.failed) {
		find_resources(&r, &all);
		choose(&r, &all);
	}
	if (!r.failed)
		read_cluster(&r);
	free(all.at);
	free(r.locality);
	free(r.endpoint);
	yaml_tree_release(&tree);
	return r.failed ? -1 : 0;
}
