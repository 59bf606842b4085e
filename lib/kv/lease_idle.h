/*
 * lease_idle: the time that leases have gone without renewal, in the replicated state from version 3 on.
 * lib/node/lease.c explains why no lease ends early.
 *
 *     {"type":"expire"}                            a leader takes over: all leases are idle from here on
 *     {"type":"expire","since":9,"elapsed":500}    at least so many milliseconds have passed since the takeover at 9
 *     {"type":"expire","renewed":["a","b"]}        these leases are no longer idle
 */
#ifndef KV_LEASE_IDLE_H
#define KV_LEASE_IDLE_H

#include "lib/base/buf.h"
#include "lib/json/wire.h"

struct kv;

/*
 * Appends to `names`, separated by commas, the idle leases that a keep renews.  kv_keep succeeds for them only after a
 * `renewed` entry with these names is applied.  Appends at most the length of the keep.
 */
void kv_keep_prepare(struct kv *, struct wire_text keep, struct buf *names);

#endif
