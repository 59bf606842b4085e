/*
 * shards: the router's reply to the request `shards`, by which a client can list or import the keys of all groups.
 *
 * A shard is a group.  With --needs, it is as many of a group's slots as one request can name in `needs`.
 * faultline-routing(7) has the messages.
 */
#ifndef HASHRING_SHARDS_H
#define HASHRING_SHARDS_H

#include "cmd/hashring/layout/place.h"

/* All zero is an empty one.  The first request fills it. */
struct shard_map {
	struct buf list;                /* the elements of the field `shards` */
	uint32_t count;
	uint32_t *of_slot;              /* nullptr without --needs */
	uint32_t version;
};

/* Call also when the nodes have changed. */
void shard_map_release(struct shard_map *);

/* Appends the fields of the reply and returns nullptr, or returns why the request is refused. */
const char *shard_map_reply(struct shard_map *, struct place *, const struct wire_line *request, struct buf *fields);

#endif
