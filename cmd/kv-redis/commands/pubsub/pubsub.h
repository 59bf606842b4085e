/* pubsub: PUBLISH, SUBSCRIBE and their relatives.  It connects the feed to the topics. */
#ifndef KV_REDIS_PUBSUB_PUBSUB_H
#define KV_REDIS_PUBSUB_PUBSUB_H

#include "cmd/kv-redis/commands/pubsub/feed.h"
#include "cmd/kv-redis/commands/session.h"

/* All zero has no subscribers. */
struct pubsub {
	struct topics topics;
	struct feed feed;
	uint64_t rights;                /* with which the subscriptions were checked: see backend_rights_of */
};

static inline bool pubsub_is_active(const struct pubsub *p)
{
	return p->feed.next;
}

/* Runs a command with CALL_SUBSCRIPTION as one step.  The caller replies to a failure. */
enum backend_outcome pubsub_step(struct pubsub *, struct backend *, struct redis_session *, struct call *);
/* Gets each line from the cluster. */
void pubsub_observe(struct pubsub *, const struct wire_line *);
/* While it is active, call this between rounds, and at least every 100 ms. */
void pubsub_maintain(struct pubsub *, struct backend *);
/* Waits for all messages that were published before this call, unless the cluster times out. */
void pubsub_catch_up(struct pubsub *, struct backend *);

#endif
