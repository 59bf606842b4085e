/*
 * route: from records to owners.  The work every output of hashring begins with.
 */
#ifndef HASHRING_ROUTE_H
#define HASHRING_ROUTE_H

#include "cmd/hashring/input/keys.h"
#include "cmd/hashring/nodes/nodes.h"

/*
 * Bounded loads (Mirrokni, Thorup, Zadimoghaddam 2016; here in the order of
 * rendezvous hashing): a node of weight w takes at most ceil(c * total * w / W)
 * owners; a record that finds its node full goes to the next in order.  The
 * counts follow the input, so the records must come through one thread.
 */
struct bound {
	uint64_t *load, *cap;           /* a node each */
	uint8_t *full;
	uint64_t weight;                /* of all nodes */
	uint64_t fewer;                 /* records for which there were fewer owners than replicas */
	uint64_t percent, taken;        /* HAProxy's rule: its hash-balance-factor, and the owners so far; 0: the one above */
};

struct route {
	struct ring *ring;
	const struct nodes *nodes;
	struct keys_conf keys;
	uint32_t other;                 /* with keys.optional: whose the records without a key are */
	uint32_t replicas;
	bool placed;                    /* even a single replica is picked */
	bool slots;                     /* keys are numbers of slots, each with a NUL behind it */
	bool passes_full;               /* HAProxy's rule for a bound */
	struct bound *bound;            /* NULL: none */
};

/* A thread's. */
struct route_work {
	struct keys keys;
	uint64_t hash[FLOW_BATCH];
	uint32_t first[FLOW_BATCH];     /* ring_owner's answers, where there is a picker */
	uint32_t *owner;                /* record i's begin at i * replicas */
	uint32_t owners[FLOW_BATCH];    /* how many it has */
	struct ring_picker *picker;     /* where there are replicas or a bound */
};

/* millionths: the factor c; total 0: by HAProxy's rule.  Ends the process when memory is out. */
void bound_init(struct bound *, const struct nodes *, uint64_t millionths, uint64_t total);
void bound_release(struct bound *);

struct route_work *route_open(const struct route *);
void route_close(struct route_work *);
/* The `close` of a flow_sink whose scratch is a route_work. */
void route_close_scratch(void *sink, void *scratch);

/* True if the node is in the list, or is RING_NONE, which stands for any node. */
static inline bool route_among(uint32_t node, const uint32_t *list, uint32_t n)
{
	for (uint32_t i = 0; i < n; i++)
		if (list[i] == node)
			return true;
	return node == RING_NONE;
}

/* The owners of n records; returns how many records were done, as flow_sink's batch does. */
size_t route_batch(const struct route *, struct route_work *, struct flow_work *, const struct ring_key *record,
		   size_t n);

/* The parts of it: the hashes of keys, and the owners of the n hashes in work->hash. */
void route_hash(const struct route *, const struct ring_key *key, size_t n, uint64_t *hash);
size_t route_hashes(const struct route *, struct route_work *, struct flow_work *, size_t n);

/* A lazy ring needs this before a lookup that bypasses route_hashes.  Exits if memory is short. */
void route_prepare(const struct route *, const uint64_t *hash, size_t n);

/* Builds a lazy ring now if the input stays open.  A coprocess expects every reply after the first without delay. */
void route_expect_stream(const struct route *, int fd);

#endif
