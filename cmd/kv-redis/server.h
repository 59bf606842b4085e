/*
 * server: the event loop of kv-redis.
 *
 * A connection whose next command needs the store waits in the ready queue.  Each pass executes one round for the
 * queue, and one step for each stepped command.  Both block, and meanwhile the link's hook keeps accepting, reading,
 * writing and executing the commands that do not need the store.
 */
#ifndef KV_REDIS_SERVER_H
#define KV_REDIS_SERVER_H

#include "cmd/kv-redis/cluster/backend.h"
#include "cmd/kv-redis/process/listener.h"

/* Serves the listeners, or standard input and output if there are none, and then exits. */
[[noreturn]]
void redis_server_run(struct backend *, struct listeners *, bool scripts_are_disabled, uint64_t memory_bytes);

#endif
