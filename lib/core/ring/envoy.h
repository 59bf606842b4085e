/* envoy: the settings of an Envoy cluster that decide a key's owner. */
#ifndef RING_ENVOY_H
#define RING_ENVOY_H

#include "lib/core/ring/ring.h"

enum {
	ENVOY_RING_SIZE_MIN = 1024,     /* the default minimum_ring_size */
	ENVOY_RING_SIZE_MAX = 8 << 20,  /* the default maximum_ring_size, and Envoy's limit */
	ENVOY_PERCENTS = 100,
};

/* An endpoint that receives keys.  Several may belong to one node. */
struct envoy_host {
	const char *key;                /* the text that is hashed for its place */
	uint32_t key_len;               /* at most RING_NAME_BYTES_MAX */
	uint32_t node;
	double share;                   /* its normalized weight within its level; above 0 */
};

/* A priority level that receives keys.  Each level has its own ring or table. */
struct envoy_level {
	const struct envoy_host *host;  /* ring: in Envoy's order; maglev: sorted by key */
	uint32_t hosts;                 /* at least 1 */
};

struct ring_envoy {
	uint32_t ring_size_min, ring_size_max;
	uint32_t table_size;            /* ring_conf.table overrides it */
	bool murmur_points, murmur_keys;        /* MurmurHash2 replaces xxHash64 */
	struct envoy_level level[ENVOY_PERCENTS];
	uint32_t levels;
	uint8_t level_of_hash[ENVOY_PERCENTS];  /* by hash mod 100 */
	const uint8_t *level_of_node;           /* needed with several levels */
};

/* Returns the factor from a host's share to its number of points, which may be fractional. */
double envoy_ring_scale(const struct ring_envoy *, const struct envoy_level *);

#endif
