/*
 * overtake: sends a forwarded `keep`, `read_index` or `transfer` ahead of the data that waits for a slow link.  So it does with the
 * replies to the first two.
 *
 * Leases would otherwise expire, and reads stall, while a large request or reply crosses that link.  The first two
 * functions return false, and send nothing, if the link is not busy or the budget of 25 KB/s is used up.  The caller
 * then uses the turn's batch as usual.
 */
#ifndef NODE_REQUESTS_OVERTAKE_H
#define NODE_REQUESTS_OVERTAKE_H

#include "lib/node/requests/wait_class.h"

/* `follows_large`: a large request may be on its way.  The link looks idle until its first acknowledgment. */
bool overtake_request(struct requests *, const struct outbox_forward *, bool follows_large);
bool overtake_reply(struct requests *, const struct origin *, struct wire_text fields);

/* Starts a `forward_ok` to the node that has forwarded this request, up to "answers":[.  End it with outbox_end. */
struct buf *overtake_begin_reply(struct requests *, const struct origin *, char peer[static WIRE_NAME_BYTES_MAX + 1]);

#endif
