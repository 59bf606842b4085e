/* step: runs the commands that a round's transaction cannot express: WATCH, which needs indexes, and the listings. */
#ifndef KV_REDIS_STEP_H
#define KV_REDIS_STEP_H

#include "lib/kv/redis/backend.h"
#include "lib/kv/redis/cursors.h"
#include "lib/kv/redis/session.h"

struct stepper {
	struct backend *backend;
	struct watch_sets *watch_sets;
	struct cursors cursors;
};

/* Advances the session's next command, which is CALL_STEPPED, by one step. */
void stepper_run(struct stepper *, struct redis_session *);

#endif
