/* duplicate: retries of a large write that is still pending.  They share its reply, and send no second copy to a peer. */
#ifndef NODE_REQUESTS_DUPLICATE_H
#define NODE_REQUESTS_DUPLICATE_H

#include "lib/node/requests/wait_class.h"

/* Offers each write just before it is batched or forwarded.  Returns true if it is such a retry, and now waits. */
bool duplicate_attach(struct requests *, const struct origin *, struct wire_text body);
/* Passes on the reply to a request in the queue of `writes` or `forwarded`. */
void duplicate_share_reply(struct requests *, const struct waiting *original, struct wire_text fields);
/* The queue of `writes` was truncated at this position. */
void duplicate_forget(struct requests *, uint64_t position);

#endif
