/* lease: the runtime's lease timers and `keep` requests.  lease.c explains why no lease expires early. */
#ifndef NODE_REQUESTS_LEASE_H
#define NODE_REQUESTS_LEASE_H

#include "lib/node/requests/wait_class.h"

/* Queues a `keep` request.  Call it only at the leader. */
void lease_keep(struct requests *, const struct origin *, struct wire_text body);

#endif
