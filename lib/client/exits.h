/* exits: asks netfault which of its nodes have exited, so that a client that gets no result can name the cause. */
#ifndef KV_EXITS_H
#define KV_EXITS_H

#include "lib/client/link.h"

#include <jansson.h>

/*
 * Returns an array with an object per node, as in `exits_ok`, plus the field `log` of its netfault.  The caller releases it.
 * `all` includes the mute nodes, those that a fault has stopped, and the unreachable peers.  Other servers than netfault add
 * nothing, and delay the result by at most a quarter of the client's timeout, or 300 ms.
 */
json_t *exits_query(const struct address *, size_t addresses, uint64_t timeout_ns, bool all);
/* Appends clauses such as "; n1, n2 exited with status 2", the first node's last message, and the place of the log. */
void exits_describe(struct buf *, const json_t *exits);

#endif
