/*
 * min_hold: keeps a lock taken for a minimum time, whether or not its holder lives that long.
 *
 * Before the holder starts its command, it queues a second lease for the same lock: the hold.  The hold's name is that
 * of the holder's lease with ".hold", and its TTL is the minimum time.  Nobody renews it.  The holder's own lease keeps
 * its usual TTL and fencing token, and passes the lock on when it ends.
 *
 * Clients that are already waiting get the lock before the hold.  So the holder also binds the key ["hold",LOCK] to
 * the hold.  A client that had to wait reads this key when it gets the lock, and delays its command until the key is
 * gone.  It keeps the lock meanwhile, which preserves the order of the queue.
 */
#ifndef KV_MIN_HOLD_H
#define KV_MIN_HOLD_H

#include "cmd/kv/lock/lease.h"

/* Zeroed for each new lease. */
struct min_hold {
	enum { MIN_HOLD_CHECK, MIN_HOLD_QUEUE, MIN_HOLD_BIND, MIN_HOLD_READY } next;
	char name[LEASE_NAME_BYTES_MAX + 1];    /* of this client's hold; empty: none was requested */
	char blocker[LEASE_NAME_BYTES_MAX + 1]; /* of the earlier holder's hold; empty: there is none */
	uint64_t asked_ns, over_ns;             /* the hold started after asked_ns, and its time is over at over_ns */
};

/*
 * Sends the next request for a lease that holds its lock, so that the caller can renew the lease in between.  Returns
 * false if no reply came.  If the request is refused, the lease becomes LEASE_REFUSED.
 */
bool min_hold_step(struct min_hold *, struct command *, struct lease *);

/* Releases the hold if its command never started or its time is over.  If that fails, the hold expires. */
void min_hold_end(struct min_hold *, struct command *, bool started);

/* If the lock's holder is waiting for an earlier holder's hold, replaces its name with the name of that hold. */
void min_hold_resolve(struct command *, const char *lock, char holder[static LEASE_NAME_BYTES_MAX + 1]);

#endif
