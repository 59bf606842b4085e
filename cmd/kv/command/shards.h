/*
 * shards: what a shard router (hashring --requests) reports about its groups.  faultline-routing(7) has the messages.
 *
 * A command first sends its usual request, and asks for the shards only if that is refused.  So one cluster gets no extra request.
 */
#ifndef KV_SHARDS_H
#define KV_SHARDS_H

#include "cmd/kv/command/command.h"

struct shard {
	char group[WIRE_NAME_BYTES_MAX + 1];
	struct wire_text needs;         /* the markers that the group has while it serves this shard */
};

/* All zero is an empty one.  The shards of a group are neighbours. */
struct shards {
	struct shard *shard;
	size_t count, room;
	uint64_t version;
	struct buf reply;               /* `needs` points into it */
};

/* Replaces the shards with the current ones.  Returns false if the server is not such a router, and exits if it is silent. */
[[nodiscard]]
bool shards_fetch(struct shards *, const struct command *);
/* Appends the group `meta` if the network has one.  It stores the ring, and owns no keys. */
void shards_add_meta(struct shards *, const struct command *);
void shards_release(struct shards *);
/* True for the first shard of each group. */
bool shards_starts_group(const struct shards *, size_t i);

/* Returns a copy of the command with a connection of its own, to this group or, if that is nullptr, to the router. */
struct command *shards_open_command(const struct command *, const char *group);
void shards_close_command(struct command *);

/* The pause before a command tries again while keys move. */
#define SHARDS_PAUSE_NS (50 * MS_NS)
/* For is_final: error 11 may mean that the shards are outdated, so a retry of the same request may never succeed. */
bool shards_is_unavailable(const struct wire_line *);
/* Appends why the group has sent error 11. */
void shards_explain(struct buf *, const char *group, const struct wire_line *refusal);

#endif
