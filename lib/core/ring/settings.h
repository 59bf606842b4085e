/* settings: the placement settings, other than nodes, that hashring reads from other programs' configurations. */
#ifndef RING_SETTINGS_H
#define RING_SETTINGS_H

#include "lib/core/ring/ring.h"

enum { RING_REDIS_SLOTS = 16384, RING_CARBON_NODES_MAX = 4096 };

/* Hashes a key to 32 bits. hash.h has the functions of other programs. */
typedef uint32_t ring_key_hash(const void *p, size_t len);

/* Selects the bytes to hash for a key: a slice of the key, or bytes written to `room`. */
struct ring_settings;
typedef struct ring_key ring_key_part(const struct ring_settings *, struct ring_key, uint8_t room[16]);

/* NetworkTopologyStrategy: the replication settings of one data centre. */
struct ring_region {
	uint32_t copies;                /* its replication factor */
	uint32_t racks;                 /* distinct zones among its nodes of non-zero weight */
};

/*
 * The placement settings of another program.  Zero values select that program's defaults.  The caller owns the arrays,
 * which must outlive the ring.  Per-node arrays are indexed by the node's position.
 */
struct ring_settings {
	ring_key_hash *key_hash;        /* haproxy, twemproxy */
	ring_key_part *part;            /* haproxy, nginx, twemproxy; nullptr: the whole key */
	char tag[2];                    /* for `part`: the delimiters of a hash tag */
	struct ring_uri {               /* for `part`: limits on bytes and slashes; 0: none */
		uint32_t len, depth;
		bool path, query;       /* omit scheme and host; include the query string */
	} uri;
	bool avalanche;                 /* haproxy, if key_hash is set */
	bool passes_full;               /* haproxy: skip a full node for the next one on the ring */
	const uint8_t *named;           /* twemproxy: per node, whether it has an explicit name */
	bool weighed;                   /* spymemcached: weights were given, even if all are 1 */
	bool zeros_count;               /* ketama: a node of weight 0 counts as a server */
	const struct ring_envoy *envoy; /* envoy-ring, envoy-maglev: see envoy.h; nullptr: a host per node */
	const uint32_t *seed;           /* haproxy: the seed of each node's points; nullptr: its position */
	const uint32_t *slot;           /* redis: the node of each slot; nullptr: the slots of a new cluster */
	const uint32_t *entry;          /* nginx-modula: the node of each entry, RING_NONE if down; nullptr: by the weights */
	uint32_t entries;
	const struct ring_token { int64_t token; uint32_t node; } *token;       /* cassandra; nullptr: evenly spaced */
	uint32_t tokens;
	const struct ring_region *region;       /* cassandra; nullptr: SimpleStrategy, or distinct zones if any */
	const uint16_t *region_of;              /* the region of each zone */
	uint32_t copies;                        /* total over regions, limited by their nodes; <= RING_REPLICAS_MAX */
	bool lazy;                      /* ring: ring_new computes no points; see ring_prepare */
};

/*
 * Computes the points that a lazy ring needs for these hashes: few of them for two calls with few hashes, and else all.
 * Does nothing to another ring.  A lazy ring serves one thread, and only ring_owner, ring_pick and ring_explain for the hashes of
 * the last call.  ring_complete computes all points.  Both return RING_OK or RING_ENOMEM.
 */
[[nodiscard]]
int ring_prepare(struct ring *, const uint64_t *hash, size_t n);
[[nodiscard]]
int ring_complete(struct ring *);

/* Returns the number of points that ring_complete would compute. */
uint64_t ring_points_deferred(const struct ring *);

/* Returns true if the ring has the slot table of a running Redis Cluster. */
bool ring_has_slot_table(const struct ring *);

/* Returns the greatest number of owners that ring_pick can give one key. */
uint32_t ring_owners_max(const struct ring *);

#endif
