/*
 * direct: the fast path for a round of only `SET KEY VALUE`, or only `GET KEY`.
 *
 * Such a round needs no view.  Each command is encoded straight into one request: a txn of writes, or an `mget`.  The
 * replies and the stored values are those of the general path.
 */
#ifndef KV_REDIS_DIRECT_H
#define KV_REDIS_DIRECT_H

#include "cmd/kv-redis/rounds/round.h"

/*
 * Runs the members' shares, and sends their request.  Returns the number of commands, or 0 if the round needs the general
 * path and has had no effect.  Otherwise it sets the members and *outcome.  With BACKEND_OK the sessions have their
 * tentative replies.  BACKEND_CONFLICT means that another process has the turn.
 */
size_t direct_run(struct round *, enum backend_outcome *outcome);

#endif
