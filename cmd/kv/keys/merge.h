/*
 * merge: lists the keys of all shards behind a router, in order, with two pages per shard in memory.
 *
 * Each page is read with the shard's markers in `needs`, so it has all of the shard's keys in its range.  The router then locates
 * the page's keys, and those of other shards are dropped: they are markers, or the copies that a move leaves for a while.  If a
 * marker is missing or the shards have changed, the merge starts again after the last key, with the new shards.
 *
 * Invariant: the keys are visited in strictly ascending order, and none is omitted that has existed throughout.
 */
#ifndef KV_MERGE_H
#define KV_MERGE_H

#include "cmd/kv/command/shards.h"

/* `pair` is [KEY,VALUE], or with --keys [KEY,SIZE].  All are valid during the call. */
typedef void merge_visit(void *context, struct wire_text pair, const struct wire_value key_and_value[2]);

/* Returns false, without any visit, if the server is not a shard router.  Exits if keys are unavailable for the time of -t. */
[[nodiscard]]
bool merge_list(const struct command *, const char *prefix, merge_visit *, void *context);

#endif
