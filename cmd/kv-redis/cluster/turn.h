/*
 * turn: the lock with which a kv-redis process that keeps losing conflicts pauses the others.
 *
 * Each commit requires that the lock's key is missing, unless its process has the turn.  The lock's queue is fair, so a
 * distant process does not starve.  Safety does not depend on the lock: a process that cannot get it proceeds anyway.
 */
#ifndef KV_REDIS_TURN_H
#define KV_REDIS_TURN_H

#include "cmd/kv-redis/cluster/backend.h"

#define TURN_KEY "[\"redis\",\"turn\"]"

/* All zero is a process without the turn. */
struct turn {
	bool held;
	char lease[WIRE_NAME_BYTES_MAX + 1];    /* its name, or empty */
	uint64_t leases;                /* the number created */
	uint64_t ttl_ns, acquired_ns, renewed_ns;
	uint64_t run_ns;                /* set by the caller: the longest time that it has computed between two requests */
};

/*
 * Waits until the lock is free.  If every blocked process queued, the lock would never be free again.  So a process
 * acquires the turn only if it has been blocked for long.  `since_ns` is when it was first blocked.
 */
enum backend_outcome turn_await(struct turn *, struct backend *, uint64_t since_ns);

/* Returns BACKEND_OK with `held` set, or BACKEND_UNAVAILABLE. */
enum backend_outcome turn_acquire(struct turn *, struct backend *);
/* Call this before each request.  It renews the lease if that is due. */
void turn_renew(struct turn *, struct backend *);
void turn_release(struct turn *, struct backend *);

#endif
