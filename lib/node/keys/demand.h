/*
 * demand: the memory that a request needs beyond what its length suggests.
 *
 * Each operation of a transaction is far larger in memory than in the request.  A short command can have a long reply, which
 * its session stores.  All results are estimates from above, and change nothing in the store.
 */
#ifndef KEYS_DEMAND_H
#define KEYS_DEMAND_H

#include "lib/base/json/wire.h"

struct kv;

struct kv_demand {
	uint64_t operation_bytes;       /* while the request is applied, including the keys that it may add */
	uint64_t reply_bytes;           /* of its reply, unless that is always short */
	uint64_t timer_bytes;           /* of the timers that it adds to existing keys */
};

/* `unapplied_bytes`: of the commands that will run first, and may add larger values.  An invalid request has no demand. */
struct kv_demand kv_demand(const struct kv *, struct wire_text body, uint64_t unapplied_bytes);

/* The reply that a command would have in the present state.  The estimate is close, and ignores the short fields. */
struct kv_reply_demand {
	uint64_t bytes;
	uint64_t stored_bytes;          /* the same if its session stores it; else 0 */
	uint64_t session_bytes;         /* of the other replies that the session will then have */
};

struct kv_reply_demand kv_reply_demand(const struct kv *, struct wire_text command);

/* An upper bound of `operation_bytes` for this many operations. */
uint64_t kv_operation_bytes(uint64_t count);
/* An upper bound of `operation_bytes` for any request in this text, without parsing it. */
uint64_t kv_operation_bytes_max(struct wire_text);

#endif
