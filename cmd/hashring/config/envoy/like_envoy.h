/*
 * like_envoy: the parts of the reader of Envoy's configuration.
 *
 * The reader records its first fault, and a field that is absent or invalid yields nullptr or its default.  A caller can
 * therefore read several fields, and test `failed` once.
 */
#ifndef HASHRING_LIKE_ENVOY_H
#define HASHRING_LIKE_ENVOY_H

#include "lib/core/ring/envoy.h"
#include "cmd/hashring/config/like.h"
#include "cmd/hashring/config/yaml_tree.h"

enum { ENVOY_ENDPOINTS_MAX = 100000, ENVOY_PRIORITIES = 129 };

enum envoy_policy { ENVOY_NO_HASH, ENVOY_RING_HASH, ENVOY_MAGLEV };
/* The first two receive traffic, in this order. */
enum envoy_health { ENVOY_HEALTHY, ENVOY_DEGRADED, ENVOY_UNHEALTHY, ENVOY_DRAINING };

/* A LocalityLbEndpoints message. */
struct envoy_locality {
	const char *name[3];            /* region, zone and sub_zone */
	uint32_t priority, weight;
	bool weighted;                  /* it has both a locality and a weight */
	bool local;                     /* it is the locality of Envoy itself */
	uint32_t first, endpoints;      /* its range of the endpoints */
	uint32_t position;              /* in the file */
};

struct envoy_endpoint {
	const char *name;               /* its address as Envoy prints it */
	const char *key;                /* hash_key, host name or address */
	uint32_t line, weight, priority, node;
	enum envoy_health health;
};

struct envoy_reader {
	struct like *like;
	struct nodes *nodes;            /* owns `set`, and all that `set` points to */
	struct nodes_fault *fault;
	bool failed;
	const struct yaml_value *root;
	const struct yaml_value *cluster;       /* nullptr: the file has only endpoints */
	const char *name;                       /* of the cluster */
	const struct yaml_value *assignment;    /* its ClusterLoadAssignment */
	bool live;                              /* the assignment is from a running Envoy's config_dump */
	const char *local_name[3];              /* the locality of Envoy itself; nullptr: not in the file */

	enum envoy_policy policy;
	struct ring_envoy *set;
	bool use_hostname, locality_weighted;
	uint32_t panic_threshold;               /* in per cent */
	const struct yaml_value *hash_policy;   /* of the load balancer; it overrides those of the routes */

	struct envoy_locality *locality;
	uint32_t localities, localities_room;
	struct envoy_endpoint *endpoint;        /* in the order of the file */
	uint32_t endpoints, endpoints_room;
};

/* like_envoy_field.c: the JSON mapping of Protocol Buffers.  `message` may be nullptr, and `name` is in snake_case. */
[[gnu::format(printf, 3, 4)]]
void envoy_fail(struct envoy_reader *, size_t line, const char *fmt, ...);
yaml_match envoy_field_is;
const struct yaml_value *envoy_field(const struct yaml_value *message, const char *name);
const char *envoy_string(const struct yaml_value *message, const char *name);
/* Returns a nested message, and fails if the field is of another kind. */
const struct yaml_value *envoy_message(struct envoy_reader *, const struct yaml_value *message, const char *name);
struct envoy_range {
	uint32_t least, most, absent;
};
uint32_t envoy_number(struct envoy_reader *, const struct yaml_value *message, const char *name, struct envoy_range);
bool envoy_boolean(struct envoy_reader *, const struct yaml_value *message, const char *name);
/* Returns the number of an enum's value.  `values` has the names in the order of their numbers, and then nullptr. */
unsigned envoy_enum(struct envoy_reader *, const struct yaml_value *message, const char *name, const char *const *values);
/* Returns the string that Envoy makes of a field of a Struct, or nullptr for a number, a boolean or a collection. */
const char *envoy_struct_string(struct envoy_reader *, const struct yaml_value *);
/* Tests whether a message's @type ends in `suffix`. */
bool envoy_has_type(const struct yaml_value *message, const char *suffix);

/* Iterates over a repeated field, which may be nullptr, or a single message in place of a list. */
#define ENVOY_EACH(item, field) \
	for (const struct yaml_value *(item) = (field) ? (field) + ((field)->kind == YAML_SEQUENCE) : nullptr; \
	     (item) && (item) < yaml_after(field); (item) = yaml_after(item))

/* like_envoy_policy.c */
enum envoy_policy envoy_policy_of(const struct yaml_value *cluster);
/* Sets `policy` and the settings from the cluster. */
void envoy_read_policy(struct envoy_reader *);
/* Warns if --table, which is 0 if absent, contradicts the cluster that was read. */
void envoy_check_table(struct like *, uint32_t table);

/* like_envoy_routes.c: finds out how the routes to the cluster hash a key. */
void envoy_read_routes(struct envoy_reader *);

/* like_envoy_endpoints.c: fills the localities, the endpoints and the nodes from the assignment. */
void envoy_read_endpoints(struct envoy_reader *);

/* like_envoy_priority.c: how Envoy divides the keys among the priority levels. */
struct envoy_load {
	bool panic[ENVOY_PRIORITIES];           /* unhealthy endpoints receive keys too */
	uint8_t priority[ENVOY_PERCENTS];       /* by hash mod 100 */
};
void envoy_divide_load(struct envoy_reader *, struct envoy_load *);

/* like_envoy_levels.c: sets the levels of the settings, and the weights of the nodes. */
void envoy_make_levels(struct envoy_reader *, const struct envoy_load *);

#endif
