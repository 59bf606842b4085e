/* step: runs the commands that a round's transaction cannot express: WATCH, which needs indexes, subscriptions and listings. */
#ifndef KV_REDIS_STEP_H
#define KV_REDIS_STEP_H

#include "cmd/kv-redis/cluster/backend.h"
#include "cmd/kv-redis/commands/cursors.h"
#include "cmd/kv-redis/commands/pubsub/pubsub.h"
#include "cmd/kv-redis/commands/session.h"

struct stepper {
	struct backend *backend;
	struct pubsub *pubsub;
	struct linked_list *watch_sets;
	struct cursors cursors;
	struct view prefetched;         /* the keys that the sessions of this pass watch next */
	struct view single;             /* for a key that is not among them */
	struct buf key;
};

/*
 * Starts a pass over sessions whose next commands are CALL_STEPPED.  A pass may run each of these sessions once, and no
 * other: a later WATCH must not use the indexes that this call reads.
 */
void stepper_begin_pass(struct stepper *, struct redis_session *const *, size_t count);

/* Advances the session's next command by one step.  Returns false if that needs a request, and `may_wait` is false. */
bool stepper_run(struct stepper *, struct redis_session *, bool may_wait);

#endif
