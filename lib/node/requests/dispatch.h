/* dispatch: decides where a request goes.  Its main entry is requests_receive. */
#ifndef NODE_REQUESTS_DISPATCH_H
#define NODE_REQUESTS_DISPATCH_H

#include "lib/node/requests/wait_class.h"

/*
 * Dispatches the oldest unrouted requests again, if they can be proposed or forwarded now.  Returns the queue that holds
 * their texts, and the other requests.  Unless it is empty, the caller puts it back once the batch of writes is proposed.
 */
struct queue dispatch_unrouted(struct requests *);

#endif
