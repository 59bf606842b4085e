/*
 * fetch: reads the wanted keys of a view from the store, each with its value, index and remaining time.
 *
 * A batch is one txn of `get` operations, and reads its keys at one instant.  The store rejects a batch of several keys
 * whose values exceed 4 MiB.
 */
#ifndef KV_REDIS_FETCH_H
#define KV_REDIS_FETCH_H

#include "cmd/kv-redis/cluster/turn.h"
#include "cmd/kv-redis/data/view.h"

/* Fetches all keys in one batch.  A missing key gets the store's current index. */
enum backend_outcome fetch_batch(struct backend *, struct view *);

/* The same from the local state of the node that is addressed, without a majority's confirmation. */
enum backend_outcome fetch_stale(struct backend *, struct view *);

/*
 * Fetches all keys, and renews the turn meanwhile.  Unless `may_divide` is set, it fails if the values are too large for
 * one batch.  *requests is set to the number of requests whose results the view has.
 */
enum backend_outcome fetch_all(struct backend *, struct turn *, struct view *, bool may_divide, size_t *requests);

/* Parses the next result of a txn, which must be that of a `get`. */
bool fetch_parse_get(struct wire_walk *, struct stored_key *);

#endif
