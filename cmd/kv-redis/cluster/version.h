/*
 * version: moves the cluster to version 4 of the store, which has timers, `absent`, `brief` and long transactions.
 *
 * An upgraded cluster logs that version at its first use, and cannot be downgraded afterwards.  So kv-redis requests it only
 * for a command that needs it.  A new cluster already has it.  The request is harmless, so a refusal leaves no commit in doubt.
 * If the cluster has the version, the backend also learns that from its probes for the leader.
 */
#ifndef KV_REDIS_VERSION_H
#define KV_REDIS_VERSION_H

#include "cmd/kv-redis/cluster/backend.h"

/* Sets the backend's `has_version_4`.  After BACKEND_OUTDATED, `why` names the node to upgrade. */
enum backend_outcome version_require_4(struct backend *);

#endif
