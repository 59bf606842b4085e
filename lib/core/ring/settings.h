/*
 * settings: what other programs' configurations say of their layouts beside the nodes.  hashring reads them.
 */
#ifndef RING_SETTINGS_H
#define RING_SETTINGS_H

#include "lib/core/ring/ring.h"

/* A key as 32 bits; those of other programs are in hash.h. */
typedef uint32_t ring_key_hash(const void *p, size_t len);

/* Which bytes are hashed for a key: some of its own, or some in the room. */
struct ring_settings;
typedef struct ring_key ring_key_part(const struct ring_settings *, struct ring_key, uint8_t room[16]);

/* NetworkTopologyStrategy: what a data centre keeps. */
struct ring_region {
	uint32_t copies;                /* wanted there */
	uint32_t racks;                 /* distinct zones of its nodes with weight */
};

/*
 * What another program's configuration says beside its nodes.  Zeros are that program's defaults.  Its arrays are the
 * caller's and outlive the ring; those of nodes go by their position.
 */
struct ring_settings {
	ring_key_hash *key_hash;        /* haproxy, twemproxy */
	ring_key_part *part;            /* haproxy, nginx, twemproxy; NULL: all of a key */
	char tag[2];                    /* for a part: what stands between the two */
	struct ring_uri {               /* for a part: at most so many bytes, or slashes; 0: any */
		uint32_t len, depth;
		bool path, query;       /* without scheme and host; with what follows the question mark */
	} uri;
	bool avalanche;                 /* haproxy, where there is a key_hash */
	bool passes_full;               /* haproxy: from a full node on to the next one on the circle */
	const uint8_t *named;           /* twemproxy: has the node a name of its own? */
	bool weighed;                   /* spymemcached: it was given weights, be they all 1 */
	bool zeros_count;               /* ketama: a node of weight 0 is one of the servers */
	const uint32_t *seed;           /* haproxy: what a node's points are made of; NULL: its place in the list */
	const struct ring_token { int64_t token; uint32_t node; } *token;       /* cassandra; NULL: evenly spaced */
	uint32_t tokens;
	const struct ring_region *region;       /* cassandra; NULL: SimpleStrategy, or distinct zones where there are some */
	const uint16_t *region_of;              /* a zone's */
	uint32_t copies;                        /* of all regions, as far as there are nodes; at most RING_REPLICAS_MAX */
};

#endif
