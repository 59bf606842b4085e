/* identify_owner: finds the node that an observed owner names, although one of the two may omit the port. */
#ifndef HASHRING_IDENTIFY_OWNER_H
#define HASHRING_IDENTIFY_OWNER_H

#include "cmd/hashring/nodes/nodes.h"

#define MEMCACHED_PORT ":11211"

struct owners {
	const struct nodes *nodes;
	struct index by_host;
	struct memory memory;
};

void owners_init(struct owners *, const struct nodes *);
void owners_release(struct owners *);

/*
 * Returns the node with this name.  Otherwise HOST means the only node HOST:PORT, and HOST:11211 means the node HOST.
 * Returns RING_NONE if there is no such node.
 */
uint32_t owners_find(const struct owners *, struct wire_text name);

/* Returns the name without its `:PORT`. */
struct wire_text owners_host(struct wire_text name);

#endif
